import { assertEquals, assertMatch } from "@std/assert";
import { readPipelines } from "../../../lib/apply/pipeline_file.ts";
import { keyWarnings, withOwnKeys } from "../../../lib/plan/key_collisions.ts";
import type { Plan } from "../../../lib/plan/plan.ts";

const url = "http://127.0.0.1:1";
const on = (name: string, options: object) => ({
  connector: { [name]: options },
});
const index = (index: string, more = {}) =>
  on("opensearch", { url, index, ...more });
const file = on("file", { path: "in.csv" });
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
function marked(plan: Plan, ...stored: Plan[]): string {
  const before = stored.find(({ config }) => config.id === plan.config.id);
  return withOwnKeys(plan, before, stored).config.stages
    .flatMap(({ id, ownKeys }) => ownKeys ? [id] : []).join();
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

Deno.test("withOwnKeys() marks the sink of a second pipeline if the sources can share keys", () => {
  const second = (one: object, other: object) =>
    marked(line(one, index("x")), line(other, index("x"), "q"));
  const hook = (port: number) => on("http", { listen: `127.0.0.1:${port}` });
  assertEquals([second(shop, shop), second(hook(1), hook(2))], ["a", "a"]);
  assertEquals([second(file, file), second(shop, { source: "till" })], [
    "",
    "",
  ]);
});

Deno.test("withOwnKeys() marks a sink at which two paths from a service join", () => {
  const join = (source: object) =>
    pipeline({ in: source, change, a: index("x") }, [
      "in -> a",
      "in -> change -> a",
    ]);
  assertEquals([marked(join(shop)), marked(join(file))], ["a", ""]);
  assertEquals(keyWarnings(join(file), []), []);
});

Deno.test("withOwnKeys() keeps the keys of a stage that has written to its target", () => {
  const both = fork(index("x"), index("x"));
  const one = line(file, index("x"));
  assertEquals(marked(both, both), "");
  assertEquals(marked(fork(index("y"), index("y")), both), "");
  assertMatch(
    keyWarnings(both, [both])[0]!,
    /"a".*index "x".*"p\/b".*own_keys/,
  );
  assertEquals(marked(both, one), "b");
  assertEquals(keyWarnings(withOwnKeys(both, one, [one]), [one]), []);
  assertEquals(marked(both, fork(index("x"), index("y"))), "b");
  assertEquals(marked(one, withOwnKeys(both, undefined, [])), "a");
});
