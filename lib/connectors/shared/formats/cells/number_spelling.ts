// Pure
/** Reads numbers as people write them, such as `1.234,5` and `($12.00)`. */
import type { Spelling } from "./given_types.ts";

/**
 * Returns a function that gives a number a point and no separator of thousands. Its result is undefined
 * for a text with a point or a separator in a wrong place. Undefined if the rule has the plain spelling.
 */
export function numberSpelling(
  { decimal_comma: hasComma, thousands, unit, accounting }: Spelling,
): ((text: string) => string | undefined) | undefined {
  if (!hasComma && !thousands && !unit && !accounting) return undefined;
  const separator = separators[thousands!] ?? thousands;
  // India writes 12,34,567.
  const indian = thousands === "," ? "|\\d?(,\\d\\d)+,\\d{3}" : "";
  const grouped = new RegExp(
    `^[+-]?[1-9](\\d{0,2}([${separator}]\\d{3})+${indian})(?=$|[${
      hasComma ? "," : "."
    }])`,
  );
  return (text) => {
    if (unit) text = withoutUnit(text, unit);
    if (accounting) text = text.replace(negative, "-$1$2$3");
    const whole = thousands
      ? text.replace(grouped, (digits) => digits.replace(/[^\d+-]/g, ""))
      : text;
    if (!hasComma) return whole;
    return whole.includes(".") ? undefined : whole.replace(",", ".");
  };
}

/** Spreadsheets write a space that does not break, and a curly apostrophe. */
const separators: Record<string, string> = { " ": " \u00a0\u202f", "'": "'’" };
const negative = /^\((.*\d)\)$|^(.*\d)-$|^−(.*\d)$/;

/** A unit between digits stays. */
function withoutUnit(text: string, unit: string): string {
  const [before = "", after = "", more] = text.split(unit);
  return more !== undefined || /\d/.test(before) && /\d/.test(after)
    ? text
    : before.trim() + after.trim();
}

/** A letter right beside a digit rather makes a code, such as `12A`. */
const unitIn =
  /^[(+−-]?([A-Z]{0,2}\p{Sc}|(?:EUR|USD|GBP|CHF|kr\.?|R[ps]\.?)(?=\s))\s*[(−-]?\d[\d.,'’\s]*\)?$|^[(+−-]?\d[\d.,'’\s]*?([\p{Sc}%円元원]|°[CF]?|(?<=\s)[\p{L}°][\p{L}/²³]{0,4})\)?$/u;

/** The two spellings that these texts can have: with a decimal point, and with a decimal comma. */
export function numberSpellingsOf(texts: readonly string[]): Spelling[] {
  const odd = texts.filter((text) => !/^-?\d*\.?\d+$/.test(text));
  const [, before, after] = unitIn.exec(odd.find((t) => unitIn.test(t))!) ?? [];
  const unit = before ?? after;
  const accounting =
    odd.some((text) => negative.test(unit ? withoutUnit(text, unit) : text)) ||
    undefined;
  const separatorOf = (mark: string): string | undefined => {
    const group = new RegExp(`\\d([${mark} \u00a0\u202f'’])\\d{3}(?!\\d)`);
    const found = group.exec(texts.find((text) => group.test(text))!)?.[1];
    return found?.replace(/\s/, " ").replace("’", "'");
  };
  return [
    { thousands: separatorOf(","), unit, accounting },
    { decimal_comma: true, thousands: separatorOf("."), unit, accounting },
  ];
}
