/** The options of `stdout`. */
import type { Spec } from "../../contract.ts";
import { choice, group, optional, type ValueOf } from "../../option.ts";
import { columnsConflict, formats, writeFields } from "../format/options.ts";

const options = group({
  format: optional(choice(...formats), "text"),
  ...writeFields,
}, (options) => columnsConflict(options));

export type StdoutOptions = ValueOf<typeof options>;

export const stdoutSink: Spec<StdoutOptions> = { options, uses: () => ({}) };
