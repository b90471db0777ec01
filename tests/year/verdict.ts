// Pure: no I/O, no clock, no randomness.
/** Judges one week of the year, by what the table has. No warning excuses a loss. */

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
  /** If the step was only an edit: the payloads of the week that were written more than once. */
  readonly repeated: readonly string[];
  /** The rows of each payload that has reached the table. With 0, the table has dropped it as a repeat. */
  readonly rows: ReadonlyMap<string, number>;
  /** Logs, the output of commands, and a line "Gap of PIPELINE: …" for each gap. */
  readonly told: readonly string[];
  /** The pipelines, as each ready router lists them. */
  readonly pipelines: readonly string[];
}

const alarm =
  /read again|never read|left behind|^Gap of|other history|exited by itself/i;

export function faultsOf(week: Week): string[] {
  const { isHarmless, acked, repeated, rows, told, pipelines } = week;
  const wrong = Map.groupBy(acked, (payload) => faultOf(payload, week));
  wrong.delete(undefined);
  const faults = [...wrong].map(([fault, payloads]) =>
    `${fault}: ${payloads.length}, such as "${payloads[0]}"`
  );
  if (new Set(pipelines).size > 1) {
    faults.push(`Ready routers run different pipelines: ${pipelines}`);
  }
  if (repeated.length > 0) {
    faults.push(
      `An edit has repeated ${repeated.length}, such as "${repeated[0]}"`,
    );
  }
  if (!isHarmless) return faults;
  const [twice] = rows.entries().find(([, count]) => count > 1) ?? [];
  if (twice) faults.push(`The key of "${twice}" has changed`);
  const alarms = told.filter((line) => alarm.test(line));
  return [...faults, ...alarms.map((line) => `False alarm: ${line}`)];
}

function faultOf(payload: string, week: Week): string | undefined {
  if (week.rows.get(payload)) return undefined;
  const source = payload.split(" ")[0];
  const fate = week.rows.has(payload) ? "dropped as repeats" : "not delivered";
  return `Payloads of ${source} were ${fate}`;
}
