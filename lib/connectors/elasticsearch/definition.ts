/** Defines `elasticsearch` and `opensearch`. */
import { mirrorConflict, mirrorFields } from "../shared/mirror/options.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import { recordField } from "../shared/contract/field_option.ts";
import {
  basicLoginFields,
  clientConflict,
  clientFields,
  compressionField,
} from "../shared/http/http_options.ts";
import {
  nameOption,
  templateText,
} from "../shared/placeholders/name_option.ts";
import { partsIn } from "../shared/placeholders/record_names.ts";
import { hasPlaceholder } from "../shared/placeholders/template.ts";
import {
  choice,
  flag,
  group,
  hostOf,
  optional,
  text,
  type ValueOf,
} from "../shared/contract/option.ts";
import { indexRule, isIndex } from "./index_names.ts";

const options = group({
  ...clientFields({
    url: "The URL of a node or a load balancer.",
    headers: 'Such as `{ Authorization: "ApiKey ${env:ES_KEY}" }`.',
  }),
  ...basicLoginFields,
  compression: compressionField("gzip"),
  index: optional(
    nameOption(templateText(indexRule, isIndex)),
    "An index, alias or data stream. It can have [placeholders](../connectors.md#placeholders): `logs-{{date}}`.",
    { unset: "required; for a mirror `{{schema}}.{{table}}`", readAs: "" },
  ),
  ...mirrorFields,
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
  versions: optional(
    flag,
    "With `replace`, each write has an external version, so the server refuses a late one.",
    { default: true },
  ),
  pipeline: optional(text(), "An ingest pipeline."),
  tombstones: optional(
    choice("dead_letter", "delete"),
    "With `delete`, a tombstone of Kafka deletes the document with its key. It needs `id`.",
    { default: "dead_letter" },
  ),
  failure_store: optional(
    choice("dead_letter", "warn"),
    "What happens to a record that a data stream does not index, but keeps in its failure store. Set `warn` if you repair such documents there.",
    { default: "dead_letter" },
  ),
}, (options) => {
  const { mirror, index, id, on_conflict, pipeline } = options;
  const tombstones = options.tombstones === "delete";
  const conflict = clientConflict(options) ??
    mirrorConflict(options, ["index", index], {
      id,
      on_conflict,
      pipeline,
      tombstones,
      versions: !options.versions,
    });
  if (conflict || mirror) return conflict;
  if (index === "") return 'must have "index", or mirror: true';
  if (
    tombstones && (!id || on_conflict === "nothing" || hasPlaceholder(index))
  ) {
    return 'has tombstones: delete, which needs "id", on_conflict: replace, and an "index" without a placeholder';
  }
});

export type ElasticsearchOptions = ValueOf<typeof options>;

/** The action of `_bulk` for a document. */
export function actionOf(
  { id, on_conflict = id ? "replace" : "nothing" }: ElasticsearchOptions,
): "index" | "create" {
  return on_conflict === "replace" ? "index" : "create";
}

/** They count until the server has shown that it compares versions. A tombstone has its id only in its key. */
function replacedBy(options: ElasticsearchOptions): readonly string[] {
  const { id, index, tombstones } = options;
  if (!id || actionOf(options) === "create") return [];
  const isInKey = tombstones === "delete" && id.jsonPath;
  return [isInKey ? "key" : id.part!, ...partsIn(index)];
}

export const elasticsearchSink: Spec<ElasticsearchOptions> = {
  options,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  loadMirror: driverAt(new URL("./mirror/store.ts", import.meta.url)),
  facts: (options) => {
    const { url, id, index, mirror, on_conflict } = options;
    return {
      uses: { hosts: [hostOf(url)] },
      needsJson: true,
      overwrites: id && on_conflict !== "nothing"
        ? 'replaces documents by "id", so a replayed record may overwrite a newer document'
        : undefined,
      dropsRepeats: actionOf(options) === "create",
      replacesBy: replacedBy(options),
      keyScope: id || mirror ? undefined : `the index "${index}"`,
    };
  },
};

export const elasticsearch: Connector = {
  name: "elasticsearch",
  summary: "Stores documents in Elasticsearch or OpenSearch.",
  aliases: ["opensearch"],
  sink: elasticsearchSink,
};
