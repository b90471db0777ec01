/** Turns `every` or `cron` into the times of a source's runs. */
import { systemClock } from "../../../base/clock.ts";
import type { ScheduleSettings } from "../../../base/schedule_forms.ts";
import { digest } from "../contract/digest.ts";
import type * as Cron from "./cron.ts";

const cronModule = new URL("./cron.ts", import.meta.url);

export interface Schedule {
  readonly kind: "every" | "cron";
  /** Differs for other settings. */
  readonly id: string;
  /** The time of the run that follows a run at `ms`. */
  after(ms: number): number;
}

/** Undefined without `every` and `cron`. Throws InvalidArgument for a wrong `cron`. */
export async function scheduleOf(
  { everyMs, cron, timeZone = "UTC" }: ScheduleSettings,
): Promise<Schedule | undefined> {
  if (cron === undefined) {
    if (everyMs === undefined) return undefined;
    return { kind: "every", id: `${everyMs}`, after: (ms) => ms + everyMs };
  }
  const { cronTimes }: typeof Cron = await import(cronModule.href);
  const after = cronTimes(cron, timeZone);
  // Only a search shows that a pattern has no time.
  after(systemClock.nowMs());
  return { kind: "cron", id: digest([cron, timeZone]), after };
}
