// Pure: no I/O, no clock, no randomness.
/** Knows the local times that the clocks of a zone skip or repeat. */

type Gap = readonly [from: string, below: string];

/** By the zone and a year of four digits. To ask for each value would cost 8 µs. */
const gaps = new Map<string, readonly Gap[]>();

/** `text` is a date or a local time. */
export function isSkipped(text: string, zone: string): boolean {
  if (!/^\d{4}-/.test(text)) return false;
  const year = text.slice(0, 4);
  const time = `${text.slice(0, 10)}T${text.slice(11) || "00:00:00"}`;
  if (!gaps.has(zone + year)) gaps.set(zone + year, gapsOf(+year, zone));
  return gaps.get(zone + year)!.some(([from, below]) =>
    from <= time && time < below
  );
}

/** True if the clocks show the local time of this instant again, after they were put back. */
export function isRepeatedLater(instant: string, zone: string): boolean {
  const time = Temporal.Instant.from(instant).toZonedDateTimeISO(zone);
  return !time.toPlainDateTime()
    .toZonedDateTime(zone, { disambiguation: "later" }).equals(time);
}

function gapsOf(year: number, zone: string): Gap[] {
  const found: Gap[] = [];
  let before = new Temporal.PlainDate(year - 1, 12, 30).toZonedDateTime(zone);
  for (;;) {
    const after = before.getTimeZoneTransition("next");
    if (!after || after.year > year + 1) return found;
    const nanoseconds = after.offsetNanoseconds - before.offsetNanoseconds;
    const end = after.toPlainDateTime();
    if (nanoseconds > 0) {
      found.push([`${end.subtract({ nanoseconds })}`, `${end}`]);
    }
    before = after;
  }
}
