/** Goal: a source that is gone after an edit is a problem, until a producer takes its place. Method: a real router. */
import { SourceClient } from "@conveyor/grpc";
import { serveSource } from "@conveyor/grpc/connector";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("a pulled source is missed after an edit, until a producer pushes or its stage has a new id", async () => {
  await using router = await HostedRouter.start();
  const problems = async () => (await router.ctl("problems")).stdout;
  const isMissed = async () =>
    (await problems()).includes("no working replica");
  const source = await serveSource(async function* () {}, {
    address: "127.0.0.1:0",
    signals: false,
    register: { router: router.url, service: { serviceId: "a", name: "shop" } },
  });
  const sink = on("log", {});
  await router.apply(chainOf("orders", [{ source: "shop" }, sink]));
  const quiet = (id: string) =>
    chainOf("quiet", [{ id, source: "shop" }, sink]);
  await router.apply(quiet("pulled"));
  // The request makes the router look at its sources.
  await until(async () => !await isMissed());
  // A sidecar passes the last records of a pulled source on like this.
  await using pod = await SourceClient.connectToSidecar(router.url, "shop", {
    replays: true,
  });
  await pod.push({ id: { partition: 1, sequenceNumber: 1n }, text: "pulled" });
  await source.close();
  await router.apply(
    chainOf("orders", [
      { source: "shop" },
      { ...sink, batch: { max_records: 7 } },
    ]),
  );
  await until(async () => {
    const text = await problems();
    return ["orders", "quiet", "a new id"].every((it) => text.includes(it));
  }, { pollMs: 1_000, stallMs: 120_000 });
  await router.apply(quiet("pushed"));
  await using producer = await SourceClient.connectToSidecar(
    router.url,
    "shop",
    { pipelineId: "orders" },
  );
  await producer.push([{ text: "pushed" }]);
  await until(async () => !await isMissed(), {
    pollMs: 1_000,
    stallMs: 120_000,
  });
});
