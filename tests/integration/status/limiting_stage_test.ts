/**
 * Goal: `status` and `once` name the stage that limits a pipeline, and their advice helps. Method: slow pipelines run
 * side by side with twins that follow the advice.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  AdminClient,
  RegistryClient,
  ServiceType,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { pause } from "../../../lib/base/pause.ts";
import type { StageLimit } from "../../../proto/messages/router.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { RoutersInProcess } from "../../fixtures/routers/routers_in_process.ts";
import { PlainServer, utf8 } from "../../fixtures/services/plain_services.ts";
import { until } from "../../fixtures/time/until.ts";

interface Row {
  readonly pipeline_id: string;
  readonly stage_id: string;
  readonly records_processed: string;
  readonly trouble: string;
  readonly limit?: StageLimit;
}

/** The stage "work" before and after the advice. */
interface Trial {
  /** The kind and the option. */
  readonly limit: string;
  readonly before: object;
  readonly after: object;
  readonly isKeyless?: boolean;
}

/** A transform that takes 5 records in a call of 200 ms. */
function slowModel(
  maxConcurrentBatches = 0,
  ended?: AbortSignal,
): Promise<PlainServer> {
  const model = new PlainServer().shouts({
    getCapabilities: () => ({ maxBatchSize: 5, maxConcurrentBatches }),
  });
  model.before = () => pause(200, ended);
  return model.listen();
}

function trialsAt(host: string, modelUrl: string): Record<string, Trial> {
  const url = `http://${host}`, transform = { url: modelUrl };
  const code = `export default async (row) => (await fetch("${url}"), row)`;
  const fetches = (more: object) => ({
    function: { code, hosts: [host], ...more },
  });
  const waits = {
    function:
      "export default (row) => new Promise((end) => setTimeout(end, 50, row))",
  };
  const posts = (more: object) => ({
    connector: { http: { url, ...more } },
    batch: { max_records: 10 },
  });
  return {
    calls: {
      limit: "calls parallelism",
      before: { transform, parallelism: 2 },
      after: { transform, parallelism: 6 },
    },
    stated: {
      limit: "stated_calls",
      before: { transform: "one", parallelism: "auto" },
      after: { transform: "three", parallelism: "auto" },
    },
    ...navigator.hardwareConcurrency > 1 && {
      waits: {
        limit: "function parallelism",
        before: waits,
        after: { ...waits, parallelism: 2 },
      },
    },
    fetches: {
      limit: "function function.concurrency",
      before: fetches({}),
      after: fetches({ concurrency: 3 }),
    },
    polite: {
      limit: "function function.rate",
      before: fetches({ rate: 2 }),
      after: fetches({ rate: 8 }),
    },
    posts: {
      limit: "calls parallelism",
      before: posts({}),
      after: { ...posts({}), parallelism: 3 },
    },
    keyless: {
      limit: "connector concurrency",
      before: posts({}),
      after: posts({ concurrency: 3 }),
      isKeyless: true,
    },
  };
}

/** Three routers, whose pipelines get more records than they can take in a test. */
async function openCluster(stack: AsyncDisposableStack) {
  const { urls } = stack.use(
    await RoutersInProcess.start(3, { drainTimeoutMs: 1 }),
  );
  const admin = stack.use(await AdminClient.connect(urls));
  const registry = stack.use(await RegistryClient.connect(urls));
  const store = stack.use(await new PlainServer().stores().listen());
  const status = async (...flags: string[]) =>
    (await ctl(["status", "--router", urls.join(), ...flags])).stdout;
  const apply = (
    id: string,
    stage: object,
    sink: unknown = { url: store.url },
  ) => {
    const stages = [
      { id: "in", source: id },
      { id: "work", ...stage },
      ..."connector" in stage ? [] : [{ id: "out", sink: sink as string }],
    ];
    const edges = [stages.map(({ id }) => id).join(" -> ")];
    return admin.apply({ id, enabled: true, stages, edges });
  };
  const push = async (id: string, url: string, isKeyless = false) => {
    const connect = urls.includes(url) ? "connect" : "connectToSidecar";
    const source = stack.use(await SourceClient[connect](url, id));
    const records = Array.from({ length: 4_000 }, (_, at) => ({
      id: { partition: urls.indexOf(url) + 1, sequenceNumber: BigInt(at + 1) },
      key: utf8(isKeyless ? "" : `${at}`),
      payload: utf8("{}"),
    }));
    source.push(records).catch(() => {});
  };
  return { urls, registry, store, status, apply, push };
}

Deno.test("status names the limit at each router and sidecar, and its advice helps", async () => {
  await using stack = new AsyncDisposableStack();
  const { urls, registry, store, status, apply, push } = await openCluster(
    stack,
  );
  // Calls are still open at the end, and their pauses must not outlive the test.
  const ended = stack.adopt(new AbortController(), (it) => it.abort());
  const model = stack.use(await slowModel(0, ended.signal));
  const api = stack.use(Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () =>
      pause(100, ended.signal).then(() => new Response(null, { status: 204 })),
  ));
  for (const name of ["one", "three", "three", "three"]) {
    const { port } = stack.use(await slowModel(1, ended.signal));
    await registry.register({
      identity: {
        serviceId: `${name}-${port}`,
        name,
        serviceType: ServiceType.Transform,
      },
      endpoint: { host: "127.0.0.1", port },
      // These services send no heartbeats.
      heartbeatInterval: { seconds: 60n },
    });
  }
  await apply("pod", { transform: "model" }, "store");
  const sidecar = stack.use(
    new Sidecar({
      sidecarId: "pod",
      settings: { drainTimeoutMs: 1 },
      routers: urls,
      grpcAddr: "127.0.0.1:0",
      services: [
        { name: "pod", type: "source" },
        { name: "model", type: "transform", url: model.url },
        { name: "store", type: "sink", url: store.url },
      ],
    }),
  );
  await push("pod", `http://${(await sidecar.start()).grpc}`);
  await apply("wide", { transform: { url: model.url } });
  for (const url of urls) await push("wide", url);
  const trials = Object.entries(
    trialsAt(`127.0.0.1:${api.addr.port}`, model.url),
  );
  for (const [id, { before, after }] of trials) {
    await apply(id, before);
    await apply(`${id}-after`, after);
  }
  for (const [id, { isKeyless }] of trials) {
    for (const each of [id, `${id}-after`]) {
      await push(each, urls[0]!, isKeyless);
    }
  }

  let rows: readonly Row[] = [];
  const workOf = (id: string) =>
    rows.find((row) => row.pipeline_id === id && row.stage_id === "work")!;
  await until(async () => {
    rows = JSON.parse(await status("-o", "json"));
    return trials.every(([id]) => workOf(id).limit);
  }, 1_000);
  for (const [id, { limit }] of trials) {
    const { kind, option } = workOf(id).limit!;
    assertEquals(`${kind} ${option}`.trim(), limit, id);
    const done = (id: string) => Number(workOf(id).records_processed);
    assert(done(`${id}-after`) > 1.3 * done(id), `the advice for ${id} helps`);
  }
  assertEquals(
    rows.filter((row) => row.trouble || row.limit && row.stage_id !== "work"),
    [],
  );
  const text = await status();
  assertMatch(text, /^pod: Stage "work" limits the pipeline: .*\(sidecars\)$/m);
  assertMatch(text, /^wide: .*"parallelism" above 1.*\(\S+, \S+, \S+\)$/m);
});

Deno.test("a long run of once names its limit one time, but not beside a report for a program", () =>
  inFolder(async (cwd) => {
    await using model = await slowModel();
    await Deno.writeTextFile(`${cwd}/in.jsonl`, "{}\n".repeat(300));
    await Deno.writeTextFile(
      `${cwd}/embed.yaml`,
      `id: embed
stages:
  - { id: in, connector: { file: { path: in.jsonl } } }
  - { id: work, transform: { url: "${model.url}" } }
  - { id: out, connector: { file: { path: out.jsonl } } }
edges: [in -> work -> out]`,
    );
    const yaml = await Deno.readTextFile(`${cwd}/embed.yaml`);
    await Deno.writeTextFile(
      `${cwd}/b.yaml`,
      yaml.replace("out.jsonl", "b.jsonl"),
    );
    const [{ code, stderr }, asJson] = await Promise.all([
      ctl(["once", "embed.yaml"], { cwd }),
      ctl(["once", "b.yaml", "-o", "json"], { cwd }),
    ]);
    assertEquals([asJson.code, asJson.stderr], [0, ""]);
    const notes = stderr.match(/^Stage "work" limits .*"parallelism"/gm);
    assertEquals([code, notes?.length], [0, 1], stderr);
  }));
