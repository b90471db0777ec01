// Pure
/** The flags of V8 with which we start Deno. Deno ignores such flags once it runs. */

/** Under the lightest steady load, V8 lets the young generation grow to 64 MiB. This flag keeps it at a quarter. */
export const serverV8Flag = "--max-semi-space-size=8";

/** Deno's flags for a command. `own` is the user's `DENO_V8_FLAGS`, which Deno ranks below its command line. */
export function v8FlagsFor(
  command: string | undefined,
  own = "",
): readonly string[] {
  // Without this flag, the code cache lacks each function that is compiled at its first call. It takes about 10 MiB.
  if (command !== "serve" && command !== "sidecar") {
    return ["--v8-flags=--no-lazy"];
  }
  return /semi.space/.test(own) ? [] : [`--v8-flags=${serverV8Flag}`];
}
