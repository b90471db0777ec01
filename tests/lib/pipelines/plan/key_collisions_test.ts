import { assertEquals, assertMatch } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import {
  keyFaults,
  withOwnKeys,
} from "../../../../lib/pipelines/plan/key_collisions.ts";
import type { Plan } from "../../../../lib/pipelines/plan/plan.ts";
import { othersAmong } from "../../../../lib/pipelines/plan/shared_uses.ts";

const url = "http://127.0.0.1:1";
const on = (name: string, options: object) => ({
  connector: { [name]: options },
});
const index = (index: string, more = {}) =>
  on("opensearch", { url, index, ...more });
const file = on("file", { path: "in.csv", types: "text" });
const shop = { source: "shop" };
const change = { function: "export default (r) => r" };

function pipeline(stages: object, edges: string[], id = "p"): Plan {
  const list = Object.entries(stages).map(([id, stage]) => ({ id, ...stage }));
  return readPipelines("p", JSON.stringify({ id, stages: list, edges }))[0]!
    .plan;
}

const fork = (a: object, b: object, source: object = file) =>
  pipeline({ in: source, a, b }, ["in -> a", "in -> b"]);
const line = (source: object, a: object, id = "p") =>
  pipeline({ in: source, a }, ["in -> a"], id);

/** The stages that get `own_keys`. */
function marked(plan: Plan, before?: Plan): string {
  return withOwnKeys(plan, before).config.stages
    .flatMap(({ id, ownKeys }) => ownKeys ? [id] : []).join();
}

function refusals(plan: Plan, ...stored: Plan[]): string {
  const before = stored.find(({ config }) => config.id === plan.config.id);
  const keyed = withOwnKeys(plan, before);
  return keyFaults(keyed, before, stored, othersAmong(plan, stored))
    .map(({ field, description }) => `${field} ${description}`).join();
}

Deno.test("withOwnKeys() marks two sinks only if they use their keys at one target", () => {
  const postgres = (once: string) =>
    on("postgres", {
      url: "postgres://u@127.0.0.1/d",
      table: "t",
      columns: { once },
    });
  const twice = (sink: object) => marked(fork(sink, sink));
  for (
    const sink of [
      index("x"),
      on("http", { url }),
      on("http", { url: "${env:URL}" }),
      on("nats", { servers: ["127.0.0.1:1"], subject: "s" }),
      postgres("idempotency_key"),
      { sink: "store" },
    ]
  ) assertEquals(twice(sink), "a,b");
  for (
    const sink of [
      index("x", { id: "json.id" }),
      postgres("key"),
      on("redis", { url: "redis://127.0.0.1:1", stream: "s" }),
      { ...index("x"), own_keys: false },
    ]
  ) assertEquals(twice(sink), "");
  assertEquals(marked(fork(index("x"), index("y"))), "");
});

Deno.test("keyFaults() refuses the sink of a second pipeline if the sources can share keys", () => {
  const second = (one: object, other: object) =>
    refusals(line(one, index("x")), line(other, index("x"), "q"));
  const hook = (port: number) => on("http", { listen: `127.0.0.1:${port}` });
  for (const refusal of [second(shop, shop), second(hook(1), hook(2))]) {
    assertMatch(refusal, /^stages\[1\].own_keys .* pipeline "q" .* index "x"/);
  }
  assertEquals(
    [second(file, file), second(shop, { source: "till" })],
    ["", ""],
  );
});

Deno.test("keyFaults() accepts webhooks with different paths at one target", () => {
  const hook = (port: number, path?: string) =>
    on("http", { listen: `127.0.0.1:${port}`, path });
  const isRefused = (path?: string) =>
    refusals(
      line(hook(1, "/orders"), index("x")),
      line(hook(2, path), index("x"), "q"),
    ) !== "";
  assertEquals(["/refunds", "/orders", undefined].map(isRefused), [
    false,
    true,
    true,
  ]);
});

Deno.test("keyFaults() accepts a function source beside any other source at one target", () => {
  const poll = { function: { every: "1s", code: "export default () => [];" } };
  const webhook = on("http", { listen: "127.0.0.1:1" });
  for (const sink of [index("x"), { sink: "store" }]) {
    for (const source of [poll, file, webhook, shop]) {
      assertEquals(refusals(line(poll, sink), line(source, sink, "q")), "");
      assertEquals(refusals(line(source, sink), line(poll, sink, "q")), "");
    }
  }
});

Deno.test("withOwnKeys() marks a sink at which two paths from a service join", () => {
  const join = (source: object) =>
    pipeline({ in: source, change, a: index("x") }, [
      "in -> a",
      "in -> change -> a",
    ]);
  assertEquals([marked(join(shop)), marked(join(file))], ["a", ""]);
  assertEquals(refusals(join(file)), "");
});

Deno.test("withOwnKeys() keeps the keys of a stage that has written to its target", () => {
  const both = fork(index("x"), index("x"));
  const one = line(file, index("x"));
  assertEquals(marked(both, both), "");
  assertEquals(marked(fork(index("y"), index("y")), both), "");
  assertEquals(refusals(both, both), "");
  assertEquals([marked(both, one), refusals(both, one)], ["b", ""]);
  assertMatch(refusals(both, fork(index("x"), index("y"))), /another path/);
  assertEquals(marked(one, withOwnKeys(both, undefined)), "a");
});
