import assert from "node:assert/strict";
import { test } from "node:test";
import { Code, testRecord } from "@conveyor/client";
import { find } from "./catalog.ts";
import { receiptOf } from "./mail.ts";
import { addPrice } from "./price.ts";

/** Calls the three functions as the pipeline does. */
function receiptFor(json: object) {
  const metadata = find(testRecord({ json })) ?? {};
  const priced = addPrice(testRecord({ json, metadata }));
  return receiptOf(testRecord({ json: priced.json }));
}

test("an order gets a receipt with its price", () => {
  assert.equal(
    receiptFor({ item: "tea", count: 2 }),
    "Receipt: 2 x tea, 900 cents",
  );
});

test("an order for an unknown item becomes a dead letter", () => {
  assert.throws(() => receiptFor({ item: "cake", count: 1 }), {
    code: Code.InvalidArgument,
  });
});
