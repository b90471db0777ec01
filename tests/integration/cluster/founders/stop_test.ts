/**
 * Goal: a cluster that stops as a whole repeats no record. Method: routers as processes. The router
 * that reads the source stops last. No leak checks: grpc-js may still dial a router that is gone.
 */
import { assertEquals } from "@std/assert";
import { serveSink } from "@conveyor/grpc/connector";
import { chainOf, on } from "../../../fixtures/routers/chains.ts";
import { Pods } from "../../../fixtures/routers/pods.ts";
import { until } from "../../../fixtures/time/until.ts";

Deno.test({
  name: "voters stay until the last router has committed its offsets",
  sanitizeOps: false,
  sanitizeResources: false,
}, async () => {
  // A lease that ends on a busy machine would repeat records too.
  await using pods = new Pods(3, ["--lease-ms", "20000"]);
  const written: string[] = [];
  await using sink = await serveSink(
    ({ payload }) => void written.push(new TextDecoder().decode(payload)),
    { address: "127.0.0.1:0", signals: false },
  );
  const flows = async (): Promise<void> => {
    const { length } = written;
    await until(() => written.length > length + 100);
  };
  pods.pod(3).start({}, ["--stop-delay-ms", "2000"]);
  await pods.start(1, 2);
  await pods.pod(3).ready();
  await pods.apply(
    1,
    chainOf("ticks", [
      { ...on("generate", { rate: 200 }), routers: [3] },
      { sink: { url: `http://${sink.address}` } },
    ]),
  );
  await flows();

  const logs = pods.all.map((pod) => pod.process.lines);
  const { process } = pods.pod(3), last = pods.pod(3).stop();
  await process.line("draining");
  const stops = [pods.pod(1).stop(), pods.pod(2).stop(), last];
  assertEquals(await Promise.all(stops), [0, 0, 0]);
  await pods.start(1, 2, 3);
  await flows();
  const numbers = written.map((text) => JSON.parse(text).n);
  const jumps = numbers.flatMap((n, at) =>
    n === (numbers[at - 1] ?? 0) + 1 ? [] : `${numbers[at - 1]} to ${n}`
  );
  assertEquals(jumps, [], logs.flat().join("\n"));
});
