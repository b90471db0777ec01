/** The features on the way from a source to a sink. */
import { assert } from "@std/assert";
import { EventEmitter, on } from "node:events";
import { SourceClient } from "@conveyor/grpc";
import { serveSource } from "@conveyor/grpc/connector";
import { TailClient } from "../../../clients/tail_client.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { Consumer } from "../../fixtures/services/consumer.ts";
import type { Cell } from "./cell.ts";
import type { Work } from "./measure.ts";

export async function direct(cell: Cell): Promise<Work> {
  return await cell.pushed(await cell.line());
}

export async function dedupe(cell: Cell): Promise<Work> {
  const between = [{ id: "new", dedupe: { key: "json.id", within: "1h" } }];
  return await cell.pushed(await cell.line({ between }));
}

/** No record has to wait. */
export async function rate(cell: Cell): Promise<Work> {
  return await cell.pushed(await cell.line({ to: { rate: 1_000_000 } }));
}

/** Each record fails a rule on its type, and then matches one on its payload. */
export async function rules(cell: Cell): Promise<Work> {
  const routing_rules = [
    { record_type: "refund" },
    { expression: "record.json.kind == 'order'" },
  ].map((condition, at) => ({
    priority: 2 - at,
    condition,
    target_stages: ["out"],
  }));
  return await cell.pushed(await cell.line({ from: { routing_rules } }));
}

export async function hostedFunction(cell: Cell): Promise<Work> {
  const code =
    "export default (r) => ({ ...r, json: { ...r.json, kind: 'taken' } })";
  const between = [{ id: "change", function: code }];
  return await cell.pushed(await cell.line({ between }));
}

export async function tail(cell: Cell): Promise<Work> {
  const work = await direct(cell);
  const client = await TailClient.connect(cell.router.url);
  let shown = 0;
  const reading = (async () => {
    const all = client.tail({ pipelineId: cell.id, stageId: "out" });
    for await (const { records } of all) shown += records.length;
  })().catch(() => {});
  cell.defer(async () => {
    await client.close();
    await reading;
    assert(shown > 0, "the tail has shown no record");
  });
  return work;
}

export async function pulledSource(cell: Cell): Promise<Work> {
  const batches = new EventEmitter();
  const waiting = on(batches, "batch", { close: ["end"] });
  let sequenceNumber = 0n;
  const { url } = cell.use(
    await serveSource(async function* ({ sourceId }) {
      for await (const [records] of waiting) {
        for (const { payload } of records) {
          yield { id: { sourceId, sequenceNumber: ++sequenceNumber }, payload };
        }
      }
    }, { address: "127.0.0.1:0", signals: false }),
  );
  cell.defer(() => void batches.emit("end"));
  await cell.apply(await cell.line({ from: { source: { url } } }));
  return cell.steps(() => {
    batches.emit("batch", cell.orders.records(cell.batch));
    return cell.orders.arrival();
  });
}

export async function pulledSink(cell: Cell): Promise<Work> {
  const service_selector = { labels: { "conveyor/delivery": "pull" } };
  const line = await cell.line({
    to: { stage_type: "sink", service_selector },
  });
  const work = await cell.pushed({ ...line, id: "line" });
  const consumer = cell.use(await Consumer.connect(cell.router.url));
  // A failure leaves a push without its ack.
  (async () => {
    for (let batch; (batch = await consumer.next());) {
      for (const { payload } of batch.records) cell.orders.arriveAs(payload);
      await consumer.acknowledge(batch);
    }
  })().catch(() => {});
  return work;
}

export async function group(cell: Cell): Promise<Work> {
  const { id, router } = cell;
  for (const member of ["a", "b"]) {
    await cell.sink({
      register: {
        router: router.url,
        service: { serviceId: `${id}-${member}`, name: id },
        group: { groupId: id, stageId: "out" },
      },
    });
  }
  const service_selector = { group_id: id, load_balance: "partition" } as const;
  return await cell.pushed(
    await cell.line({ to: { sink: id, service_selector } }),
  );
}

/** All cells share the sidecar, so that its code is warm. They take turns at the port of its sink. */
export function sidecar(
  { url: router }: Cell["router"],
  row: AsyncDisposableStack,
): (cell: Cell) => Promise<Work> {
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  const pod = row.use(
    new ServerProcess([
      ...["--sidecar-id", "pod", "--cluster-endpoint", new URL(router).host],
      ...["--pod-ip", "127.0.0.1", "--grpc-port", "0"],
      ...["--heartbeat-interval-secs", "1"],
      ...["--local-services", `shop=source,store=sink@${address}`],
    ], { script: "lib/cli/sidecar_main.ts", deno: onLoopback }),
  );
  return async (cell) => {
    await cell.sink({ address });
    const url = await pod.url();
    await cell.apply(
      await cell.line({ from: { source: "shop" }, to: { sink: "store" } }),
    );
    await pod.untilAssigned(cell.id);
    const work = cell.pushes(await SourceClient.connectToSidecar(url, "shop"));
    return { ...work, pids: [...work.pids, pod.pid] };
  };
}
