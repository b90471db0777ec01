// Pure
/** The flags of V8 with which we start Deno. Deno ignores such flags once it runs. */

/** Each flag of a server, with the pattern of the user's flags that replace it. */
const serverFlags: readonly (readonly [flag: string, replacedBy: RegExp])[] = [
  // Under the lightest steady load, V8 would let the young generation grow to 64 MiB.
  // `--max-heap-size` sets that size too, and V8 can abort if it gets both.
  ["--max-semi-space-size=8", /semi.space|max.heap.size/],
  // Deno runs all tasks of a full collection in a row, which stops records for 30 ms. Without them, V8's threads do that work.
  ["--no-incremental-marking-task", /marking.task/],
  // V8 would optimize code on four threads at once. On a small machine, they take the cores from the records.
  ["--concurrent-turbofan-max-threads=1", /turbofan.max.threads/],
];

/** The flags of a server, with commas between them. `own` is the user's `DENO_V8_FLAGS`, which Deno ranks below its command line. */
export function serverV8Flags(own = ""): string {
  return serverFlags.filter(([, replacedBy]) => !replacedBy.test(own))
    .map(([flag]) => flag).join(",");
}

/** Deno's flags for a command. */
export function v8FlagsFor(
  command: string | undefined,
  own = "",
): readonly string[] {
  const isServer = command === "serve" || command === "sidecar";
  // Without `--no-lazy`, the code cache lacks each function that is compiled at its first call. It takes about 10 MiB.
  const flags = isServer ? serverV8Flags(own) : "--no-lazy";
  return flags === "" ? [] : [`--v8-flags=${flags}`];
}
