/**
 * Goal: the committed offset stays below refused records, also after a restart. Method: a real router
 * restarts on its data directory while a source has refused records between accepted ones.
 */
import { assertEquals, assertRejects } from "@std/assert";
import { PushError, Sidecar, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import {
  line,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

async function restart(): Promise<void> {
  await using setup = await RouterSetup.start();
  await setup.sink("store", () => {});
  await (await setup.admin()).createPipeline(line("store"));
  let source = await setup.source();
  const push = (count: number, first: number) =>
    source.push(numbers(count, first));
  await push(3, 1);
  await (await setup.admin()).disablePipeline("line");
  await assertRejects(() => push(3, 4), PushError);
  await (await setup.admin()).enablePipeline("line");
  await push(3, 7);
  const position = async () => {
    const checkpoints = await setup.checkpoints();
    const known = (await checkpoints.committedPositions("numbers")).get(0);
    return [known?.offset, known?.hold];
  };
  const held = [3n, { first: 4n, last: 6n }];
  assertEquals(await position(), held);
  await setup.router.close();
  await setup.boot();
  await setup.sink("store", () => {});
  source = await setup.source();
  await push(1, 10);
  assertEquals(await position(), held);
  await push(6, 4);
  assertEquals(await position(), [10n, undefined]);
}

/** Sequence numbers have gaps. The source restarts with the router, or keeps running. */
async function waitForNothing(sourceRestarts: boolean): Promise<void> {
  await using setup = await RouterSetup.start();
  await setup.sink("store", () => {});
  await (await setup.admin()).createPipeline(line("store"));
  const even = (first: number, last: number) =>
    numbers(last, 1).slice(first - 1).filter((_, at) => at % 2 === 0);
  let source = await setup.source();
  await source.push(even(2, 2));
  await (await setup.admin()).disablePipeline("line");
  await assertRejects(() => source.push(even(4, 8)), PushError);
  await (await setup.admin()).enablePipeline("line");
  await setup.router.close();
  await setup.boot(setup.url.slice("http://".length));
  await setup.sink("store", () => {});
  if (sourceRestarts) {
    source = await setup.source();
    assertEquals([...await source.resumePositions()], [[0, 3n]]);
  }
  await source.push(even(4, 10));
  const checkpoints = await setup.checkpoints();
  await until(async () => {
    const known = await checkpoints.committedPositions("numbers");
    return known.get(0)?.offset === 10n;
  });
}

/** An operator resets the offset, and the source continues from there. */
async function reset(): Promise<void> {
  await using setup = await RouterSetup.start();
  await setup.sink("store", () => {});
  const admin = await setup.admin();
  await admin.createPipeline(line("store"));
  const source = await setup.source();
  await source.push(numbers(3, 1));
  await admin.disablePipeline("line");
  await assertRejects(() => source.push(numbers(3, 4)), PushError);
  const checkpoints = await setup.checkpoints();
  await checkpoints.resetOffset("numbers", 2n);
  await admin.enablePipeline("line");
  await source.push(numbers(3, 7));
  const position = async () =>
    (await checkpoints.committedPositions("numbers")).get(0);
  const { offset, hold } = (await position())!;
  assertEquals([offset, hold], [1n, { first: 4n, last: 6n }]);
  const again = await source.push(numbers(3, 4));
  assertEquals(again.map(({ status }) => status), Array(3).fill(1));
  await until(async () => (await position())?.offset === 9n);
}

async function sidecar(): Promise<void> {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await using store = await serveSink(() => {}, {
    address: "127.0.0.1:0",
    signals: false,
  });
  const checkpoints = await setup.checkpoints();
  const position = async () => {
    const known = (await checkpoints.committedPositions("numbers")).get(0);
    return [known?.offset, known?.hold];
  };
  const pod = async (sidecarId: string) => {
    const sidecar = new Sidecar({
      sidecarId,
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      services: [
        { name: "numbers", type: "source" },
        { name: "store", type: "sink", url: `http://${store.address}` },
      ],
    });
    return { sidecar, url: `http://${(await sidecar.start()).grpc}` };
  };
  const first = await pod("pod-1");
  const refused = await SourceClient.connectToSidecar(first.url, "numbers");
  refused.push(numbers(3)).catch(() => {});
  const hold = { first: 1n, last: 3n };
  await until(async () => (await position())[1] !== undefined);
  assertEquals(await position(), [undefined, hold]);
  await refused.close();
  await first.sidecar.close();

  // Another sidecar keeps the hold until an operator skips the record.
  await admin.createPipeline(line("store"));
  const second = await pod("pod-2");
  await using _ = second.sidecar;
  const source = await SourceClient.connectToSidecar(second.url, "numbers");
  await source.push(numbers(3, 4));
  assertEquals(await position(), [undefined, hold]);
  assertEquals(await checkpoints.skipRefused("numbers"), new Map([[0, hold]]));
  await source.push(numbers(1, 7));
  await source.close();
  await until(async () => (await position())[0] === 7n);
  assertEquals(await position(), [7n, undefined]);
}

Deno.test({
  name:
    "a sidecar holds the offset below refused records until an operator skips them",
  // grpc-js leaves the timers of a router that is gone.
  sanitizeOps: false,
  sanitizeResources: false,
  fn: sidecar,
});

Deno.test({
  name:
    "a restarted router does not wait for missing sequence numbers between refused records",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    for (const sourceRestarts of [true, false]) {
      await waitForNothing(sourceRestarts);
    }
  },
});

Deno.test({
  name: "after a reset of the offset, a running source loses no refused record",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: reset,
});

Deno.test({
  name: "a restarted router still holds the offset below the refused records",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: restart,
});
