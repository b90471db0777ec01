/**
 * Goal: replicas of a pulled source with one source id deliver each record once. One is active, and another
 * takes over where it stopped. Method: a router in this process, and sources made with the connector kit
 * over loopback. No leak checks: grpc-js may still be dialling a source that closes before its
 * router.
 */
import { assertEquals } from "@std/assert";
import { type Connector, serveSource } from "@conveyor/grpc/connector";
import {
  line,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

/** A replica of a source of the numbers up to `last`. Each pull from it is added to `pulls`. */
function serveReplica(
  { url }: RouterSetup,
  serviceId: string,
  last: () => number,
  pulls: string[],
): Promise<Connector> {
  return serveSource(async function* ({ sourceId, positions, signal }) {
    assertEquals(sourceId, "all-numbers");
    pulls.push(serviceId);
    for (let n = Number(positions.get(0) ?? 1n); !signal.aborted;) {
      if (n > last()) {
        await new Promise((resolve) => setTimeout(resolve, 5));
        continue;
      }
      const [record] = numbers(1, n);
      yield { ...record, id: { sourceId, sequenceNumber: BigInt(n++) } };
    }
  }, {
    address: "127.0.0.1:0",
    signals: false,
    sourceId: "all-numbers",
    register: {
      router: url,
      service: { serviceId, name: "numbers" },
      heartbeatIntervalMs: 500,
    },
  });
}

Deno.test({
  name: "replicas of a pulled source with one id deliver each record once",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    await using setup = await RouterSetup.start();
    const stored = await setup.store();
    let last = 100;
    const pulls: string[] = [];
    const replicas = new Map<string, Connector>();
    for (const id of ["numbers-a", "numbers-b"]) {
      const replica = await serveReplica(setup, id, () => last, pulls);
      replicas.set(id, setup.own(replica));
    }
    const admin = await setup.admin();
    await admin.createPipeline(line("store"));
    const checkpoints = await setup.checkpoints();
    const committed = async () =>
      (await checkpoints.resumePositions("all-numbers")).get(0);
    await until(async () => await committed() === 101n);
    const [active] = pulls;
    assertEquals(new Set(pulls).size, 1);
    await replicas.get(active!)!.close();
    last = 200;
    await until(async () => await committed() === 201n);
    assertEquals(new Set(pulls).size, 2);
    assertEquals(stored, numbers(200).map((_, at) => at + 1));
  },
});
