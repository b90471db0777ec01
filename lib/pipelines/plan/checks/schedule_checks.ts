/** Finds the cron patterns that are valid, but mean other times in the scheduler that they were written for. */
import { quote } from "../../../base/errors.ts";
import {
  endsWithYear,
  type ScheduleSettings,
} from "../../../base/schedule_forms.ts";
import type { Plan } from "../plan.ts";

export function scheduleWarnings({ stages }: Plan): string[] {
  return stages.flatMap(({ id, config, options }) => {
    const { cron }: Pick<ScheduleSettings, "cron"> = config.function ??
      options ?? {};
    if (cron === undefined || !endsWithYear(cron)) return [];
    return [
      `Stage ${quote(id)} has the cron pattern ${
        quote(cron)
      }, whose first field is the second. ` +
      'If you mean the minute, as in AWS EventBridge, remove the last field, write "*" for "?", and give weekdays by name',
    ];
  });
}
