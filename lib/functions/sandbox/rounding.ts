/**
 * Reports the roundings of a function to `JsonDigits`. Each method returns what it always does. Only
 * the process of a function is changed like this, before the function loads.
 */
import { JsonDigits } from "../../core/records/json/json_digits.ts";
import { scaleOf } from "../../core/records/json/number_text.ts";

/** Programs multiply by one of these factors, round, and divide again. Each keeps `scale` digits. */
const steps = [
  ...Array.from({ length: 16 }, (_, scale) => ({ factor: 10 ** scale, scale })),
  { factor: 2, scale: 1 },
  { factor: 4, scale: 2 },
  { factor: 20, scale: 2 },
];

export function reportRoundings(): void {
  for (const name of ["toFixed", "toPrecision"] as const) {
    const print = Number.prototype[name];
    Number.prototype[name] = function (this: number, digits?: number): string {
      const result = print.call(this, digits);
      if (JsonDigits.isRoundable(this) && +result === this) {
        const scale = scaleOf(result);
        JsonDigits.round(this, { scale, result, isDirect: true });
      }
      return result;
    };
  }
  for (const name of ["round", "floor", "ceil", "trunc"] as const) {
    const round = Math[name];
    Math[name] = (given: number): number => {
      const whole = round(given);
      if (JsonDigits.canRound) reportWhole(given, whole);
      return whole;
    };
  }
}

function reportWhole(given: number, whole: number): void {
  if (!(Math.abs(given - whole) < 1e-3)) return;
  for (const { factor, scale } of steps) {
    const value = whole / factor;
    if (!JsonDigits.isRoundable(value)) continue;
    JsonDigits.round(value, {
      scale,
      result: `${whole}`,
      isDirect: factor === 1,
    });
  }
}
