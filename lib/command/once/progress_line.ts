/**
 * The line that shows the progress of a run on a terminal:
 *
 *   [######--------------]  31 %  310,000 read, 95,000 a second, 7 s left
 *
 * A pipe has no size, so its line has only the count and the rate.
 */
import { systemClock } from "../../base/clock.ts";
import { print } from "../../base/platform.ts";
import type { OnceProgress } from "../../once/once_run.ts";

const barCells = 20;
/** Before this time, the start of the run would spoil the rate. */
const steadyMs = 1_000;

/** The progress at a time of the monotonic clock. */
type Moment = OnceProgress & { readonly atMs: number };

/** The cursor stays at the start of the line. A text that can be shorter needs `clearLine` first. */
export class ProgressLine implements Disposable {
  #first: Moment | undefined;

  constructor(readonly printsRecords: boolean) {}

  show(progress: OnceProgress): void {
    if (this.printsRecords && Deno.stdout.isTerminal()) return;
    const now = { ...progress, atMs: systemClock.monotonicMs() };
    if (now.counts.read > 0) this.#first ??= now;
    // Wrapping is off meanwhile, because a carriage return goes back only one row.
    clearLine(`\x1b[?7l${progressText(now, this.#first)}\x1b[?7h\r`);
  }

  [Symbol.dispose](): void {
    clearLine();
  }
}

export function clearLine(next = ""): void {
  if (Deno.stderr.isTerminal()) print("stderr", `\x1b[K${next}`);
}

/** `first` is the first moment with a record. */
export function progressText(now: Moment, first = now): string {
  const { counts: { read, filtered, refused }, share, trouble } = now;
  const ms = now.atMs - first.atMs, isSteady = ms >= steadyMs && !trouble;
  const gained = (share ?? 0) - (first.share ?? 0);
  const parts = [
    `${grouped(read)} read`,
    filtered > 0 && `${grouped(filtered)} filtered`,
    refused > 0 && `${grouped(refused)} refused`,
    isSteady && share !== 1 &&
    `${grouped((read - first.counts.read) * 1_000 / ms)} a second`,
    isSteady && gained > 0 &&
    (share === 1
      ? "finishing"
      : `${timeText((1 - share!) * ms / gained)} left`),
    trouble && `"${trouble.stageId}" waits`,
  ];
  return (share === undefined ? "" : barOf(share)) +
    parts.filter(Boolean).join(", ");
}

/** The run goes on after its last read, so the bar stops short of its end. */
function barOf(share: number): string {
  const percent = Math.min(99, Math.floor(100 * share));
  const cells = "#".repeat(percent * barCells / 100).padEnd(barCells, "-");
  return `[${cells}] ${`${percent}`.padStart(3)} %  `;
}

function grouped(count: number): string {
  return `${Math.round(count)}`.replace(/\B(?=(\d{3})+$)/g, ",");
}

function timeText(ms: number): string {
  const seconds = Math.ceil(ms / 1_000), minutes = Math.round(seconds / 60);
  if (seconds < 100) return `${seconds} s`;
  return minutes < 100 ? `${minutes} min` : `${(minutes / 60).toFixed(1)} h`;
}
