import { assertEquals } from "@std/assert";
import { nextTurn } from "../../../../lib/base/pause.ts";
import { readAheadBytesMax } from "../../../../lib/core/limits.ts";
import {
  blockScaleFor,
  LocalAttempt,
} from "../../../../lib/core/pull/local_attempt.ts";
import type { LocalSource } from "../../../../lib/core/pull/local_source.ts";
import { straight } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { writesAll } from "../../../fixtures/flow/world_services.ts";
import { order } from "../../../fixtures/flow/world_source.ts";
import { until } from "../../../fixtures/time/until.ts";
import { recordBatchMessage } from "../../../fixtures/wire/record_messages.ts";

/** Sends one record. Returns the order in which the source may read on and gets its ack. */
async function eventsOf(size: number, usefulBytes: number): Promise<string[]> {
  const world = new FlowWorld(), events: string[] = [];
  world.serve("archive", (records) => ({ ...writesAll(records), afterMs: 50 }));
  world.flow.setPipeline(straight());
  const records = [order(0, { payload: new Uint8Array(size) })];
  const bytes = new Uint8Array(recordBatchMessage.encode({ records }));
  const read: LocalSource["read"] = (_request, admit) =>
    Promise.resolve({
      ended: admit({ bytes, count: 1 }).then(() => void events.push("read on")),
      settle: () => events.push("ack"),
      close: () => Promise.resolve(),
    });
  const most = 2 ** 30, { signal } = new AbortController();
  const attempt = new LocalAttempt(
    {
      sourceId: "orders",
      partition: 0,
      url: "",
      consumerId: "router",
      inFlightMax: 100,
    },
    {
      source: { read, usefulBytes, messageBytesMax: most } as LocalSource,
      bounds: {
        recordsMax: most,
        bytesMax: most,
        recordBytesMax: most,
        sourceRecordsMax: most,
        sourceBytesMax: most,
        reserveRecords: 0,
        reserveBytes: 0,
      },
      offset: () => Promise.resolve(undefined),
    },
    world.flow,
    { draining: signal, closing: signal },
  );
  const run = attempt.run();
  await nextTurn();
  await until(() => {
    world.time.pass(1_000);
    return events.length === 2;
  });
  await run;
  attempt.close();
  return events;
}

Deno.test("LocalAttempt lets a source read on after a large record only when the flow has room", async () => {
  const large = readAheadBytesMax;
  assertEquals(await eventsOf(large, large), ["ack", "read on"]);
  assertEquals(await eventsOf(large, 2 * large), ["read on", "ack"]);
  assertEquals(await eventsOf(1_000, 1_000), ["read on", "ack"]);
});

Deno.test("blockScaleFor() doubles a message only if ten of them fit both limits of the window", () => {
  const records = 40_000, bytes = 20 * 2 ** 20;
  assertEquals(blockScaleFor(records, bytes), 2);
  assertEquals(blockScaleFor(records - 1, Infinity), 1);
  assertEquals(blockScaleFor(Infinity, bytes - 1), 1);
});
