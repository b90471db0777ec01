/**
 * Defines the source behind a function with `every`. No pipeline file names this connector:
 * `connectorOf` makes its options from the checked settings of the function.
 */
import type { PollOptions } from "../../../records/pipeline/types.ts";
import { type Connector, driverAt, type Spec } from "../../definition.ts";

const source: Spec<PollOptions> = {
  options: {
    type: { kind: "group", fields: {} },
    read: (value) => value as PollOptions,
  },
  load: driverAt(new URL("./source.ts", import.meta.url)),
  uses: ({ network: { hosts } }) => ({ hosts }),
  startsProcesses: true,
};

export const pollingFunction: Connector = {
  name: "function",
  summary: "Calls a function at intervals.",
  source,
};
