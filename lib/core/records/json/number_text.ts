/** What the text of a JSON number says about its digits. */

/** The digits of a number without the zeros around them. */
export function significant(text: string): string {
  return /^[-0.]*([\d.]*[1-9])?/.exec(text)![1]?.replace(".", "") ?? "";
}

/** The digits after the point, when the number is written without an exponent. */
export function scaleOf(text: string): number {
  const [, fraction = "", exponent = 0] = /(?:\.(\d+))?(?:e(.+))?$/i
    .exec(text)!;
  return fraction.length - +exponent;
}

/** True if a double has at most 15 digits, as the usual result of a rounding has. */
export function isShort(value: number): boolean {
  return Number.isFinite(value) && significant(`${value}`).length <= 15;
}

/** True if the text says no more than its double, as when C prints one with 17 digits. */
export function isPrint(text: string, value: number): boolean {
  const digits = significant(text);
  return digits.length <= 100 &&
    digits === significant(value.toExponential((digits.length || 1) - 1));
}
