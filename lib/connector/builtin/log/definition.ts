/** The options of `log`. */
import type { Spec } from "../../contract.ts";
import {
  choice,
  group,
  integer,
  optional,
  type ValueOf,
} from "../../option.ts";

const options = group({
  level: optional(choice("debug", "info", "warn", "error"), "info"),
  max_bytes: optional(integer(0, 1_048_576), 1_000),
});

export type LogOptions = ValueOf<typeof options>;

export const logSink: Spec<LogOptions> = { options, uses: () => ({}) };
