/**
 * Goal: at a limit of the manual's table the input passes, and one step beyond it the input is refused. Method: each
 * row makes an input of a given size. Its two runs have a cap on CPU time, and the process has one on memory.
 * `memory_test.ts` walks the bounds that follow a memory limit.
 */
import { Buffer } from "node:buffer";
import process from "node:process";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { parseAllDocuments } from "yaml";
import * as clients from "../../clients/limits.ts";
import { readPipelines } from "../../lib/apply/pipeline_file.ts";
import { boundedYaml, yamlValue } from "../../lib/apply/yaml_bounds.ts";
import type { InputFormat } from "../../lib/formats/format.ts";
import * as formats from "../../lib/formats/limits.ts";
import { TableDoubts } from "../../lib/formats/table_doubts.ts";
import * as records from "../../lib/records/limits.ts";
import { readEvents } from "../../lib/router/events/event_request.ts";
import * as router from "../../lib/router/limits.ts";
import { pushService } from "../../proto/services.ts";
import { straight } from "../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../fixtures/flow/flow_world.ts";
import { rowsOf } from "../fixtures/formats/rows.ts";

const cpuSecondsMax = 15;
const memoryMibMax = 1_500;
const limits: Record<string, unknown> = {
  ...clients,
  ...formats,
  ...records,
  ...router,
};

const range = (count: number) => Array.from({ length: count }, (_, n) => n);
const nested = (levels: number) => "[".repeat(levels) + "]".repeat(levels);

function read(format: InputFormat, text: string): void {
  const rows = rowsOf(format, Buffer.from(text));
  const fault = rows.find((row) => row.fault)?.fault;
  if (fault) throw new Error(fault);
  assert(rows.length > 0);
}

function yaml(text: string): void {
  boundedYaml(text, (it) => [...parseAllDocuments(it)]).forEach(yamlValue);
}

function pipeline(stages: readonly object[], edges: readonly unknown[]): void {
  const all = [{ id: "in", source: "in" }, ...stages];
  readPipelines("file", JSON.stringify({ id: "p", stages: all, edges }));
}

function sink(more: object): void {
  pipeline([{ id: "out", sink: "out", ...more }], ["in -> out"]);
}

function middle(stage: object): void {
  const stages = [{ id: "mid", ...stage }, { id: "out", sink: "out" }];
  pipeline(stages, ["in -> mid -> out"]);
}

function push(sourceId: string, count: number): void {
  const events = range(count).map(() => ({ text: "{}" }));
  readEvents(pushService.methods.push.request.encode({ sourceId, events }));
}

function pushBatch(count: number): void {
  const world = new FlowWorld();
  world.flow.setPipeline(straight());
  try {
    world.source().session.accept(
      Buffer.alloc(2 * count, Uint8Array.of(0x12, 0)),
    );
  } finally {
    world.flow.close();
  }
}

const code = "export default (record) => record";

/** The limit, its input, what takes an input of a size, and the words of a refusal if they are not the limit's value. */
const rows: readonly [string, string, (size: number) => void, string?][] = [
  ["lineBytesMax", "text", (n) => read("text", "a".repeat(n))],
  [
    "lineBytesMax",
    "JSON lines",
    (n) => read("jsonl", `"${"[".repeat(n - 2)}"`),
  ],
  ["lineBytesMax", "JSON", (n) => read("json", `["${"a".repeat(n - 2)}"]`)],
  ["lineBytesMax", "CSV", (n) => read("csv", `a\n${"a".repeat(n)}`)],
  ["jsonDepthMax", "JSON lines", (n) => read("jsonl", nested(n))],
  ["jsonDepthMax", "JSON", (n) => read("json", nested(n)), "line 1"],
  ["csvNameCharsMax", "CSV", (n) => read("csv", `${"a".repeat(n)}\n1\n`)],
  ["yamlAliasesMax", "YAML", (n) => yaml(`[&a { b: 1 }${",*a".repeat(n)}]`)],
  ["yamlDepthMax", "YAML", (n) => yaml(nested(n))],
  ["yamlDepthMax", "aliases", (n) => yaml(`[&a ${nested(n - 2)}, [*a]]`)],
  ["yamlTokensMax", "YAML", (n) => yaml("\n".repeat(n))],
  ["pipelineFileBytesMax", "aliases", (n) => {
    const part = 2 ** 16;
    const rest = "b".repeat(n - 255 * part);
    yaml(`[&a ${"a".repeat(part)}${",*a".repeat(254)}, ${rest}]`);
  }],
  ["pipelineStagesMax", "sinks", (n) => {
    const ids = range(n - 1).map((at) => `s${at}`);
    pipeline(
      ids.map((id) => ({ id, sink: id })),
      ids.map((id) => `in -> ${id}`),
    );
  }],
  ["pipelineEdgesMax", "conditions", (n) => {
    const ids = range(150).map((at) => `s${at}`);
    const pairs = ids.flatMap((from, at) =>
      ids.slice(at + 1).map((to) => [from, to])
    )
      .sort((a, b) => distance(a) - distance(b));
    const edges = [["in", "s0"], ...pairs].slice(0, n).map(([from, to]) => ({
      from_stage: from,
      to_stage: to,
      condition: { record_type: to },
    }));
    pipeline(
      ids.map((id) => ({ id, [id === "s149" ? "sink" : "transform"]: id })),
      edges,
    );
  }],
  ["nameCharsMax", "a stage", (n) => sink({ sink: "a".repeat(n) })],
  ["expressionCharsMax", "a condition", (n) => {
    const expression = `record.type == "${"a".repeat(n - 17)}"`;
    const edge = {
      from_stage: "in",
      to_stage: "out",
      condition: { expression },
    };
    pipeline([{ id: "out", sink: "out" }], [edge]);
  }],
  ["parallelismMax", "a sink", (n) => sink({ parallelism: n })],
  ["retryAttemptsMax", "a sink", (n) => sink({ retry: { max_attempts: n } })],
  ["batchRecordsMax", "a sink", (n) => sink({ batch: { max_records: n } })],
  ["batchBytesMax", "a sink", (n) => sink({ batch: { max_bytes: n } })],
  [
    "batchLingerMsMax",
    "a sink",
    (n) => sink({ batch: { linger: `${n}ms` } }),
    "linger",
  ],
  [
    "dedupeKeysMax",
    "a stage",
    (n) => middle({ dedupe: { key: "json.id", within: "1m", max_keys: n } }),
  ],
  [
    "functionMemoryMibMax",
    "a stage",
    (n) => middle({ function: { code, memory_mib: n } }),
  ],
  ["pushedEventsMax", "Push", (n) => push("orders", n)],
  ["pushedSourceCharsMax", "Push", (n) => push("a".repeat(n), 1)],
  ["batchRecordsMax", "a pushed batch", pushBatch],
];

function distance([from, to]: readonly string[]): number {
  return Number(to!.slice(1)) - Number(from!.slice(1));
}

function refusalOf(take: () => void): string | undefined {
  try {
    take();
  } catch (error) {
    return (error as Error).message.replace(/(?<=\d),(?=\d{3})/g, "");
  }
}

function withinCaps(work: () => void): void {
  const before = process.cpuUsage();
  work();
  const seconds = process.cpuUsage(before).user / 1e6;
  assert(seconds < cpuSecondsMax, `${seconds} s`);
  const mib = Deno.memoryUsage().rss / 2 ** 20;
  assert(mib < memoryMibMax, `${mib} MiB`);
}

const table = Deno.readTextFileSync("tests/fixtures/manual/limits.md");

for (const [name, input, take, words] of rows) {
  Deno.test(`${name} is the last size that passes for ${input}`, () => {
    assertStringIncludes(table, `${name}}`);
    const limit = limits[name] as number;
    withinCaps(() => {
      assertEquals(refusalOf(() => take(limit)), undefined);
      const refusal = refusalOf(() => take(limit + 1)) ?? "it has passed";
      assertStringIncludes(refusal, words ?? `${limit}`);
    });
  });
}

Deno.test("a row of a sparse table is not compared with the empty columns", () => {
  const names = [
    ..."ab",
    ...Array(formats.sheetColumnsMax - 4).fill(""),
    ..."cd",
  ];
  let looks = 0;
  const row = new Proxy(["key", "1"], {
    get(cells, name) {
      looks++;
      return Reflect.get(cells, name);
    },
  });
  const doubts = new TableDoubts({ warn: () => {} }, names, false);
  doubts.add(["key", "1"], 0);
  for (const line of range(100)) doubts.add(row, line);
  assert(looks < 100 * 100, `${looks} looks`);
});

Deno.test("each stage of the largest pipeline can use one anchor", () => {
  const ids = range(records.pipelineStagesMax - 1).map((n) => `s${n}`);
  const sinks = ids.map((id, at) =>
    `{ id: ${id}, sink: ${id}, retry: ${at ? "*a" : "&a { max_attempts: 5 }"} }`
  );
  const edges = ids.map((id) => `in -> ${id}`);
  const text =
    `{ id: p, stages: [{ id: in, source: in }, ${sinks}], edges: [${edges}] }`;
  withinCaps(() => {
    const { stages } = readPipelines("file", text)[0]!.config;
    assertStringIncludes(Deno.inspect(stages.at(-1)), "maxAttempts: 5");
  });
});
