// Pure
/**
 * The flags of V8 with which we start Deno. Deno ignores such flags once it runs.
 *
 * All commands get the same flags, because V8 refuses code that was cached under other flags. With two sets, a router
 * and `status` would each compile their common files again after the other.
 */

/** Each flag, with the pattern of the user's flags that replace it. */
const flags: readonly (readonly [flag: string, replacedBy: RegExp])[] = [
  // Under the lightest steady load, V8 would let the young generation grow to 64 MiB.
  // `--max-heap-size` sets that size too, and V8 can abort if it gets both.
  ["--max-semi-space-size=8", /semi.space|max.heap.size/],
  // Deno runs all tasks of a full collection in a row, which stops records for 30 ms. Without them, V8's threads do that work.
  ["--no-incremental-marking-task", /marking.task/],
  // V8 would optimize code on four threads at once. On a small machine, they take the cores from the records.
  ["--concurrent-turbofan-max-threads=1", /turbofan.max.threads/],
];

/** The flags, with commas between them. `own` is the user's `DENO_V8_FLAGS`, which Deno ranks below its command line. */
export function v8Flags(own = ""): string {
  return flags.filter(([, replacedBy]) => !replacedBy.test(own))
    .map(([flag]) => flag).join(",");
}

/** The same flags as arguments of Deno. */
export function v8Arguments(own = ""): readonly string[] {
  const list = v8Flags(own);
  return list === "" ? [] : [`--v8-flags=${list}`];
}
