/**
 * Records leave no bytes behind, with any option of a stage. A count of objects misses a growing array, and the
 * former tables of a map. So this test passes rounds of records through a router, and weighs its threads after each.
 * Arguments select the options.
 *
 * Pools and bounded tables grow at first, and then stop. These are the bytes for each record of a round:
 *
 *    90, 12,  1,  0       level after four rounds
 *    140, 55, -9, 56, …   a leak, with one round that has freed something else
 */
import { assert, assertEquals } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import {
  serveLookup,
  serveSink,
  serveTransform,
} from "@conveyor/grpc/connector";
import { Inspector } from "../../bench/quiet/inspector.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { query } from "../../fixtures/releases/pipelines.ts";
import { chainOf } from "../../fixtures/routers/chains.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { trialsOf } from "./stage_options.ts";
import { workersOf } from "./system_census.ts";

const roundRecords = 10_000;
/** A cold router takes up to 12 rounds to fill its pools. */
const roundsMax = 25;
const levelRounds = 2;
const recordBytesMax = 6;

/** It leaves out the spaces for compiled code, which grow for as long as more functions get hot. */
const weigh = `gc(); gc();
  process.getBuiltinModule("node:v8").getHeapSpaceStatistics()
    .filter((space) => !/code|trusted/.test(space.space_name))
    .reduce((sum, space) => sum + space.space_used_size, Deno.memoryUsage().external)`;

Deno.test("records leave no bytes in a router", async (t) => {
  const port = freePort();
  const deno = [
    ...onLoopback,
    `--inspect=127.0.0.1:${port}`,
    "--v8-flags=--expose-gc,--no-flush-bytecode",
  ];
  await using router = await HostedRouter.start({ deno });
  query(router.folder, "create table shops (name text)");
  using inspector = await Inspector.connect(port);
  await using stack = new AsyncDisposableStack();
  const arrived = new Set<number>();
  const url = await serveAll(router.url, arrived, stack);

  for (const [option, { stages = [], end }] of Object.entries(trialsOf(url))) {
    if (Deno.args.length > 0 && !Deno.args.includes(option)) continue;
    await t.step(option, async () => {
      const sink = { id: "end", sink: "store", ...end };
      await router.apply(
        chainOf(option, [{ source: option }, ...stages, sink]),
      );
      await using source = await SourceClient.connect(router.url, option);
      await assertLevelsOff(async (round) => {
        arrived.clear();
        await source.push(recordsOf(round));
        assertEquals(arrived.size, roundRecords);
        return await heldBytes(inspector, router.process.pid);
      });
    });
  }
});

async function assertLevelsOff(
  bytesAfter: (round: number) => Promise<number>,
): Promise<void> {
  const growth: number[] = [];
  let before = await bytesAfter(0);
  for (let round = 1, level = 0; level < levelRounds; round++) {
    assert(round <= roundsMax, `Bytes for each record: ${growth.join(", ")}`);
    const after = await bytesAfter(round);
    const recordBytes = Math.round((after - before) / roundRecords);
    growth.push(recordBytes);
    level = recordBytes <= recordBytesMax ? level + 1 : 0;
    before = after;
  }
}

async function heldBytes(inspector: Inspector, pid: number): Promise<number> {
  await until(() => inspector.threads.length > workersOf(pid));
  let bytes = 0;
  for (const thread of inspector.threads) {
    bytes += await inspector.evaluate<number>(thread, weigh);
  }
  return bytes;
}

function recordsOf(round: number) {
  return Array.from({ length: roundRecords }, (_, at) => {
    const n = round * roundRecords + at;
    const metadata = { n: `${n}`, shop: `shop-${n % 200}` };
    return { key: `${n}`, json: { n }, metadata };
  });
}

/** Starts the services of `stage_options.ts`, and returns the address of `pass`. */
async function serveAll(
  router: string,
  arrived: Set<number>,
  stack: AsyncDisposableStack,
): Promise<string> {
  const named = (name: string) => ({
    address: "127.0.0.1:0",
    signals: false,
    register: { router, service: { serviceId: name, name } },
  });
  const failed = new Set<number>();
  stack.use(await serveSink(({ json }) => arrived.add(json.n), named("store")));
  stack.use(await serveLookup(() => ({ name: "Ann" }), named("names")));
  stack.use(
    await serveTransform((record) => {
      const { n } = record.json;
      if (n % 100 > 0 || failed.delete(n)) return record;
      failed.add(n);
      throw new Error("try again");
    }, named("flaky")),
  );
  return stack.use(await serveTransform((record) => record, named("pass"))).url;
}
