import { assertEquals } from "@std/assert";
import {
  holderChoices,
  holderStep,
  needsSpares,
  ownerStep,
} from "../../../../lib/router/dead_letters/spare_rules.ts";

const self = { nodeId: 2, storeId: "b" }, holder = { ...self, below: 5 };
const states = ["open", "adopting", "adopted", "lost", "returned"] as const;

Deno.test("holderStep() keeps a lot only while a report names this node or its store", () => {
  const step = (place?: object) =>
    holderStep({ below: 5, place, orphan: undefined }, self);
  const other = { nodeId: 3, storeId: "c" };
  assertEquals(
    [
      { holder },
      { holder: other, next: 2 },
      { holder: { ...holder, nodeId: 9 } },
      { holder: other },
      undefined,
    ].map(step),
    ["none", "none", "none", "drop", "drop"],
  );
});

Deno.test("holderStep() adopts a whole lot, and first reports the loss of any other", () => {
  const steps = (below: number | undefined, own = self) =>
    states.map((state) =>
      holderStep({ below, place: undefined, orphan: { state, holder } }, own)
    );
  const partial = ["report loss", "report loss", "drop", "adopt", "drop"];
  assertEquals(steps(5), ["adopt", "adopt", "drop", "adopt", "drop"]);
  assertEquals(
    [steps(4), steps(5, { ...self, storeId: "new" })],
    [partial, partial],
  );
  assertEquals(steps(undefined), [
    "report loss",
    "report loss",
    "none",
    "none",
    "none",
  ]);
  assertEquals(
    new Set(steps(5, { nodeId: 3, storeId: "c" })),
    new Set(["drop"]),
  );
});

Deno.test("ownerStep() lets only a whole store take its lot back", () => {
  const steps = (isWhole: boolean) =>
    states.map((state) => ownerStep({ state, holder }, isWhole));
  assertEquals(steps(true), [
    "take back",
    "drop adopted",
    "drop adopted",
    "take back",
    "none",
  ]);
  assertEquals(steps(false), [
    "wait",
    "drop adopted",
    "drop adopted",
    "none",
    "none",
  ]);
});

Deno.test("holderChoices() prefers the holder, then voters, then the next higher id", () => {
  const routers = { live: [1, 3, 4, 5], voters: [1, 2, 3] };
  assertEquals(holderChoices(2, undefined, routers), [3, 1, 4, 5]);
  assertEquals(holderChoices(2, 5, routers), [5, 3, 1, 4]);
});

Deno.test("needsSpares() is false for the only voter", () => {
  const needs = (voters: number[]) => needsSpares(1, { live: [], voters });
  assertEquals([needs([1, 2]), needs([1])], [true, false]);
});
