/**
 * Goal: whatever bytes a call has, the router answers with a status that says what is wrong, keeps serving
 * others, and does not leak memory. Method: requests of every method, valid at first and then damaged, 64
 * calls at a time, to a server in its own process. Changes of the members are left out: an operator can
 * break a cluster with valid ones.
 */
import { assert, assertEquals } from "@std/assert";
import { parseArgs } from "@std/cli";
import {
  AckStatus,
  AdminClient,
  Code,
  ConveyorError,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import type { Random } from "../../../lib/base/random.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { parseContract } from "../../../proto/proto_files.ts";
import { type Method, rawMethod, serviceOf } from "../../../proto/service.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { line, numbers } from "../../fixtures/routers/router_setup.ts";
import { mutated, pick } from "../../fixtures/wire/mutations.ts";
import { randomMessage } from "../../fixtures/wire/random_messages.ts";

/** The number of calls, and the seed. */
export interface MutationPlan {
  readonly calls: number;
  readonly seed: number;
}

/** Counts of one run. */
export interface MutationOutcome {
  /** Calls by the name of their status. */
  readonly statuses: ReadonlyMap<string, number>;
  /** Resident memory of the server after half of the calls, and after all, in bytes. */
  readonly rssHalfWay: number;
  readonly rssAfter: number;
}

const served = [
  "conveyor.source.SourceRouter",
  "conveyor.source.SourceService",
  "conveyor.router.RouterAdmin",
  "conveyor.router.SourceAdmin",
  "conveyor.router.DeadLetters",
  "conveyor.tail.RecordTail",
  "conveyor.trace.RecordTraces",
  "conveyor.registry.ServiceRegistry",
  "conveyor.checkpoint.CheckpointService",
  "conveyor.sidecar.SidecarCoordinator",
  "conveyor.backup.BackupService",
  "conveyor.cluster.ClusterService",
  "grpc.health.v1.Health",
  "grpc.reflection.v1.ServerReflection",
];
const members =
  /ClusterService\/(Propose|AddNode|RemoveNode|PromoteLearner|TransferLeadership)$/;
const atOnce = 64;
/** A call that takes longer counts as hanging. */
const hangMs = 20_000;
/** How long to read a stream that does not end by itself. */
const listenMs = 20;

/** protobufjs encodes the requests. */
const schema = parseContract();

interface Target {
  readonly method: Method<Uint8Array, Uint8Array>;
  readonly type: ReturnType<typeof schema.lookupType>;
}

function targets(): readonly Target[] {
  return served.flatMap((name) => {
    const { methods } = serviceOf(name);
    return schema.lookupService(name).methodsArray.map((described) => {
      const { name } = described;
      const key = name[0]!.toLowerCase() + name.slice(1);
      const method = (methods as Record<string, Method>)[key]!;
      described.resolve();
      return {
        method: rawMethod(method),
        type: described.resolvedRequestType!,
      };
    });
  }).filter(({ method }) => !members.test(method.path));
}

/** Makes the calls and checks every promise. An error names the seed. */
export async function runMutatedCalls(
  { calls, seed }: MutationPlan,
): Promise<MutationOutcome> {
  const dataDir = await Deno.makeTempDir();
  // Random requests name random hosts, which the server would call.
  const server = new ServerProcess([
    ...["--listen-addr", "127.0.0.1:0", "--http-addr", "off"],
    ...["--data-dir", dataDir],
  ], {
    deno: [
      ...["--allow-net=127.0.0.1,localhost", "--allow-env", "--allow-sys"],
      ...["--allow-read", "--allow-write"],
    ],
  });
  try {
    const url = await server.url();
    const random = seededRandom(seed);
    const all = targets();
    const statuses = new Map<string, number>();
    // Otherwise the calls for records and backups would end before their handlers.
    const [bearerToken = ""] = Deno.readTextFileSync(`${dataDir}/owner.token`)
      .split("\n");
    const channel = await Channel.connect(url, { bearerToken });
    let left = calls;
    const work = async (until: number): Promise<void> => {
      while (left > until) {
        left--;
        const status = await call(channel, pick(all, random), random);
        statuses.set(status, 1 + (statuses.get(status) ?? 0));
      }
    };
    const workers = (until: number): Promise<void[]> =>
      Promise.all(Array.from({ length: atOnce }, () => work(until)));
    await workers(calls / 2);
    const rssHalfWay = await rssOf(server.pid);
    await workers(0);
    const rssAfter = await rssOf(server.pid);
    await channel.close();
    await checkService(url);
    return { statuses, rssHalfWay, rssAfter };
  } catch (error) {
    throw new Error(`mutated calls of seed ${seed}`, { cause: error });
  } finally {
    await server[Symbol.asyncDispose]();
    await Deno.remove(dataDir, { recursive: true });
  }
}

/** The status of one call. Fails if the call hangs or reports a bug of the server. */
async function call(
  channel: Channel,
  { method, type }: Target,
  random: Random,
): Promise<string> {
  const message = (): Uint8Array => randomMessage(type, random);
  const request = mutated(message(), message(), random);
  const more = method.kind === "bidi" ? [request, message()] : [request];
  const listening = new AbortController();
  const timer = method.kind === "unary"
    ? undefined
    : setTimeout(() => listening.abort(), listenMs);
  try {
    const answers = channel.stream(
      method,
      (async function* () {
        yield* more;
      })(),
      { signal: listening.signal, timeoutMs: hangMs },
    );
    for await (const _ of answers);
    return "OK";
  } catch (error) {
    assert(error instanceof ConveyorError, `${error}`);
    const { code } = error;
    const bad = code === Code.Internal || code === Code.Unknown ||
      code === Code.DeadlineExceeded ||
      code === Code.Unavailable && error.message.includes("dropped");
    assert(
      !bad,
      `${method.path} answered ${error.message} to ${request.toHex()}`,
    );
    return Code[code];
  } finally {
    clearTimeout(timer);
  }
}

async function rssOf(pid: number): Promise<number> {
  const status = await Deno.readTextFile(`/proc/${pid}/status`);
  return 1_024 * Number(/VmRSS:\s+(\d+)/.exec(status)![1]);
}

/** Checks that records still flow, from a source that no mutated call can have named. */
async function checkService(url: string): Promise<void> {
  let stored = 0;
  await using _sink = await serveSink(() => void stored++, {
    address: "127.0.0.1:0",
    signals: false,
    register: { router: url, service: { serviceId: "after", name: "after" } },
  });
  await using admin = await AdminClient.connect(url);
  const { stages: [source, sink] } = line("after");
  await admin.createPipeline({
    id: "afterwards",
    enabled: true,
    stages: [{ ...source!, serviceSelector: { serviceName: "calm" } }, sink!],
    edges: [{ fromStage: source!.id, toStage: sink!.id }],
  });
  await using calm = await SourceClient.connect(url, "calm");
  for (const { status, error } of await calm.push(numbers(100))) {
    assertEquals(status, AckStatus.Accepted, error);
  }
  assertEquals(stored, 100);
}

if (import.meta.main) {
  const flags = parseArgs(Deno.args) as { _: unknown[]; seed?: number };
  const [calls = "100000", seed = flags.seed ?? 1] = flags._;
  const { statuses, rssHalfWay, rssAfter } = await runMutatedCalls({
    calls: Number(calls),
    seed: Number(seed),
  });
  const told = [...statuses].sort((a, b) => b[1] - a[1])
    .map(([name, count]) => `${name} ${count}`).join(", ");
  // deno-lint-ignore no-console -- it reports on the console
  console.log(
    `${calls} mutated calls: ${told}; RSS ${
      rssHalfWay >> 20
    } MB after half of them, ${rssAfter >> 20} MB after all`,
  );
}
