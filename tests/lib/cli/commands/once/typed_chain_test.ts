import { assertEquals } from "@std/assert";
import { chain, runOnce } from "../../../../../mod.ts";

async function* orders() {
  yield { total: 3, at: new Date(0), lines: [{ n: 1n }] };
}

Deno.test("chain() takes the type of json from an iterable, through closures, to a callback", async () => {
  const got: string[] = [];
  const { written } = await runOnce(
    chain("bills", orders())
      .through((record) => record.json.total > 0 ? record : null)
      .through((record) => ({
        ...record,
        json: {
          due: record.json.total.toFixed(1),
          day: record.json.at.slice(0, 10),
        },
      }))
      .through(({ json }) => Promise.resolve([{ json: [json.day, json.due] }]))
      .into(({ json }) => got.push(json.join(" "))),
  );
  assertEquals([written, got], [1, ["1970-01-01 3.0"]]);
});

Deno.test("chain() refuses fields that json does not have at that step", () => {
  const read = chain("bills", orders());
  // @ts-expect-error: an order has no such field
  read.into(({ json }) => json.sum);
  // @ts-expect-error: a date arrives as a string
  read.into(({ json }) => json.at.getTime());
  // @ts-expect-error: a small bigint arrives as a number
  read.into(({ json }) => json.lines[0]!.n + 1n);
  const kept = read.through((record) => record.json.total ? record : null);
  // @ts-expect-error: the filter keeps the type
  kept.into(({ json }) => json.sum);
  const billed = read.through((record) => ({ ...record, json: { due: 1 } }));
  // @ts-expect-error: the closure has dropped the field
  billed.into(({ json }) => json.total);
  // @ts-expect-error: no connector has this option
  read.into({ sqlite: { path: "a.db", table: "t", creat: true } });
});

Deno.test("chain() leaves json untyped if nothing gives it a type, and ends in a connector", () => {
  chain("a", JSON.parse("[]") as ReturnType<typeof JSON.parse>[]).into((
    { json },
  ) => json.any);
  const connector = { file: { path: "a.jsonl" } };
  const text = chain("a", orders()).through(() => ({ text: "{}" }));
  text.into(({ json }) => json.any);
  const { stages, edges } = text.into(connector);
  assertEquals(edges, ["read -> step-1 -> write"]);
  assertEquals(stages![2], { id: "write", connector });
});

Deno.test("the stages of runOnce keep json untyped behind a typed iterable", () => {
  void (() =>
    runOnce({
      id: "untyped",
      stages: [
        { id: "in", source: orders() },
        { id: "tax", function: ({ json }) => ({ json: { tax: json.total } }) },
        { id: "out", sink: ({ json }) => json.tax },
      ],
    }));
});
