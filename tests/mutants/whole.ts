/** Bugs that let a mirror show a part of a transaction, or lose its start. */
import type { Mutant } from "./mutant.ts";

const bugs: readonly [name: string, file: string, from: string, to: string][] =
  [
    [
      "are kept in memory that the host takes back",
      "kept_changes",
      "records.slice()",
      "records",
    ],
    [
      "go on after the target has lost their start",
      "kept_changes",
      "if (highest > this.#note.highest)",
      "if (false)",
    ],
    [
      "count the parts of a batch that was not stored whole",
      "kept_changes",
      "n + 1 < count ? before : after",
      "after",
    ],
    [
      "get a commit for each kept batch",
      "whole_transactions",
      "this.#pendingTransaction.atomically(async",
      "Promise.try(async",
    ],
    [
      "keep a record that cannot be read",
      "whole_transactions",
      "requireReadable(changes, unfinished);",
      "",
    ],
  ];

export const wholeMutants: readonly Mutant[] = bugs.map((
  [name, file, from, to],
) => ({
  name: `whole transactions ${name}`,
  job: "integration/mirror/kept_changes",
  edits: [{ file: `lib/connectors/shared/mirror/whole/${file}.ts`, from, to }],
}));
