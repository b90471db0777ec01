/**
 * Defines the source behind a function with `every` or `cron`. No pipeline file names this connector:
 * `connectorOf` makes its options from the checked settings of the function.
 */
import { pollingName } from "../../core/topology/function_settings.ts";
import type { PollOptions } from "../../core/topology/types.ts";
import { wordsBy } from "../../sdk/cursors/words.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";

const source: Spec<PollOptions> = {
  options: {
    type: { kind: "group", fields: {} },
    read: (value) => value as PollOptions,
  },
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: ({ network: { hosts } }) => ({
    uses: { hosts },
    input: { servers: [], kind: "data", names: [] },
    keysFrom: "stage and content",
    // A poll can confirm or remove what it returns, and a reread would give new records to one stage only.
    forgetsSettled: true,
    readsLatest: true,
    isScheduled: true,
    hasOpenRuns: true,
  }),
  // The function's own cursor can hold a secret.
  words: wordsBy(
    [
      /^function:(\d{13}):$/,
      (ms) =>
        `after the poll of ${new Date(Number(ms)).toJSON().slice(0, 19)}Z`,
    ],
    [/^function:(\d+):/, (count) => `after page ${count}`],
  ),
  startsProcesses: true,
};

export const pollingFunction: Connector = {
  name: pollingName,
  summary: "Calls a function at intervals.",
  source,
};
