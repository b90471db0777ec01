import { assertEquals } from "@std/assert";
import { doubts } from "../../../../lib/records/flow/admission/offers.ts";
import {
  type PartitionPast,
  turnAfter,
} from "../../../../lib/router/producers/turn_decision.ts";
import {
  type NoteTurnRequest,
  type StoredTurn,
  TurnStep,
} from "../../../../proto/messages/checkpoint.ts";

type Step = Partial<NoteTurnRequest & Omit<PartitionPast, "last">>;

/** The stored turn after Ann has begun at 1 in process "a", and after these steps. */
function after(...steps: Step[]): StoredTurn {
  let last: StoredTurn | undefined;
  for (const { next = 0n, clusterId = "c", ...step } of [{}, ...steps]) {
    last = turnAfter({
      sourceId: "shop",
      partition: 0,
      step: TurnStep.Begin,
      processId: "a",
      turn: 1n,
      producer: "ann",
      first: 1n,
      usedBelow: 0n,
      isOffered: true,
      isNew: false,
      hasKeys: false,
      mayBeOffered: false,
      replays: false,
      ...step,
    }, { last, next, clusterId, epoch: 0 });
  }
  return last!;
}

const end = { step: TurnStep.End, usedBelow: 51n };
const ann = (first: bigint, next = first) => ({ processId: "b", first, next });
const bob = (first: bigint, next = first) => ({
  ...ann(first, next),
  producer: "bob",
});

Deno.test("turnAfter() has no doubt after harmless steps", () => {
  const runs: Record<string, Step[]> = {
    "the first run": [],
    "a repeated note": [{ next: 51n }],
    "a clean end": [end, bob(51n)],
    "a producer that sends again at another router": [ann(31n, 51n)],
    "an open turn of the same process": [{
      ...bob(51n),
      processId: "a",
      turn: 2n,
    }],
    "own keys": [{ ...bob(11n, 31n), hasKeys: true }],
    "own numbers": [{ ...bob(11n, 31n), isOffered: false }],
    "a late note": [end, { ...bob(51n, 60n), step: TurnStep.BeginLate }],
  };
  for (const [name, steps] of Object.entries(runs)) {
    assertEquals(after(...steps).doubt, "", name);
  }
});

Deno.test("turnAfter() doubts each number that may have been used", () => {
  const third = { producer: "cy", processId: "c", first: 31n, next: 31n };
  const pass = { producer: "bob", step: TurnStep.Pass };
  const runs: Record<string, [string, ...Step[]]> = {
    "a crash": [doubts.open(0), bob(31n)],
    "a new offer after a crash": [doubts.open(0), { ...ann(31n), isNew: true }],
    "an early question": [doubts.used(0, 11n), end, bob(11n, 51n)],
    "a question to another router": [doubts.used(0, 11n), end, {
      ...bob(11n, 51n),
      isOffered: false,
      mayBeOffered: true,
    }],
    "a recovery without a restart": [doubts.restored(0), end, {
      ...bob(51n),
      processId: "a",
      turn: 2n,
      clusterId: "c+1",
    }],
    "a reset": [doubts.used(0, 1n), end, bob(1n, 0n)],
    "a recovery": [doubts.restored(0), end, { ...bob(51n), clusterId: "c+1" }],
    "a producer in between": [doubts.used(0, 51n), end, pass, ann(51n, 60n)],
    "the end of an earlier turn": [doubts.open(0), bob(31n), end, third],
    "a return that stores no offset": [doubts.used(0, 31n), ann(51n, 31n), {
      ...end,
      processId: "b",
      usedBelow: 31n,
    }, third],
  };
  for (const [name, [doubt, ...steps]] of Object.entries(runs)) {
    assertEquals(after(...steps).doubt, doubt, name);
  }
});
