import { assertEquals } from "@std/assert";
import { MockKafka } from "../../../fixtures/mocks/kafka/cluster.ts";
import { copyOf, idsIn, mirrorOn, sinkOn } from "./mock_stages.ts";

Deno.test("kafka sink and mirror leave a silent leader for its successor, within one write", async () => {
  await using cluster = new MockKafka();
  const [[table], [events]] = [cluster.create("t"), cluster.create("events")];
  await using sink = await sinkOn(cluster, { topic: "events" });
  await using mirror = await mirrorOn(cluster);
  let requests = 0;
  cluster.fault = (api, broker) => {
    if (broker !== 0 || api !== "Produce") return false;
    // The successor has the messages of both requests.
    if (++requests === 2) {
      queueMicrotask(() => [table, events].forEach((log) => log.moveTo(1)));
    }
    return { ending: new Promise(() => {}) };
  };
  await Promise.all([
    sink.write(["a", "b"], 20_000),
    mirror.write(copyOf([1, 2]).copy, 20_000),
  ]);
  assertEquals([events.values, idsIn(table)], [["a", "b"], [1, 2]]);
});
