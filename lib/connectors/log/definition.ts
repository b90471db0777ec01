/** Defines `log`. */
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import {
  choice,
  group,
  integer,
  optional,
  type ValueOf,
} from "../shared/contract/option.ts";

const options = group({
  level: optional(
    choice("debug", "info", "warn", "error"),
    "The level of the log lines.",
    { default: "info" },
  ),
  max_bytes: optional(
    integer(0, 1_048_576),
    "A longer key or payload is cut.",
    { default: 1_000 },
  ),
});

export type LogOptions = ValueOf<typeof options>;

export const logSink: Spec<LogOptions> = {
  options,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  facts: () => ({ replacesBy: [] }),
};

export const log: Connector = {
  name: "log",
  summary: "Writes records to the router's log.",
  sink: logSink,
};
