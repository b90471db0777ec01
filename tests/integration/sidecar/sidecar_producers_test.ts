/**
 * Goal: only one producer at a time can push to a partition, wherever in the cluster it connects. Method: a
 * router and two sidecars in this process, each with a producer of the same source.
 */
import { assert, assertEquals } from "@std/assert";
import { AckStatus, Sidecar, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import {
  line,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";
import { outcomesIn } from "../../../clients/push_error.ts";

async function refusedSecond(source: SourceClient): Promise<void> {
  await until(() => source.refusal !== undefined);
  assert(source.refusal?.startsWith("another producer pushes"));
}

Deno.test("a second producer of a partition is refused at other sidecars and routers until the first one leaves", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(line("store"));
  await setup.sink("store", () => {});
  await using store = await serveSink(() => {}, {
    address: "127.0.0.1:0",
    signals: false,
  });
  const pod = (sidecarId: string) =>
    new Sidecar({
      sidecarId,
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      services: [
        { name: "numbers", type: "source" },
        { name: "store", type: "sink", url: `http://${store.address}` },
      ],
    });
  await using one = pod("pod-1");
  await using two = pod("pod-2");
  const producerAt = ({ grpc }: { readonly grpc: string }) =>
    SourceClient.connectToSidecar(`http://${grpc}`, "numbers");
  const first = await producerAt(await one.start());
  const place = await two.start();
  const second = await producerAt(place);
  await first.push(numbers(3));

  const pushed = second.push(numbers(3, 10));
  await refusedSecond(second);
  await using atRouter = await SourceClient.connect(setup.url, "numbers");
  const [refused] = await atRouter.push(numbers(1, 20)).catch(outcomesIn);
  assertEquals(refused?.status, AckStatus.Rejected);
  await atRouter.giveUp(numbers(1, 20).map(({ id }) => id));

  await first.close();
  assertEquals(
    (await pushed).map(({ status }) => status),
    Array(3).fill(AckStatus.Accepted),
  );
  await second.close();

  // The same for a producer that connected to the router first.
  await until(async () => {
    // The sidecar may not have noticed yet that its producer left.
    const [outcome] = await atRouter.push(numbers(1, 30));
    return outcome?.status === AckStatus.Accepted;
  });
  await using third = await producerAt(place);
  void third.push(numbers(1, 40)).catch(() => {});
  await refusedSecond(third);
});
