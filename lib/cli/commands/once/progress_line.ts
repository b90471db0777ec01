/**
 * The line that shows the progress of a run on a terminal:
 *
 *   [######--------------]  31 %  310,000 done, 95,000 a second, 7 s left
 *
 * A pipe has no size, so its line has only the count and the rate. Without a terminal, a long run logs a line
 * now and then.
 */
import { systemClock } from "../../../base/clock.ts";
import { print } from "../../../base/platform.ts";
import type { OnceProgress } from "../../../router/once/once_run.ts";
import { type Forecast, Pace } from "../../../router/once/pace.ts";

const barCells = 20;
/** The pause before the first line in a log. Each pause is twice as long as the last, up to the maximum. */
const logPauseMs = 10_000, logPauseMsMax = 60_000;

/** The cursor stays at the start of the line. A text that can be shorter needs `clearLine` first. */
export class ProgressLine implements Disposable {
  readonly #pace = new Pace();
  #pauseMs = logPauseMs;
  #loggedMs: number | undefined;

  /** `log` gets the lines in place of the terminal. */
  constructor(
    readonly printsRecords: boolean,
    readonly log?: (line: string) => void,
  ) {}

  show(now: OnceProgress, nowMs: number = systemClock.monotonicMs()): void {
    if (this.printsRecords && Deno.stdout.isTerminal()) return;
    this.#pace.observe(nowMs, now.settled);
    const text = progressText(now, this.#pace.forecast(nowMs, now.total));
    const percent = percentOf(now);
    if (!this.log) {
      // Wrapping is off meanwhile, because a carriage return goes back only one row.
      return clearLine(`\x1b[?7l${barOf(percent)}${text}\x1b[?7h\r`);
    }
    if (nowMs - (this.#loggedMs ??= nowMs) < this.#pauseMs) return;
    this.#loggedMs = nowMs;
    this.#pauseMs = Math.min(2 * this.#pauseMs, logPauseMsMax);
    this.log(
      `Progress: ${percent === undefined ? "" : `${percent} %, `}${text}`,
    );
  }

  [Symbol.dispose](): void {
    clearLine();
  }
}

export function clearLine(next = ""): void {
  if (Deno.stderr.isTerminal()) print("stderr", `\x1b[K${next}`);
}

function progressText(
  now: OnceProgress,
  forecast: Forecast | undefined,
): string {
  const { counts: { filtered, refused }, settled, total, trouble } = now;
  const parts = [
    `${grouped(settled)} done`,
    filtered > 0 && `${grouped(filtered)} filtered`,
    refused > 0 && `${grouped(refused)} refused`,
    forecast && `${rateText(forecast.perSecond)} a second`,
    forecast?.leftMs && `${timeText(forecast.leftMs)} left`,
    settled === total && "finishing",
    trouble && `"${trouble.stageId}" waits`,
  ];
  return parts.filter(Boolean).join(", ");
}

/** The run goes on after its last record, so it stops short of 100. */
function percentOf({ settled, total }: OnceProgress): number | undefined {
  return total && Math.min(99, Math.floor(100 * settled / total));
}

function barOf(percent: number | undefined): string {
  if (percent === undefined) return "";
  const cells = "#".repeat(percent * barCells / 100).padEnd(barCells, "-");
  return `[${cells}] ${`${percent}`.padStart(3)} %  `;
}

function rateText(rate: number): string {
  return rate < 10 ? rate.toPrecision(2) : grouped(rate);
}

function grouped(count: number): string {
  return `${Math.round(count)}`.replace(/\B(?=(\d{3})+$)/g, ",");
}

function timeText(ms: number): string {
  const seconds = Math.ceil(ms / 1_000), minutes = Math.round(seconds / 60);
  if (seconds < 100) return `${seconds} s`;
  return minutes < 100 ? `${minutes} min` : `${(minutes / 60).toFixed(1)} h`;
}
