/** The times of a cron pattern. Croner only computes them, and sets no timer. */
import { Cron } from "croner";
import { invalidArgument, messageOf } from "../../../base/errors.ts";

/** Returns the function that finds the first time after `ms`. Throws if the pattern is wrong. */
export function cronTimes(
  pattern: string,
  timezone: string,
): (ms: number) => number {
  const cron = parsed(pattern, timezone);
  return (ms) => {
    const next = cron.nextRun(new Date(ms));
    if (next) return next.getTime();
    throw invalidArgument("cron", "must name a day that exists", pattern);
  };
}

function parsed(pattern: string, timezone: string): Cron {
  try {
    return new Cron(pattern.trim(), {
      timezone,
      mode: "5-or-6-parts",
      fixedTimeRule: "no-wildcard",
    });
  } catch (error) {
    const reason = messageOf(error).replace(/^CronPattern: /, "");
    throw invalidArgument(
      "cron",
      `must be a valid pattern (${reason})`,
      pattern,
    );
  }
}
