/** Logs warnings that clients or records cause, without repeats, so that they cannot fill the log. */
import { type Clock, systemClock } from "../../base/clock.ts";
import { type Log, log } from "../../base/log.ts";

/** Different warnings about refused clients in one period. Further ones are not logged. */
export const warningsMax = 100;
export const warningsPeriodMs = 60_000;

export class RareWarnings {
  readonly #clock: Clock;
  readonly #log: Pick<Log, "warn">;
  readonly #logged = new Set<string>();
  #periodEndMs = -Infinity;

  constructor(clock: Clock = systemClock, to: Pick<Log, "warn"> = log) {
    this.#clock = clock;
    this.#log = to;
  }

  warn(message: string, fields: Readonly<Record<string, string>>): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + warningsPeriodMs;
      this.#logged.clear();
    }
    const key = [message, ...Object.values(fields)].join("\n");
    if (this.#logged.size >= warningsMax || this.#logged.has(key)) return;
    this.#logged.add(key);
    this.#log.warn(message, fields);
  }
}
