// Pure: no I/O, no clock, no randomness.
/** Judges one week of the year, by what the table has and by what the team was told in that week. */

/** Each payload begins with the name of its source. The sources "pod-…" push to sidecars. */
export type Source =
  | "fresh"
  | "log"
  | "numbered"
  | "pod-fresh"
  | "pod-numbered"
  | "changes"
  | "lines"
  | "hooks";

export interface Week {
  /** True if no step so far has put data at risk. */
  readonly isHarmless: boolean;
  readonly acked: readonly string[];
  /** The rows of each payload that has reached the table. With 0, the table has dropped it as a repeat. */
  readonly rows: ReadonlyMap<string, number>;
  /** Logs, the output of commands, and a line "Gap of PIPELINE: …" for each gap. */
  readonly told: readonly string[];
  /** The payloads whose producers got a warning of their numbers. */
  readonly warned: ReadonlySet<string>;
  /** The pipelines, as each ready router lists them. */
  readonly pipelines: readonly string[];
}

const alarm =
  /may have been used|read again|never read|left behind|^Gap of|other history|exited by itself/i;

export function faultsOf(week: Week): string[] {
  const { isHarmless, acked, rows, told, pipelines } = week;
  const wrong = Map.groupBy(acked, (payload) => faultOf(payload, week));
  wrong.delete(undefined);
  const faults = [...wrong].map(([fault, payloads]) =>
    `${fault}: ${payloads.length}, such as "${payloads[0]}"`
  );
  if (new Set(pipelines).size > 1) {
    faults.push(`Ready routers run different pipelines: ${pipelines}`);
  }
  if (!isHarmless) return faults;
  const [twice] = rows.entries().find(([, count]) => count > 1) ?? [];
  if (twice) faults.push(`The key of "${twice}" has changed`);
  const alarms = told.filter((line) => alarm.test(line));
  return [...faults, ...alarms.map((line) => `False alarm: ${line}`)];
}

export function warnsOfNumbers(line: string): boolean {
  return line.includes("may have been used");
}

function faultOf(payload: string, week: Week): string | undefined {
  if (week.rows.get(payload)) return undefined;
  const source = payload.split(" ")[0] as Source;
  if (isExcused(source, payload, week)) return undefined;
  const fate = week.rows.has(payload) ? "dropped as repeats" : "not delivered";
  return `Payloads of ${source} were ${fate} in silence`;
}

function isExcused(source: Source, payload: string, week: Week): boolean {
  if (source === "changes") {
    return week.told.some((line) => /^Gap of changes.*never read/.test(line));
  }
  // A warning of numbers is about the table. The record must still get there.
  return source.endsWith("numbered") && week.warned.has(payload) &&
    week.rows.has(payload);
}
