/** The options of `stdout`. */
import type { Spec } from "../../hosted/contract.ts";
import { choice, group, optional, type ValueOf } from "../../hosted/option.ts";
import { columnsConflict, formats, writeFields } from "../format/options.ts";

const options = group({
  format: optional(choice(...formats), "text"),
  ...writeFields,
}, (options) => columnsConflict(options));

export type StdoutOptions = ValueOf<typeof options>;

export const stdoutSink: Spec<StdoutOptions> = { options, uses: () => ({}) };
