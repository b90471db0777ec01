import { assertEquals, assertMatch } from "@std/assert";
import {
  idleAdvice,
  reasonOf,
} from "../../../../../lib/core/flow/limit/limit_reason.ts";
import { factsOf, transform } from "../../../../fixtures/flow/stage_facts.ts";

function said(...stage: Parameters<typeof factsOf>): string {
  const { kind, option } = reasonOf(factsOf(...stage));
  return `${kind} ${option}`.trim();
}

const three = { replicas: { healthy: 3 } }, oneKey = { orderedCalls: () => 1 };
const small = { batch: { ...transform.batch, recordsMax: 10 } };

Deno.test("reasonOf() does not advise parallelism if it would open no call", () => {
  const full = { replicas: { healthy: 1, isFull: true } };
  assertEquals(said({ ...three, isPaced: true, openCalls: 0 }), "quota");
  assertEquals(said({ isPaced: true, silentMs: 60_000 }), "quota");
  assertEquals(said({ isPaced: true, silentMs: 0 }), said({}));
  assertEquals(said({ ...three, isAtRate: true }), "rate rate");
  assertEquals(said(three, { stopsAtFailure: true }), "mirror");
  assertEquals(said(full, { parallelism: 8 }), "stated_calls");
  assertEquals(said(oneKey, { parallelism: 8 }), "order");
  assertEquals(said({ openCalls: 2 }, { parallelism: 8 }), "order");
  assertEquals(
    said({ lacksRoom: true }, { parallelism: 8 }),
    "room queue_records",
  );
  assertEquals(said({}, { kind: "sink", delivery: "pull" }), "consumers");
});

Deno.test("reasonOf() advises larger batches only if the calls reach max_records", () => {
  assertEquals(said({}, small), "small_batches batch.max_records");
  assertEquals(said({ callRecords: 7 }, small), "calls parallelism");
  assertEquals(said(three, small), "idle_replicas parallelism");
});

Deno.test("reasonOf() advises more calls only to a connector whose requests are independent", () => {
  const hosted = {
    kind: "connector",
    name: "a",
    role: "sink",
    options: "{}",
  } as const;
  const selector = { ...transform.selector, hosted };
  assertEquals(said({}, { selector }), "connector");
  assertEquals(
    said({}, { selector, requestsPer: "batch" }),
    "calls parallelism",
  );
  assertEquals(
    said(oneKey, { selector, requestsPer: "record", ...small }),
    "connector concurrency",
  );
});

Deno.test("idleAdvice() speaks of idle replicas that could work", () => {
  const auto = { followsReplicas: true };
  assertMatch(idleAdvice(factsOf(three))!, /1 of 3.*"parallelism: auto"/);
  assertMatch(
    idleAdvice(factsOf({ ...three, ...oneKey }, auto))!,
    /more keys$/,
  );
  for (const facts of [{ waitMs: 900 }, { openCalls: 3 }, { isAtRate: true }]) {
    assertEquals(idleAdvice(factsOf({ ...three, ...facts })), undefined);
  }
});
