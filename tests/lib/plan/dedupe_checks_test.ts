import { assertEquals, assertMatch } from "@std/assert";
import { sourceSpreads } from "../../../lib/hosting/placement/source_spreads.ts";
import type { ConnectorHost } from "../../../lib/hosting/stages/remote_driver.ts";
import { dedupeWarnings } from "../../../lib/plan/dedupe_checks.ts";
import type { Plan } from "../../../lib/plan/plan.ts";
import {
  buffer,
  generated,
  logged,
  planFrom,
} from "../../fixtures/flow/plans.ts";

const http = 'connector: { http: { listen: "127.0.0.1:1" } }';
const by = (key: string) => ({
  new: `dedupe: { key: ${key}, within: 1h }`,
  out: logged,
});

async function warningOf(plan: Plan, members = [1, 2, 3]): Promise<string> {
  assertEquals(plan.faults, []);
  const host = { peers: { members } } as unknown as ConnectorHost;
  return dedupeWarnings(plan, await sourceSpreads(plan, undefined, host))
    .join();
}

Deno.test("a dedupe stage gets a warning only if several routers take its source", async () => {
  const behind = (source: string) => planFrom({ in: source, ...by("json.id") });
  assertMatch(
    await warningOf(behind("source: shop")),
    /"new" can miss.*nothing$/,
  );
  assertMatch(
    await warningOf(behind(`${http}, routers: [2, 3]`)),
    /the source routers: \[2\]$/,
  );
  assertEquals(await warningOf(behind("source: shop"), [1]), "");
  const polling = 'function: { every: 1m, code: "export default () => null" }';
  for (const source of [generated, polling, `${http}, routers: [2]`]) {
    assertEquals(await warningOf(behind(source)), "");
  }
});

Deno.test("two sources of a dedupe stage need the same router", async () => {
  const both = (source: string, key = "json.id", next = "new") =>
    warningOf(
      planFrom(
        { a: source, b: source, ...by(key) },
        `a -> new -> out, b -> ${next}`,
      ),
    );
  assertMatch(await both(generated), /"a" and "b".*each source routers/);
  assertEquals(await both(`${generated}, routers: [1]`), "");
  assertEquals(await both(generated, "[source_id, json.id]"), "");
  assertEquals(await both(generated, "json.id", "out"), "");
});

Deno.test("a buffer keeps the repeats of a record's key on one router", async () => {
  const wide = buffer.replace("partitions: 1", "partitions: 4");
  const behind = (more: string, stages: Record<string, string>) =>
    warningOf(planFrom({ in: http, ...stages }, undefined, more));
  assertMatch(await behind(wide, by("json.id")), /partitions: 1$/);
  assertEquals(await behind(buffer, by("json.id")), "");
  assertEquals(await behind(wide, by("key")), "");
  assertMatch(
    await behind(wide, { rekey: "transform: rekey", ...by("key") }),
    /can miss/,
  );
});
