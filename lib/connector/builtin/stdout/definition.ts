/** Defines `stdout`. */
import { type Connector, driverAt, type Spec } from "../../definition.ts";
import { choice, group, optional, type ValueOf } from "../../option.ts";
import { formats } from "../../../formats/format.ts";
import { columnsConflict, writeFields } from "../../parts/format_options.ts";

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
  uses: () => ({}),
  oneWorker: true,
};

export const stdout: Connector = {
  name: "stdout",
  summary: "Writes lines to the router's standard output.",
  sink: stdoutSink,
};
