/** Defines `jsondb`, a target that is only a mirror. */
import {
  type Connector,
  driverAt,
  type Spec,
} from "../../../lib/connectors/shared/contract/definition.ts";
import { nameOption } from "../../../lib/connectors/shared/placeholders/name_option.ts";
import {
  group,
  optional,
  required,
  text,
  type ValueOf,
} from "../../../lib/connectors/shared/contract/option.ts";
import {
  mirrorBatch,
  mirrorConflict,
  mirrorFields,
} from "../../../lib/connectors/shared/mirror/options.ts";

// To ship a connector, state its command level: `since(LEVEL, group(…))`.
const options = group(
  {
    folder: required(text(), "An existing folder."),
    table: optional(
      nameOption(text()),
      "A template for the name of each file.",
      {
        default: "{{schema}}.{{table}}",
      },
    ),
    ...mirrorFields,
  },
  (options) =>
    options.mirror
      ? mirrorConflict(options, ["table", options.table], {})
      : "must have mirror: true",
);

export type JsonDbOptions = ValueOf<typeof options>;

const load: Spec<JsonDbOptions>["load"] = driverAt(
  new URL("./store.ts", import.meta.url),
);

const sink: Spec<JsonDbOptions> = {
  options,
  load,
  loadMirror: load,
  facts: ({ folder }) => ({
    uses: { paths: [folder] },
    needsJson: true,
    batch: mirrorBatch,
  }),
};

export const jsondb: Connector = {
  name: "jsondb",
  summary: "Mirrors each table into a JSON file.",
  sink,
};
