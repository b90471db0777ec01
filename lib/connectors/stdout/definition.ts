/** Defines `stdout`. */
import { formats } from "../shared/formats/format.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import {
  columnFacts,
  columnsConflict,
  needsJson,
  writeFields,
} from "../shared/files/format_options.ts";
import {
  choice,
  group,
  optional,
  type ValueOf,
} from "../shared/contract/option.ts";

const options = group({
  format: optional(choice(...formats), "The format of the lines.", {
    default: "text",
  }),
  ...writeFields,
}, (options) => columnsConflict(options));

export type StdoutOptions = ValueOf<typeof options>;

export const stdoutSink: Spec<StdoutOptions> = {
  options,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  facts: (options) => ({
    ...columnFacts(options.format, options),
    needsJson: needsJson(options.format),
    replacesBy: [],
    prints: true,
  }),
  oneWorker: true,
};

export const stdout: Connector = {
  name: "stdout",
  summary: "Writes lines to the router's standard output.",
  sink: stdoutSink,
};
