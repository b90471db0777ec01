/** A function's process gets `TZ=UTC`, which Deno ignores on Windows. `getDate()` can then give another day. */
import type { Log } from "../base/log.ts";
import type { System } from "../base/systems.ts";

/** Returns what to call at each start of a function. It warns at most once. */
export function zoneWarning(
  system: System,
  log: Pick<Log, "warn">,
  ownZone = (): string => new Intl.DateTimeFormat().resolvedOptions().timeZone,
): () => void {
  let isDue = system === "windows";
  return () => {
    if (!isDue) return;
    isDue = false;
    const zone = ownZone();
    if (zone === "UTC") return;
    log.warn(
      "On Windows, a function has the machine's time zone, and not UTC: use methods such as getUTCDate() for the same result everywhere",
      { zone },
    );
  };
}
