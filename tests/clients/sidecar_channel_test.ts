/**
 * Goal: a source in a pod returns to its sidecar, because no other router knows the services of the pod.
 * Method: servers that identify themselves as sidecar or router. No leak checks: the reconnect timer of
 * grpc-js outlives its channel.
 */
import { assertEquals } from "@std/assert";
import { SourceClient } from "../../clients/source_client.ts";
import { Health } from "../../lib/core/net/rpc/health.ts";
import { RpcServer } from "../../lib/core/net/rpc/server.ts";
import {
  AckStatus,
  type SidecarDataPlaneMethods,
} from "../../proto/messages/sidecar.ts";
import { type Service, serviceOf } from "../../proto/service.ts";
import { TcpProxy } from "../fixtures/net/tcp_proxy.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import { until } from "../fixtures/time/until.ts";

const dataPlane: Service<SidecarDataPlaneMethods> = serviceOf(
  "conveyor.sidecar.SidecarDataPlane",
);
const unchecked = { sanitizeOps: false, sanitizeResources: false };

interface Taker extends AsyncDisposable {
  readonly url: string;
  /** Sequence numbers of the records that it got. */
  readonly taken: number[];
}

/** Settles all pushed records, or keeps them if `settles` is false. */
async function taker(
  kind: "sidecar" | "router",
  address = "127.0.0.1:0",
  settles = true,
): Promise<Taker> {
  const taken: number[] = [];
  const server = new RpcServer({}, () => {});
  server.add(dataPlane, {
    async *pushRecords(requests) {
      yield { credits: { granted: 100n } };
      for await (const { batch } of requests) {
        if (!batch) continue;
        const ids = batch.records.map(({ id }) => id!);
        taken.push(...ids.map(({ sequenceNumber }) => Number(sequenceNumber)));
        if (!settles) continue;
        const recordAcks = ids.map((recordId) => ({
          recordId,
          status: AckStatus.Success,
        }));
        yield { ack: { batchId: batch.batchId, recordAcks } };
      }
    },
  });
  new Health(kind === "router" ? ["conveyor.source.SourceRouter"] : [])
    .addTo(server);
  const url = `http://${await server.listen(address)}`;
  return { url, taken, [Symbol.asyncDispose]: () => server.close(0) };
}

const record = (sequence: number) => [{
  id: { sequenceNumber: BigInt(sequence) },
}];

Deno.test(
  "a source returns from a router to its sidecar, with its unsettled records",
  unchecked,
  async () => {
    const address = `127.0.0.1:${freePort()}`;
    const first = await taker("sidecar", address);
    // This router knows no service of the pod, so records stay there.
    await using router = await taker("router", undefined, false);
    await using source = await SourceClient.connectToSidecar(
      [first.url, router.url],
      "orders",
    );
    await source.push(record(1));
    assertEquals(first.taken, [1]);
    await first[Symbol.asyncDispose]();
    const pushed = source.push(record(2));
    await until(() => router.taken.length > 0);
    await using second = await taker("sidecar", address);
    await pushed;
    assertEquals(second.taken, [2]);
  },
);

Deno.test(
  "a source stays at a router while no sidecar answers",
  unchecked,
  async () => {
    await using router = await taker("router");
    await using source = await SourceClient.connectToSidecar(
      ["http://127.0.0.1:1", router.url],
      "orders",
    );
    await source.push(record(1));
    await source.push(record(2));
    assertEquals(router.taken, [1, 2]);
  },
);

Deno.test(
  "a source moves from a frozen sidecar to another one within 10 s",
  unchecked,
  async () => {
    await using frozen = await taker("sidecar");
    await using other = await taker("sidecar");
    await using proxy = new TcpProxy(Number(new URL(frozen.url).port));
    await using source = await SourceClient.connectToSidecar(
      [proxy.url, other.url],
      "orders",
    );
    await source.push(record(1));
    proxy.hold();
    const startMs = performance.now();
    await source.push(record(2));
    assertEquals(performance.now() - startMs < 10_000, true);
    assertEquals([frozen.taken, other.taken], [[1], [2]]);
  },
);
