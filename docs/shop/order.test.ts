import assert from "node:assert/strict";
import { test } from "node:test";
import { testRecord } from "@conveyor/client";
import { addPrice, Order } from "./order.ts";

test("two teas cost 900 cents", () => {
  const json = Order.parse({ item: "tea", count: 2 });
  assert.equal(addPrice(testRecord({ json })).json.cents, 900);
});
