/** Goal: a cluster is founded only if no founder can have one. Method: tables of greetings. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { arrivalStep } from "../../../../lib/router/members/arrival_step.ts";
import type { GreetResponse } from "../../../../proto/messages/cluster.ts";

const founders = ["a", "b", "c"], run = "own";
const silent = new ConveyorError(Code.Unavailable, "no answer");

function empty(more: Partial<GreetResponse> = {}): GreetResponse {
  const noMember = { clusterId: "", nodeId: 0n, leader: "", heardFrom: "" };
  return { run: "r", founders, ...noMember, ...more };
}

function stepOfA(
  b: GreetResponse | ConveyorError,
  c: GreetResponse | ConveyorError,
  heardFrom?: string,
) {
  const greetings = new Map([["b", b], ["c", c]]);
  return arrivalStep({ address: "a", founders, run }, heardFrom, greetings);
}

Deno.test("arrivalStep lets only the first founder begin a cluster", () => {
  assertEquals(stepOfA(empty(), empty({ run: "s" })), {
    kind: "found",
    runs: "r,s",
  });
  const others = new Map([["a", empty()], ["c", empty()]]);
  assertEquals(
    arrivalStep({ address: "b", founders, run }, undefined, others),
    {
      kind: "wait",
      reason: "the first founder, at a, has not begun the cluster",
    },
  );
});

Deno.test("arrivalStep joins a leader, also while a founder is silent", () => {
  assertEquals(stepOfA(silent, empty({ nodeId: 3n, leader: "d" })), {
    kind: "join",
    leader: "d",
  });
});

Deno.test("arrivalStep founds nothing while a cluster may exist, and says why", () => {
  for (
    const [step, reason] of [
      [stepOfA(empty(), silent), "the founder at c must answer"],
      [stepOfA(silent, empty({ nodeId: 3n })), "the router at c belongs to"],
      [stepOfA(empty(), empty(), "d"), "the router at d belongs to"],
      [stepOfA(empty({ heardFrom: "d" }), empty()), "the router at d belongs"],
      [stepOfA(empty({ run }), empty()), "founder at b, but advertises a"],
      [stepOfA(empty({ founders: ["b"] }), empty()), "b has other founders: b"],
    ] as const
  ) assertStringIncludes(step.kind === "wait" ? step.reason : "", reason);
});
