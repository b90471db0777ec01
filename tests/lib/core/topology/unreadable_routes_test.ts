import { assertEquals } from "@std/assert";
import { unreadableType } from "../../../../lib/base/unreadable_type.ts";
import { Router } from "../../../../lib/core/topology/route.ts";
import type { Condition } from "../../../../proto/messages/router.ts";
import {
  edge,
  rule,
  stage,
  validPipeline,
  viewOf,
} from "../../../fixtures/flow/pipelines.ts";

const view = viewOf(["a", unreadableType, "b"].map((recordType) => ({
  recordType,
  payload: new TextEncoder().encode(recordType === unreadableType ? "{" : "1"),
})));
const isUnreadable = { recordType: unreadableType };
const isReadable = { not: { condition: isUnreadable } };
const file = {
  serviceSelector: undefined,
  connector: { name: "file", options: "" },
};

/** The records of the sinks "1" and "2", the unrouted ones, and the dead letters. */
function routed(
  conditions: (Condition | undefined)[],
  source: object = file,
): string {
  const pipeline = validPipeline({
    stages: [
      stage("in", "source", source),
      stage("1", "sink"),
      stage("2", "sink"),
    ],
    edges: ["1", "2"].map((id, at) => edge("in", id, conditions[at])),
  });
  const { targets, unrouted, unreadable } = new Router(pipeline).route(0, view);
  const at = (stage: number) =>
    targets.find((each) => each.stage === stage)?.records;
  return [at(1), at(2), unrouted, unreadable].join(" | ");
}

Deno.test("an unreadable record of a connector takes only the edges that ask for it", () => {
  assertEquals(routed([]), "0,2 | 0,2 |  | 1");
  assertEquals(routed([undefined, isUnreadable]), "0,2 | 1 |  | ");
  assertEquals(routed([isReadable, isReadable]), "0,2 | 0,2 |  | 1");
  const isA = { recordType: "a" };
  assertEquals(routed([isA, isA]), "0 | 0 | 2 | 1");
});

Deno.test("an unreadable record has no fields, so a condition on its JSON does not fail", () => {
  const isOne = { expression: "record.json == 1" };
  assertEquals(routed([isOne, isUnreadable]), "0,2 | 1 |  | ");
  assertEquals(routed([isOne, isOne]), "0,2 | 0,2 |  | 1");
});

Deno.test("an unreadable record follows the rules if one of them names its type", () => {
  const routingRules = [rule(2, ["1"], isReadable), rule(1, ["2"])];
  assertEquals(routed([], { ...file, routingRules }), "0,2 | 1 |  | ");
});

Deno.test("the type means nothing in the records of a service", () => {
  assertEquals(routed([], {}), "all | all |  | ");
});
