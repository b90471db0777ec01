/** The records of the jobs, their function, and the baseline: the same work on JSON without a router. */
import { assertEquals } from "@std/assert";

export const columns =
  "id bigint primary key, customer text, email text, amount bigint, created text, note text";
export const note =
  "Bitte das Päckchen bei den Nachbarn im zweiten Stock abgeben, wenn bis zwölf Uhr niemand öffnet. Danke!";

/** It drops every tenth order. */
export const addCents = {
  function: `export default (record) => record.json.amount > 0
    ? { ...record, json: { ...record.json, cents: record.json.amount * 100 } }
    : null;`,
};

/** Orders of about 250 B, with text beyond ASCII. */
export function orders(from: number, to: number): string[] {
  return Array.from({ length: to - from }, (_, i) => {
    const id = from + i;
    return JSON.stringify({
      id,
      customer: `customer-${id % 9973}`,
      email: `user${id % 9973}@example.com`,
      amount: id % 10 * id,
      created: "2026-01-31T08:00:00Z",
      note,
    });
  });
}

/** The sum of the amounts of the first orders. */
export function amountOf(count: number): number {
  let sum = 0;
  for (let id = 0; id < count; id++) sum += id % 10 * id;
  return sum;
}

/** Fails unless the texts have `count` numbers of this name, with this sum. */
export function checkNumbers(
  texts: Iterable<string>,
  name: string,
  wanted: { readonly count: number; readonly sum: number },
): void {
  const found = { count: 0, sum: 0 };
  const pattern = new RegExp(`"${name}":(\\d+)`, "g");
  for (const text of texts) {
    for (const [, digits] of text.matchAll(pattern)) {
      found.count++;
      found.sum += Number(digits);
    }
  }
  assertEquals(found, wanted);
}

/** The time to parse, change and write one order in this process, in µs. */
export function baselineUs(): number {
  const texts = orders(0, 200_000);
  const rounds = Array.from({ length: 5 }, () => {
    const startMs = performance.now();
    for (const text of texts) {
      const order = JSON.parse(text);
      JSON.stringify({ ...order, cents: order.amount * 100 });
    }
    return (performance.now() - startMs) * 1_000 / texts.length;
  });
  return Math.min(...rounds);
}
