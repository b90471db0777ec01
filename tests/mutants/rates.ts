/** Bugs in the rate of a stage, and in a lookup's blame of a record. */
import type { Mutant } from "./mutant.ts";

const rate = "lib/core/rate";

export const rateMutants: readonly Mutant[] = [{
  name: "rate: each process takes the whole rate",
  job: `${rate}/rate_quota`,
  edits: [{
    file: `${rate}/rate_quota.ts`,
    from: "this.#sharers === 1",
    to: "this.#sharers >= 1",
  }],
}, {
  name: "rate: a new leader gives away the second of the earlier one",
  job: `${rate}/rate_quota`,
  edits: [{
    file: `${rate}/rate_ledger.ts`,
    from: "nowMs + 1_000 * rateMargin",
    to: "nowMs",
  }],
}, {
  name: "rate: saved time fills a second beyond the rate",
  job: `${rate}/rate_window`,
  edits: [{
    file: `${rate}/rate_window.ts`,
    from: "this.#size - this.#records",
    to: "Infinity",
  }],
}, {
  name: "a lookup of the kit blames records despite blamesRecords: false",
  job: "lib/sdk/serve_lookup",
  edits: [{
    file: "lib/sdk/serve_lookup.ts",
    from: "...mayBlame && ",
    to: "...",
  }],
}];
