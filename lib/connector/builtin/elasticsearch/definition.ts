/** The options of `elasticsearch` and `opensearch`. */
import type { Spec } from "../../contract.ts";
import {
  choice,
  group,
  hostOf,
  optional,
  text,
  type ValueOf,
} from "../../option.ts";
import { datedName } from "../../parts/dated_name.ts";
import { clientConflict, clientFields } from "../../parts/http_options.ts";
import { loginFields } from "../../parts/login_option.ts";
import { recordField } from "../record_field.ts";

const options = group({
  ...clientFields,
  ...loginFields,
  index: datedName(
    'must be the name of an index in lower case, such as "orders"',
    (name) => /^(?![-_+]|\.+$)[^\sA-Z\\/*?"<>|,#:]+$/.test(name),
  ),
  id: optional(recordField),
  on_conflict: optional(choice("nothing", "replace")),
  pipeline: optional(text()),
}, (options) => clientConflict(options));

export type ElasticsearchOptions = ValueOf<typeof options>;

export const elasticsearchSink: Spec<ElasticsearchOptions> = {
  options,
  uses: ({ url }) => ({ hosts: [hostOf(url)] }),
};
