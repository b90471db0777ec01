/**
 * Goal: if a source pushes through a reset, its offset goes on, and the advice of the warning works. Method: a
 * router and a sidecar in this process.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { CheckpointClient, Sidecar, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { onWarning } from "../../../lib/base/log.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

async function pushThroughReset(
  setup: RouterSetup,
  connect: () => Promise<SourceClient>,
  stored: readonly number[],
): Promise<void> {
  const warnings: string[] = [];
  using _ = { [Symbol.dispose]: onWarning((text) => warnings.push(text)) };
  await using checkpoints = await CheckpointClient.connect(setup.url);
  const offset = async () =>
    Number((await checkpoints.committedPositions("numbers")).get(0)?.offset);
  await using first = await connect();
  let last = 3;
  await first.push(numbers(last));
  await until(async () => await offset() === last);
  await checkpoints.resetOffset("numbers", 2n);
  await until(async () => {
    await first.push(numbers(1, ++last));
    return await offset() > 3;
  });
  await until(async () => await offset() === last);
  assertMatch(warnings.join(), /reset while the source pushes.*source=numbers/);

  await first.close();
  await checkpoints.resetOffset("numbers", 2n);
  await using second = await connect();
  assertEquals((await second.resumePositions()).get(0), 2n);
  await second.push(numbers(2, 2));
  assertEquals(stored.slice(last), [2, 3]);
}

Deno.test("a router warns of a reset while the source pushes", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(line("store"));
  const connect = () => SourceClient.connect(setup.url, "numbers");
  await pushThroughReset(setup, connect, await setup.store());
});

Deno.test("a sidecar warns of a reset while the source pushes, and still commits offsets", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(line("store"));
  const stored: number[] = [];
  await using store = await serveSink(
    (record) => void stored.push(numberOf(record)),
    { address: "127.0.0.1:0", signals: false },
  );
  await using sidecar = new Sidecar({
    sidecarId: "pod",
    routers: setup.url,
    grpcAddr: "127.0.0.1:0",
    services: [
      { name: "numbers", type: "source" },
      { name: "store", type: "sink", url: `http://${store.address}` },
    ],
  });
  const { grpc } = await sidecar.start();
  const connect = () =>
    SourceClient.connectToSidecar(`http://${grpc}`, "numbers");
  await pushThroughReset(setup, connect, stored);
});
