/** The limits of pipelines, their files, and the cluster's state. */
import { hash } from "node:crypto";
import { promises as dns } from "node:dns";
import { parseAllDocuments } from "yaml";
import { readPipelines } from "../../../lib/pipelines/files/pipeline_file.ts";
import {
  boundedYaml,
  yamlValue,
} from "../../../lib/pipelines/files/yaml_bounds.ts";
import { Grants } from "../../../lib/router/hosting/stages/grants.ts";
import { functionSecrets } from "../../../lib/router/hosting/stages/secrets.ts";
import { checkSize } from "../../../lib/core/cluster/backup/backup_rules.ts";
import { historyChangeBytes } from "../../../lib/core/cluster/state/history.ts";
import { bundleFunction } from "../../../lib/pipelines/files/function_bundle.ts";
import {
  defaultBounds,
  requireRoom,
} from "../../../lib/router/hosting/stages/hosted_bounds.ts";
import { KeyTable } from "../../../lib/core/dedupe/key_table.ts";
import { dedupeSettings } from "../../../lib/core/topology/dedupe_settings.ts";
import { Faults } from "../../../lib/core/topology/faults.ts";
import { replicaUrls } from "../../../lib/router/hosting/addresses/service_target.ts";
import { machineWith } from "../../fixtures/state/stored_plans.ts";
import { Machine } from "../../fixtures/state/machine.ts";
import {
  cut,
  inFolder,
  letters,
  nested,
  range,
  refused,
  type Trial,
} from "./trial.ts";

const code = "export default (record) => record";
const mib = 2 ** 20;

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

function distance([from, to]: readonly string[]): number {
  return Number(to!.slice(1)) - Number(from!.slice(1));
}

function condition(expression: string): void {
  const edge = { from_stage: "in", to_stage: "out", condition: { expression } };
  pipeline([{ id: "out", sink: "out" }], [edge]);
}

/** Saves checkpoints of at most `each` bytes. */
function checkpoints(bytes: number, each: number): void {
  const machine = new Machine();
  for (let at = 0; at < bytes; at += each) {
    const data = new Uint8Array(Math.min(each, bytes - at));
    machine.run({
      saveCheckpoint: { serviceId: `s${at}`, checkpointId: "c", data },
    });
  }
}

/** True if the history has all changes. Each change replaces a pipeline of the given size. */
function keepsChanges(sizes: readonly number[], pipelines = 1): boolean {
  const machine = new Machine();
  for (const at of range(pipelines)) {
    const [first, ...rest] = [
      ...sizes.filter((_, n) => n % pipelines === at),
      1,
    ]
      .map((size) => ({ pipelineId: `p${at}`, config: new Uint8Array(size) }));
    machine.run({ createPipeline: first! });
    for (const it of rest) {
      machine.run({ updatePipeline: { ...it, author: "a" } });
    }
  }
  return machine.state.history.size === sizes.length;
}

/** The sizes of pipelines whose changes count so many bytes. */
function changesOf(bytes: number): number[] {
  const count = Math.ceil(bytes / mib);
  return range(count).map((n) =>
    Math.floor((bytes + n) / count) - historyChangeBytes
  );
}

/** Applies pipelines that have so many hosted stages of one kind together. */
function hostedStages(count: number, stage: object): void {
  const plans = range(Math.ceil(count / 128)).map((at) => {
    const own = range(Math.min(128, count - 128 * at)).map((n) => ({
      id: `s${n}`,
      ...stage,
    }));
    const last = "function" in stage ? " -> out" : "";
    const stages = [
      { id: "in", source: `in${at}` },
      ...own,
      ...last ? [{ id: "out", sink: "out" }] : [],
    ];
    const edges = own.map(({ id }) => `in -> ${id}${last}`);
    return readPipelines(
      "file",
      JSON.stringify({ id: `p${at}`, stages, edges }),
    )[0]!.plan;
  });
  requireRoom(plans.pop()!, machineWith(plans).state.pipelines, defaultBounds);
}

/** The bundle of a function that holds this text. */
function bundled(text: string): Promise<string> {
  return inFolder((folder) =>
    bundleFunction(folder, undefined, `export default () => "${text}";`)
  );
}

export const pipelineTrials: readonly Trial[] = [
  refused(
    "yamlAliasesMax",
    "YAML",
    (n) => yaml(`[&a { b: 1 }${",*a".repeat(n)}]`),
  ),
  refused("yamlDepthMax", "YAML", (n) => yaml(nested(n))),
  refused(
    "yamlDepthMax",
    "aliases",
    (n) => yaml(`[&a ${nested(n - 2)}, [*a]]`),
  ),
  refused("yamlTokensMax", "YAML", (n) => yaml("\n".repeat(n))),
  refused("pipelineFileBytesMax", "aliases", (n) => {
    const part = 2 ** 16;
    yaml(
      `[&a ${letters(part)}${",*a".repeat(254)}, ${letters(n - 255 * part)}]`,
    );
  }),
  refused("pipelineStagesMax", "sinks", (n) => {
    const ids = range(n - 1).map((at) => `s${at}`);
    pipeline(
      ids.map((id) => ({ id, sink: id })),
      ids.map((id) => `in -> ${id}`),
    );
  }),
  refused("pipelineEdgesMax", "conditions", (n) => {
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
  }),
  refused("nameCharsMax", "a stage", (n) => sink({ sink: letters(n) })),
  refused(
    "expressionCharsMax",
    "a condition",
    (n) => condition(`record.type == "${letters(n - 17)}"`),
  ),
  refused(
    "expressionNodesMax",
    "a condition",
    (n) =>
      condition(`[${range(400)}] != [${range(400)}] + [${range(n - 805)}]`),
  ),
  refused(
    "expressionLoopsMax",
    "a condition",
    (n) => condition(`${"[1].all(x, ".repeat(n)}true${")".repeat(n)}`),
  ),
  refused("parallelismMax", "a sink", (n) => sink({ parallelism: n })),
  refused(
    "retryAttemptsMax",
    "a sink",
    (n) => sink({ retry: { max_attempts: n } }),
  ),
  refused(
    "attemptTimeoutMsMax",
    "a sink",
    (n) => sink({ retry: { attempt_timeout: `${n}ms` } }),
  ),
  refused(
    "batchRecordsMax",
    "a sink",
    (n) => sink({ batch: { max_records: n } }),
  ),
  refused("batchBytesMax", "a sink", (n) => sink({ batch: { max_bytes: n } })),
  refused(
    "batchLingerMsMax",
    "a sink",
    (n) => sink({ batch: { linger: `${n}ms` } }),
    { words: "linger" },
  ),
  refused(
    "dedupeKeysMax",
    "a stage",
    (n) => middle({ dedupe: { key: "json.id", within: "1m", max_keys: n } }),
  ),
  refused(
    "functionMemoryMibMax",
    "a stage",
    (n) => middle({ function: { code, memory_mib: n } }),
  ),
  refused(
    "functionTimeoutMsMax",
    "a stage",
    (n) => middle({ function: { code, timeout: `${n}ms` } }),
  ),
  refused("secretBytesMax", "a file", (n) =>
    inFolder((folder) => {
      Deno.writeTextFileSync(`${folder}/key`, letters(n));
      return functionSecrets(
        { key: `\${file:${folder}/key}` },
        new Grants(true),
      );
    })),
  refused(
    "pipelineBytesMax",
    "the cluster",
    (n) =>
      new Machine().run({
        createPipeline: { pipelineId: "p", config: new Uint8Array(n) },
      }),
  ),
  refused("checkpointBytesMax", "the cluster", (n) => checkpoints(n, n)),
  refused("restoreBytesMax", "a stated size", (n) => checkSize("a", n)),
  cut(
    "pipelineChangesMax",
    "the history",
    (n) => keepsChanges(Array(n).fill(1)),
  ),
  cut(
    "pipelineHistoryBytesMax",
    "the history",
    (n) => keepsChanges(changesOf(n)),
  ),
  cut("historyBytesMax", "the history", (n) => keepsChanges(changesOf(n), 8)),
  refused(
    "functionsMax",
    "the cluster",
    (n) => hostedStages(n, { function: code }),
  ),
  refused(
    "pullPartitionsMax",
    "an address",
    (n) =>
      pipeline(
        [
          { id: "pull", source: { url: "http://127.0.0.1:1", partitions: n } },
          { id: "out", sink: "out" },
        ],
        ["in -> out", "pull -> out"],
      ),
  ),
  cut("replicasMax", "the addresses of a name", async (n) => {
    const found = range(n).map((at) => ({
      address: `127.0.${at >> 8}.${at & 255}`,
      family: 4,
    }));
    const { lookup } = dns;
    using stack = new DisposableStack();
    stack.defer(() => Object.assign(dns, { lookup }));
    Object.assign(dns, { lookup: () => Promise.resolve(found) });
    return (await replicaUrls("http://localhost:1")).length === n;
  }),
];

export const largePipelineTrials: readonly Trial[] = [
  refused("checkpointBytesTotalMax", "the cluster", (n) => checkpoints(n, mib)),
  refused("pipelinesMax", "the cluster", (n) => {
    const machine = new Machine(), config = Uint8Array.of(1);
    for (const at of range(n)) {
      machine.run({ createPipeline: { pipelineId: `p${at}`, config } });
    }
  }),
  refused(
    "hostedStagesMax",
    "the cluster",
    (n) => hostedStages(n, { connector: "log" }),
  ),
  refused("functionModuleBytesMax", "a function", (n) => bundled(letters(n)), {
    framing: 1_000,
    step: 1_000,
  }),
  // Random text cannot be compressed below its size in Base64.
  refused(
    "functionBundleBytesMax",
    "a function",
    (n) =>
      bundled(
        hash("shake128", "a", {
          outputEncoding: "base64",
          outputLength: Math.floor(n * 3 / 4),
        }),
      ),
    { framing: 50_000, step: 50_000 },
  ),
  cut("dedupeKeys", "a stage without max_keys", (n) => {
    const dedupe = { key: "json.id", within: "1m" };
    const stages = [
      { id: "in", source: "in" },
      { id: "once", dedupe },
      { id: "out", sink: "out" },
    ];
    const text = JSON.stringify({
      id: "p",
      stages,
      edges: ["in -> once -> out"],
    });
    const faults = new Faults(), [file] = readPipelines("file", text);
    const table = new KeyTable(
      dedupeSettings(file!.config.stages[1]!, "", faults)!,
    );
    const digest = (a: number) => ({ a, b: 0, c: 0, d: 0 });
    for (const at of range(n)) table.add(digest(at), 1, 0);
    return table.ownerOf(digest(0), 0) === 1;
  }),
];
