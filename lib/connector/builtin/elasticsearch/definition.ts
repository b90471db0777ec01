/** Defines `elasticsearch` and `opensearch`. */
import { type Connector, driverAt, type Spec } from "../../definition.ts";
import {
  choice,
  group,
  hostOf,
  optional,
  required,
  text,
  type ValueOf,
} from "../../option.ts";
import { datedName } from "../../parts/dated_name.ts";
import {
  basicLoginFields,
  clientConflict,
  clientFields,
} from "../../parts/http_options.ts";
import { recordField } from "../../parts/field_option.ts";

const options = group({
  ...clientFields({
    url: "The URL of a node or a load balancer.",
    headers: 'Such as `{ Authorization: "ApiKey ${env:ES_KEY}" }`.',
  }),
  ...basicLoginFields,
  index: required(
    datedName(
      'must be the name of an index in lower case, such as "orders"',
      (name) => /^(?![-_+]|\.+$)[^\sA-Z\\/*?"<>|,#:]+$/.test(name),
    ),
    "An index, alias or data stream. `{{date}}` and `{{hour}}` are the record's event time in UTC, or else its time of ingestion.",
  ),
  id: optional(
    recordField,
    "The document's id, such as `json.id`, `key` or `metadata.order`.",
    { unset: "a digest of the idempotency key" },
  ),
  on_conflict: optional(
    choice("nothing", "replace"),
    "What to do if the id exists. A data stream needs `nothing`.",
    { unset: "`replace` with `id`, else `nothing`" },
  ),
  pipeline: optional(text(), "An ingest pipeline."),
}, (options) => clientConflict(options));

export type ElasticsearchOptions = ValueOf<typeof options>;

export const elasticsearchSink: Spec<ElasticsearchOptions> = {
  options,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  uses: ({ url }) => ({ hosts: [hostOf(url)] }),
  replayWarning: ({ id, on_conflict }) =>
    id && on_conflict !== "nothing"
      ? 'replaces documents by "id", so a replayed record may overwrite a newer document'
      : undefined,
  keyScope: ({ id, index }) => id ? undefined : `the index "${index}"`,
};

export const elasticsearch: Connector = {
  name: "elasticsearch",
  summary: "Stores documents in Elasticsearch or OpenSearch.",
  aliases: ["opensearch"],
  sink: elasticsearchSink,
};
