// Pure: no I/O, no clock, no randomness.
/** Reads dates and times in a format of `strptime`, such as `%d.%m.%Y`. Names of months are English. */
import type { TimeType } from "../../column_types/data_type.ts";
import type { WrittenRule } from "./given_types.ts";

/** Returns the text in ISO 8601, or undefined. The result can still be a day that no month has. */
export type TimeReader = (text: string) => string | undefined;

const months =
  "january february march april may june july august september october november december"
    .split(" ");
const monthName = `(?<name>${
  months.map((name) => `${name}|${name.slice(0, 3)}`).join("|")
})`;
const directives: { readonly [letter: string]: string } = {
  Y: "(?<year>\\d{4})",
  y: "(?<year>\\d\\d)",
  m: "(?<month>1[012]|0?\\d)",
  b: monthName,
  B: monthName,
  d: "(?<day>[0-3]?\\d)",
  H: "(?<hour>2[0-3]|[01]?\\d)",
  I: "(?<hour>1[012]|0?[1-9])",
  p: "(?<half>[ap])m",
  M: "(?<minute>[0-5]?\\d)",
  S: "(?<second>[0-5]?\\d)",
  f: "(?<fraction>\\d{1,9})",
  z: "(?<zone>Z|[+-]\\d\\d(?::?\\d\\d)?)",
  "%": "%",
};

const dateParts = ["Yy", "mbB", "d"], clockParts = ["HI"];
/** Of each text of letters, a format needs one. It may also have each of the optional letters once. */
const partsOf = {
  date: { needed: dateParts, optional: "" },
  clock: { needed: clockParts, optional: "MSfp" },
  local: { needed: dateParts, optional: "HIMSfp" },
  instant: { needed: [...dateParts, "z"], optional: "HIMSfp" },
};

/** The rule that a format breaks for this form of time. A part that the type lacks would be lost. */
export function formatRule(
  format: string,
  form: TimeType["form"],
): string | undefined {
  const letters = Array.from(format.matchAll(/%(.?)/gs), (each) => each[1]!)
    .filter((letter) => letter !== "%");
  const count = (some: string): number =>
    letters.filter((letter) => some.includes(letter)).length;
  const { needed, optional } = partsOf[form];
  const allowed = needed.join("") + optional;
  const listed = (some: string, between: string): string =>
    Array.from(some, (letter) => `%${letter}`).join(between);
  if (letters.includes("") || count(allowed) < letters.length) {
    return `must have only ${listed(allowed, " ")} and other characters`;
  }
  const lacking = needed.find((some) => count(some) === 0);
  if (lacking) return `must have ${listed(lacking, " or ")}`;
  if ([...needed, "HI", ...optional].some((some) => count(some) > 1)) {
    return "must have each part once";
  }
  return count("I") === count("p") ? undefined : "must have %I and %p together";
}

/** The format must have no `formatRule`, but that of an instant in UTC has no `%z`. */
export function timeReader(format: string, form: TimeType["form"]): TimeReader {
  const source = format.replace(
    /%(.)|[^\w ]/gs,
    (all, letter?: string) => letter ? directives[letter]! : `\\${all}`,
  );
  const pattern = new RegExp(`^${source}$`, "i");
  return (text) => {
    const parts = pattern.exec(text)?.groups;
    if (!parts) return undefined;
    if (form === "date") return dateOf(parts);
    if (form === "clock") return clockOf(parts);
    const zone = parts.zone ?? (form === "instant" ? "Z" : "");
    return `${dateOf(parts)}T${clockOf(parts)}${zone}`;
  };
}

type Parts = { readonly [name: string]: string | undefined };

/** As in POSIX, the short years are 1969 to 2068. */
function dateOf({ year = "", month, name, day }: Parts): string {
  const century = year.length > 2 ? "" : year < "69" ? "20" : "19";
  const number = month ??
    1 + months.findIndex((each) => each.startsWith(name!.toLowerCase()));
  return `${century}${year}-${two(number)}-${two(day)}`;
}

function clockOf({ hour, half, minute, second, fraction }: Parts): string {
  const hours = half ? Number(hour) % 12 + (/p/i.test(half) ? 12 : 0) : hour;
  const rest = fraction ? `.${fraction}` : "";
  return `${two(hours)}:${two(minute)}:${two(second)}${rest}`;
}

function two(number: string | number = 0): string {
  return `${number}`.padStart(2, "0");
}

const clockPart =
  /(?:^|,? |T)\d\d?:\d\d(:\d\d)?(\.\d+)?( ?[ap]m)?( ?(?:Z|[+-]\d\d:?\d\d))?$/i;
const datePart =
  /^(\d{1,4}|[a-z]{3,9})([-/ ]|\. ?)(\d\d?|[a-z]{3,9})([-/ ]|[.,] ?)(\d\d?|[12]\d{3})$/i;

/** The formats that most of these texts can have: none, one, or several orders of day, month and year. */
export function timeFormatsOf(texts: readonly string[]): WrittenRule[] {
  const found = texts.map(formatsOf).filter(({ length }) => length > 0);
  if (2 * found.length < texts.length) return [];
  return found.find(([first]) => first!.format !== isoDate) ?? found[0] ?? [];
}

const isoDate = "%Y-%m-%d";

function formatsOf(text: string): WrittenRule[] {
  const [clock = "", second, fraction, half, zone] = clockPart.exec(text) ?? [];
  const time = clock && clock.replace(/\d.*/, "") + (half ? "%I:%M" : "%H:%M") +
      (second ? ":%S" : "") + (fraction ? ".%f" : "") +
      (half?.replace(/\S+/, "%p") ?? "") + (zone?.replace(/\S+/, "%z") ?? "");
  // `1:45` can be minutes and seconds, and a time of day has no offset.
  const isClock = (half || second) && !zone;
  if (clock === text) return isClock ? [{ type: "time", format: time }] : [];
  const date = text.slice(0, text.length - clock.length);
  const [, a, between, , before, c] = datePart.exec(date) ?? [];
  // `1.2.10` is rather a version.
  if (!a || /^(\d\.\d+|\d+\.\d)\.\d\d?$/.test(date)) return [];
  const month = /[a-z]/i.test(date) ? "b" : "m", year = c![2] ? "Y" : "y";
  const orders = /^[12]\d{3}/.test(a)
    ? [`Y${month}d`]
    : [`d${month}${year}`, `${month}d${year}`, ...c![2] ? [] : [`y${month}d`]];
  const type = zone ? "timestamptz" : clock ? "timestamp" : "date";
  return orders.map(([x, y, z]) => (
    { type, format: `%${x}${between}%${y}${before}%${z}${time}` }
  ));
}

const otherDates = [
  /^\d\d?[./-] ?\d\d?[./-] ?(19|20)\d\d\b.{0,20}$/,
  new RegExp(
    `^(${monthName}[ -]\\d\\d(\\d\\d)?|[01]\\d[./](19|20)\\d\\d)$`,
    "i",
  ),
  /^(\p{L}+\.?,? )?\d\d?(\.|\p{L}\p{L}?)?[ -]?(de )?\p{L}{3,}\.?,?[ -]?(de )?(19|20)\d\d\b.{0,20}$/u,
  /^(\p{L}+\.?,? )?\p{L}{3,}\.? \d\d?(\p{L}\p{L})?, (19|20)\d\d\b.{0,20}$/u,
  /^\d{4}[年년] ?\d\d?[月월] ?\d\d?[日일].{0,20}$/,
];

/** True also for dates that no format reads, such as `3. März 2024`, `Mar-24` and `2024年3月4日`. */
export function isLikeDate(text: string): boolean {
  return otherDates.some((form) => form.test(text));
}
