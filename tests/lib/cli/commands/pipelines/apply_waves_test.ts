import { assertEquals } from "@std/assert";
import {
  pacedWaves,
  waveSizes,
} from "../../../../../lib/cli/commands/pipelines/apply_waves.ts";
import { defaultBounds } from "../../../../../lib/router/hosting/stages/hosted_bounds.ts";
import type { Plan } from "../../../../../lib/pipelines/plan/plan.ts";
import { linePlan, on } from "../../../../fixtures/state/stored_plans.ts";

const file = (path: string) => on("file", { path });
const port = (listen: string) => on("http", { listen });
const from = (id: string, source: object, more = {}) =>
  linePlan(id, [source, file(`out/${id}.jsonl`)], more);
const into = (id: string, ...parts: object[]) =>
  linePlan(id, [file(`in/${id}/*.jsonl`), ...parts]);
const free = (id: string) => into(id, file(`out/${id}.jsonl`));
const many = (length: number) =>
  Array.from({ length }, (_, at) => free(`${at}`));

/** The waves of five pipelines, of which `a` is the second and `b` the fourth. */
function around(a: Plan, b: Plan, ...stored: Plan[]): string {
  const plans = [free("x"), a, free("y"), b, free("z")];
  return waveSizes(plans, stored, defaultBounds).join("");
}

Deno.test("waveSizes() fills waves with pipelines that share nothing", () => {
  assertEquals(waveSizes(many(70), many(10), defaultBounds), [32, 32, 6]);
  assertEquals(
    around(from("a", port("127.0.0.1:1")), from("b", port("127.0.0.1:2"))),
    "5",
  );
});

Deno.test("waveSizes() parts pipelines that share a sink, a server or processes", () => {
  const table = (host: string, table: string) =>
    on("postgres", { url: `postgres://${host}/shop`, table });
  const code = { function: "export default (r) => r" };
  for (
    const [a, b] of [
      [[{ sink: "store" }], [{ sink: "store" }]],
      [[table("localhost", "a")], [table("127.0.0.1", "b")]],
      [[code, { sink: "a" }], [code, { sink: "b" }]],
    ]
  ) assertEquals(around(into("a", ...a!), into("b", ...b!)), "32");
});

Deno.test("waveSizes() keeps the distance between two users of a port or a file", () => {
  const a = from("a", port("127.0.0.1:1"));
  const b = from("b", port("localhost:1"));
  assertEquals(around(a, b), "11111");
  assertEquals(around(free("a"), b, a), "11111");
  assertEquals(around(free("a"), from("b", file("./out/a*.jsonl"))), "11111");
});

Deno.test("waveSizes() sends a rename alone, and an address that only the router knows", () => {
  const url = "${env:CONVEYOR_SECRET_URL}";
  for (
    const a of [
      from("a", on("generate"), { was: "old" }),
      from("a", port(url)),
      into("a", on("postgres", { url, table: "a" })),
      into("a", on("redis", { url, stream: "a" })),
      into("a", on("http", { url })),
    ]
  ) assertEquals(around(a, free("b")), "113");
});

Deno.test("waveSizes() sends pipelines alone once one can exceed a bound", () => {
  const bounds = { ...defaultBounds, hostedStagesMax: 9 };
  assertEquals(waveSizes(many(5), [free("0"), free("x")], bounds), [3, 1, 1]);
});

Deno.test("pacedWaves() sends more to a fast router and less to a slow one, and never joins two waves", () => {
  const partsAt = (pipelineMs: number): string => {
    let nowMs = 0;
    const waves = [[..."abcdefghijklm"], [..."no"]];
    const parts = pacedWaves(waves, 1_000, { monotonicMs: () => nowMs });
    return Array.from(parts, (part) => {
      nowMs += part.length * pipelineMs;
      return part.join("");
    }).join(" ");
  };
  assertEquals(partsAt(10), "abcd efghijkl m no");
  assertEquals(partsAt(1_000), "abcd ef g h i j k l m n o");
});
