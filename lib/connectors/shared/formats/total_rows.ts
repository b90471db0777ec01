// Pure
/**
 * Decides if a row is surely the total of the rows above it. A label alone can be a name, and a sum alone can be
 * chance, so it needs both.
 *
 *   North     120
 *   South     340
 *   Subtotal  460    the sum of all rows
 *   Total      75    a company: no sum
 *   Total     535    the sum of all rows but the subtotal
 */

/** In lower case. */
export const totalLabels: readonly string[] =
  ("total,totals,grand total,subtotal,subtotals,sub-total,sum,summe,gesamt,gesamtsumme,gesamtergebnis," +
    "insgesamt,total général,total general,totale,totaal,razem,итого,всего,合計,合计,总计,합계")
    .split(",");

export const totalLabel = new RegExp(
  `^(${totalLabels.join("|")})( ?:| \\(.*\\))?$`,
  "i",
);

/** Such as "Total sales", or "North Total" in a pivot table. */
const wideLabel = new RegExp(
  `^(${totalLabels.join("|")}) | (${totalLabels.join("|")}):?$`,
  "i",
);

/** A smaller whole number is often the sum of the numbers above it by chance, as in the ranks 1, 2, 3. */
const unlikelySumMin = 10;

export const totalFault =
  "is a total of other rows, and would double their sum; delete it";

export class Sum {
  value = 0;
  /** The amounts that were not zero. */
  parts = 0;

  add(amount: number): void {
    this.value += amount;
    if (amount !== 0) this.parts++;
  }

  is(amount: number): boolean {
    return Math.abs(amount - this.value) <= 1e-9 * Math.abs(amount);
  }
}

/** A number of a row, with the sums of its column: of all rows, and of those since the last total. */
export interface Amount {
  readonly amount: number;
  readonly sums: readonly Sum[];
}

export interface Candidate {
  /** The first cell with a value. */
  readonly label: string;
  /** Without zeros. */
  readonly amounts: readonly Amount[];
  /** True if the label is the only text of the row. */
  readonly isBare: boolean;
}

export function hasLabel(cell: string): boolean {
  return totalLabel.test(cell) || wideLabel.test(cell);
}

/** For a row whose first cell `hasLabel`. */
export function isTotal(
  { label, amounts, isBare }: Candidate,
): boolean {
  if (amounts.some(isUnlikelySum)) return true;
  if (!isBare || !totalLabel.test(label) || amounts.length === 0) return false;
  return amounts.every(({ amount, sums }) => sums.some((it) => it.is(amount)));
}

function isUnlikelySum({ amount, sums }: Amount): boolean {
  const isSmall = Number.isInteger(amount) && Math.abs(amount) < unlikelySumMin;
  return !isSmall && sums.some((sum) => sum.parts > 1 && sum.is(amount));
}
