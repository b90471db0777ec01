/**
 * Goal: a sidecar's stage with one call at a time keeps its pod while that works, and no longer. Method: a router, and
 * pods in this process whose transforms count their records.
 */
import { assertEquals } from "@std/assert";
import {
  Code,
  ConveyorError,
  type PodService,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { test } from "../../fixtures/routers/recovery.ts";
import { chainOf } from "../../fixtures/routers/chains.ts";
import {
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";
import { ctl } from "../../fixtures/process/ctl.ts";

const local = { address: "127.0.0.1:0", signals: false };

interface Counter {
  count: number;
  /** Runs before a record is counted. */
  fault?: (number: number) => unknown;
  stop(): Promise<void>;
}

/** A source and a sink in one pod, and two counters. With `isNear`, one of them is in that pod. */
async function shopIn(setup: RouterSetup, isNear = false) {
  const counts: number[] = [], counters: Counter[] = [];
  const podOf = async (sidecarId: string, ...services: PodService[]) => {
    const sidecar = new Sidecar({
      sidecarId,
      services,
      routers: setup.url,
      grpcAddr: local.address,
      settings: { heartbeatIntervalMs: 200 },
    });
    return `http://${(await setup.own(sidecar).start()).grpc}`;
  };
  const counter = async (): Promise<PodService> => {
    const own: Counter = { count: 0, stop: () => server.close() };
    const server = setup.own(
      await serveTransform(async (record) => {
        await own.fault?.(numberOf(record));
        return {
          ...record,
          payload: new TextEncoder().encode(`${++own.count}`),
        };
      }, local),
    );
    counters.push(own);
    return {
      name: "count",
      type: "transform",
      url: `http://${server.address}`,
    };
  };
  const apply = async (sink: string) => {
    const file = `${setup.dataDir}/line.yaml`;
    await Deno.writeTextFile(
      file,
      chainOf("line", [
        { source: "numbers" },
        { transform: "count", retry: { attempt_timeout: "3s" } },
        { sink },
      ]),
    );
    const { code, stderr } = await ctl([
      "apply",
      "-f",
      file,
      "--router",
      setup.url,
    ]);
    assertEquals(code, 0, stderr);
  };
  const usedSinks = new Set<string>();
  const sinkOf = async (name: string): Promise<PodService> => {
    const { address } = setup.own(
      await serveSink((record) => {
        usedSinks.add(name);
        counts.push(numberOf(record));
      }, local),
    );
    return { name, type: "sink", url: `http://${address}` };
  };
  const addPod = async () =>
    await podOf(`pod-${counters.length}`, await counter());
  await apply("store");
  await addPod();
  if (!isNear) await addPod();
  const url = await podOf(
    "shop",
    { name: "numbers", type: "source" },
    await sinkOf("store"),
    await sinkOf("archive"),
    ...isNear ? [await counter()] : [],
  );
  const source = setup.own(await SourceClient.connectToSidecar(url, "numbers"));
  let next = 1;
  const push = async (count = 1) => {
    await source.push(numbers(count, next));
    next += count;
  };
  await push();
  const kept = counters.find(({ count }) => count > 0)!;
  return { counts, kept, usedSinks, push, apply, addPod };
}

function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, at) => at + 1);
}

function fail(code: Code): never {
  throw new ConveyorError(code, "failed");
}

test("a stage keeps its pod when pods start and its pipeline changes", async () => {
  await using setup = await RouterSetup.start();
  const { counts, usedSinks, push, apply, addPod } = await shopIn(setup);
  for (let pods = 0; pods < 8; pods++) await addPod();
  await apply("archive");
  await until(() => push().then(() => usedSinks.has("archive")));
  await push();
  assertEquals(counts, upTo(counts.length));
});

for (const isNear of [false, true]) {
  test(`a stage keeps ${isNear ? "its own" : "another"} pod after a busy call and a bad record`, async () => {
    await using setup = await RouterSetup.start();
    const { counts, kept, push } = await shopIn(setup, isNear);
    const busy = new Set([2]);
    kept.fault = (number) => {
      if (busy.delete(number)) fail(Code.Unavailable);
      if (number === 4) fail(Code.InvalidArgument);
    };
    for (let pushes = 0; pushes < 5; pushes++) await push();
    assertEquals(counts, upTo(5));
  });
}

const outages: Record<
  string,
  (kept: Counter, ended: Promise<void>) => unknown
> = {
  "stops": (kept) => kept.stop(),
  "stays unavailable": (kept) => kept.fault = () => fail(Code.Unavailable),
  "fails all records": (kept) => kept.fault = () => fail(Code.Internal),
  "hangs": (kept, ended) => kept.fault = () => ended,
};

for (const [name, begin] of Object.entries(outages)) {
  test(`if its service ${name}, a stage moves to one other pod`, async () => {
    await using setup = await RouterSetup.start();
    const { counts, kept, push } = await shopIn(setup);
    const end = Promise.withResolvers<void>();
    await begin(kept, end.promise);
    await push(100);
    delete kept.fault;
    end.resolve();
    await push();
    await push();
    assertEquals(counts, [1, ...upTo(102)]);
  });
}
