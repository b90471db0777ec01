/** The jobs of the bench. Each starts its processes, warms them up with one round, and measures a second one. */
import { assertEquals } from "@std/assert";
import type { Child } from "../../fixtures/process/child.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { cpuMsOf } from "../process_usage.ts";
import { sourceId } from "./part.ts";
import type { Subject } from "./runtimes.ts";

interface Setup {
  readonly sender: Child;
  /** The process at which the records end. */
  readonly target: Child;
  /** The processes whose CPU time counts. */
  readonly measured: Readonly<Record<string, { readonly pid: number }>>;
}

export interface Job {
  readonly records: number;
  /** The most CPU time that the library may take, as a ratio to the plain stubs, by runtime. */
  readonly bars?: Readonly<Record<string, number>>;
  readonly start: (
    open: AsyncDisposableStack,
    subject: Subject,
    plain: Subject,
  ) => Promise<Setup>;
}

export const jobs: Readonly<Record<string, Job>> = {
  backlog: {
    records: 200_000,
    bars: { deno: 1.3, node: 1.3 },
    start: pipeline("backlog"),
  },
  requests: {
    records: 60_000,
    bars: { deno: 1.2, node: 1.3 },
    start: pipeline("requests"),
  },
  single: {
    records: 4_000,
    bars: { deno: 1.15, node: 1.15 },
    start: pipeline("single"),
  },
  shop: {
    records: 60_000,
    bars: { deno: 1.3, node: 1.3 },
    start: pipeline("shop", "asyncSink"),
  },
  processBatch: {
    records: 100_000,
    start: client("processBatch", "transform"),
  },
  processStream: {
    records: 30_000,
    start: client("processStream", "transform"),
  },
  writeBatch: { records: 100_000, start: client("writeBatch", "archive") },
  writeStream: { records: 30_000, start: client("writeStream", "archive") },
  batchLookup: { records: 100_000, start: client("batchLookup", "lookup") },
  serveLookup: { records: 100_000, start: service("lookup", "batchLookup") },
  serveSource: { records: 100_000, start: service("source", "pull") },
};

export interface Measured {
  readonly perSecond: number;
  /** The CPU µs of a record in each process. */
  readonly cpuUs: Readonly<Record<string, number>>;
}

export async function measure(
  { records, start }: Job,
  subject: Subject,
  plain: Subject,
): Promise<Measured> {
  await using open = new AsyncDisposableStack();
  const { sender, target, measured } = await start(open, subject, plain);
  await sender.ask(`${records}`);
  const before = Object.values(measured).map(({ pid }) => cpuMsOf(pid));
  const startMs = performance.now();
  const sent = await sender.ask(`${records}`);
  const perSecond = 1_000 * records / (performance.now() - startMs);
  const cpuUs = Object.fromEntries(
    Object.entries(measured).map((
      [name, { pid }],
      at,
    ) => [name, 1_000 * (cpuMsOf(pid) - before[at]!) / records]),
  );
  const all = 2 * records;
  assertEquals(
    target === sender ? sent : await target.ask("0"),
    `${all} ${all * (all - 1) / 2}`,
    "the count and the sum of the records at the target",
  );
  return { perSecond, cpuUs };
}

/** A producer, a transform and a sink of the subject, at the router of this checkout. */
function pipeline(role: string, sinkRole = "sink"): Job["start"] {
  return async (open, subject) => {
    const cwd = open.adopt(
      await Deno.makeTempDir(),
      (path) => Deno.remove(path, { recursive: true }),
    );
    const address = freeAddress(),
      fares = freeAddress(),
      archive = freeAddress();
    const router = open.use(
      new ServerProcess([
        `--listen-addr=${address}`,
        `--raft-addr=${freeAddress()}`,
        "--http-addr=off",
      ], { cwd, deno: onLoopback }),
    );
    const transform = await ready(open, subject("transform", fares));
    const sink = await ready(open, subject(sinkRole, archive));
    const file = `${cwd}/trips.yaml`;
    await Deno.writeTextFile(
      file,
      `
id: trips
enabled: true
stages:
  - { id: trips, source: ${sourceId} }
  - { id: fares, transform: { url: "http://${fares}" } }
  - { id: archive, sink: { url: "http://${archive}" } }
edges: [trips -> fares -> archive]
`,
    );
    const applied = await ctl([
      "apply",
      "-f",
      file,
      "--router",
      await router.url(),
    ]);
    assertEquals(applied.code, 0, applied.stderr);
    const producer = await ready(open, subject(role, address));
    const measured = { producer, router, transform, sink };
    return { sender: producer, target: sink, measured };
  };
}

/** A client of the subject at a plain service. */
function client(role: string, peer: string): Job["start"] {
  return async (open, subject, plain) => {
    const address = freeAddress();
    const service = await ready(open, plain(peer, address));
    const client = await ready(open, subject(role, address));
    const target = peer === "archive" ? service : client;
    return { sender: client, target, measured: { client } };
  };
}

/** A service of the subject with a plain client. */
function service(role: string, peer: string): Job["start"] {
  return async (open, subject, plain) => {
    const address = freeAddress();
    const service = await ready(open, subject(role, address));
    const client = await ready(open, plain(peer, address));
    return { sender: client, target: client, measured: { service } };
  };
}

async function ready(open: AsyncDisposableStack, child: Child): Promise<Child> {
  assertEquals(await open.use(child).line(), "ready");
  return child;
}

function freeAddress(): string {
  return `127.0.0.1:${freePort()}`;
}
