/** Each place in which a stage can run. */
import { assertEquals } from "@std/assert";
import {
  AdminClient,
  DeadLetterClient,
  type OnceStage,
  type Pipeline,
  runOnce,
  SourceClient,
} from "@conveyor/grpc";
import { freePorts } from "../../../fixtures/process/free_ports.ts";
import { ServerProcess } from "../../../fixtures/process/server_process.ts";
import { RouterCluster } from "../../../fixtures/routers/router_cluster.ts";
import { until } from "../../../fixtures/time/until.ts";
import type { Row } from "./api.ts";
import type { Kind, Service, Surroundings } from "./kinds.ts";

export interface Trial {
  readonly id: string;
  /** The stage under test, and then its sink if it needs one. */
  readonly stages: readonly [OnceStage, ...OnceStage[]];
  readonly rows: readonly Row[];
  readonly blocks: boolean;
  /** The number of the row that `block` holds. */
  readonly broken: number;
  readonly keyOf: (row: Row) => string;
  /** Gets the words with which the place reports the blocked row. */
  readonly onBlocked: (report: string) => Promise<void>;
}

export type Letter = readonly [n: number, attempts: number];

export interface Place extends Pick<Surroundings, "service"> {
  readonly forms: readonly Kind["form"][];
  /** Runs the rows to their end. A cluster frees a blocked row as the report advises. */
  readonly run: (trial: Trial) => Promise<Letter[]>;
}

function chain(id: string, stages: readonly OnceStage[]) {
  return { id, stages, edges: [stages.map((each) => each.id).join(" -> ")] };
}

function recordOf({ keyOf }: Trial, row: Row) {
  return { json: row, key: keyOf(row), metadata: { n: `${row.n}` } };
}

function freed({ stages: [work, ...rest] }: Trial): Trial["stages"] {
  return [{ ...work, on_error: "dead_letter" }, ...rest];
}

async function runInOnce(trial: Trial): Promise<Letter[]> {
  const letters: Letter[] = [];
  const keyed: OnceStage = {
    id: "keyed",
    function: ({ json }) => recordOf(trial, json),
  };
  const stages = [{ id: "in", source: trial.rows }, keyed, ...trial.stages];
  const stop = new AbortController();
  let blocked: Promise<void> | undefined;
  const { finished, error, refused_file } = await runOnce(
    chain(trial.id, stages),
    {
      waitMs: 60_000,
      signal: stop.signal,
      onWarning: () => {},
      onProgress: ({ waiting }) => {
        // The numbers of an iterable begin at 0.
        if (
          !waiting?.reason.includes(`holds record ${trial.broken - 1} `)
        ) return;
        blocked ??= trial.onBlocked(waiting.reason).finally(() => stop.abort());
      },
    },
  );
  await blocked;
  const { blocks } = trial;
  assertEquals([finished, stop.signal.aborted], [!blocks, blocks], error);
  const lines = await Deno.readTextFile(refused_file!);
  for (const line of lines.trimEnd().split("\n")) {
    const { record, attempts } = JSON.parse(line);
    letters.push([Number(record.metadata.n), attempts]);
  }
  return letters;
}

async function runInCluster(
  cluster: RouterCluster,
  connect: (source: string) => Promise<SourceClient>,
  trial: Trial,
  routers: readonly number[] = [],
): Promise<Letter[]> {
  const { id, rows, stages } = trial;
  await using admin = await AdminClient.connect(cluster.urls[0]!);
  const apply = ([work, ...rest]: Trial["stages"]) => {
    const all = [{ id: "in", source: id }, { ...work, routers }, ...rest];
    return admin.apply({ ...chain(id, all), enabled: true } as Pipeline);
  };
  await apply(stages);
  await using source = await connect(id);
  const records = rows.map((row) => ({
    ...recordOf(trial, row),
    id: { sequenceNumber: BigInt(row.n) },
  }));
  const free = async (): Promise<void> => {
    await trial.onBlocked(await blockReport(cluster, trial));
    await apply(freed(trial));
  };
  await Promise.all([
    source.push(records, { signal: AbortSignal.timeout(120_000) }),
    trial.blocks && free(),
  ]);
  return await Array.fromAsync(lettersOf(cluster, id));
}

async function* lettersOf(
  { urls }: RouterCluster,
  pipelineId: string,
): AsyncIterable<Letter> {
  for (const url of urls) {
    await using client = await DeadLetterClient.connect(url);
    for await (const { record, attempts } of client.list({ pipelineId })) {
      yield [Number(record!.metadata.n), attempts];
    }
  }
}

async function blockReport(
  cluster: RouterCluster,
  { id, broken }: Trial,
): Promise<string> {
  let report = "";
  await until(async () => {
    report = (await cluster.ctl("problems", id)).stdout;
    return report.includes(`holds record ${broken} `);
  }, 2_000);
  return report;
}

export async function startPlaces(
  urls: Readonly<Record<Service, string>>,
  stack: AsyncDisposableStack,
): Promise<Record<string, Place>> {
  const cluster = stack.use(await RouterCluster.start(2));
  const [port] = freePorts(1);
  const roles: Record<string, string> = {
    lookup: "any",
    python: "transform",
    store: "sink",
  };
  const local = Object.entries(urls).map(([name, url]) =>
    `${name}=${roles[name] ?? name}@${new URL(url).host}`
  );
  const sidecar = new ServerProcess([
    ...["--sidecar-id", "pod", "--cluster-endpoint", cluster.urls.join()],
    ...["--listen-host", "127.0.0.1", "--grpc-port", `${port}`],
    ...["--local-services", local.join()],
  ], { script: "lib/cli/sidecar_main.ts" });
  const sidecarUrl = await stack.use(sidecar).url();
  const service = (name: Service) => ({ url: urls[name] });
  const toRouter = (id: string) => SourceClient.connect(cluster.urls[0]!, id);
  const toSidecar = async (id: string) => {
    await sidecar.untilAssigned(id);
    return await SourceClient.connectToSidecar(sidecarUrl, id);
  };
  return {
    router: {
      forms: ["service", "hosted"],
      service,
      run: (trial) => runInCluster(cluster, toRouter, trial),
    },
    relayed: {
      forms: ["hosted"],
      service,
      run: (trial) => runInCluster(cluster, toRouter, trial, [2]),
    },
    sidecar: {
      forms: ["service"],
      service: (name) => name,
      run: (trial) => runInCluster(cluster, toSidecar, trial),
    },
    once: { forms: ["service", "hosted", "closure"], service, run: runInOnce },
  };
}
