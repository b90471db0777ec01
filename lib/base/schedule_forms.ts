/** The settings of a schedule, and the rules for them that need no library. */

/** A schedule has either `everyMs` or `cron`. */
export interface ScheduleSettings {
  readonly everyMs?: number | undefined;
  readonly cron?: string | undefined;
  readonly timeZone?: string | undefined;
}

export const cronRule =
  'must have the fields minute, hour, day, month and weekday, such as "30 6 * * MON-FRI"';

export const timeZoneRule =
  'must be the name of a time zone, such as "Europe/Berlin"';

/** The router checks the values of the fields at `apply`. */
export function hasCronForm(text: string): boolean {
  return /^(@\w+|[^\s:]+(\s+[^\s:]+){4,5})$/.test(text.trim());
}

/**
 * True for a pattern in the form of AWS, which ends with the year, and has `?` as its day or weekday. Here the
 * first of six fields is the second, so that `?` stands for the hour or the month.
 */
export function endsWithYear(cron: string): boolean {
  const fields = cron.trim().split(/\s+/);
  const [, , hour, , month] = fields;
  return fields.length === 6 && (hour === "?" || month === "?");
}

export function isTimeZone(timeZone: string): boolean {
  try {
    new Intl.DateTimeFormat("en", { timeZone });
    return true;
  } catch {
    return false;
  }
}

/** Describes settings that do not fit together. */
export function scheduleConflict(
  { everyMs, cron, timeZone }: ScheduleSettings,
): string | undefined {
  if (cron !== undefined && everyMs !== undefined) {
    return 'must have either "every" or "cron"';
  }
  if (cron === undefined && timeZone !== undefined) {
    return 'has "time_zone", which needs "cron"';
  }
  return undefined;
}
