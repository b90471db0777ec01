/**
 * Goal: a sink that stores one record per idempotency_key has each record once, and each part of a split
 * record once, however often records are sent again. Method: a router in this process, a transform that
 * splits records, and a sink that fails some calls after storing them. Then the same records go through a
 * second router.
 */
import { assertEquals } from "@std/assert";
import { Code, ConveyorError, type Record } from "@conveyor/grpc";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { statuses } from "../../fixtures/services/raw_push.ts";

/** Every other record comes with its own idempotency key. */
function keyed(count: number) {
  return numbers(count).map(({ id, payload }, at) => ({
    id: at % 2 === 0
      ? id
      : { ...id, idempotencyKey: new TextEncoder().encode(`own-${at + 1}`) },
    payload,
  }));
}

/** Sends 300 records, each split in three, to a sink that stores them by key. */
async function sendAll(
  kept: Map<string, string>,
  failures: number,
): Promise<void> {
  await using setup = await RouterSetup.start();
  let left = failures;
  await setup.transform("split", (record) =>
    [1, 2, 3].map((part) => ({
      ...record,
      recordType: `${numberOf(record)}.${part}`,
    })));
  await setup.transform("same", (record) => record);
  await setup.sink(
    "store",
    {
      writeBatch: (records: readonly Record[]) => {
        for (const { id, recordType } of records) {
          const key = id!.idempotencyKey.toHex();
          assertEquals(kept.get(key) ?? recordType, recordType);
          kept.set(key, recordType);
        }
        if (left-- > 0) throw new ConveyorError(Code.Unavailable, "too late");
        return Promise.resolve();
      },
    },
    { capabilities: ["exactly_once"] },
  );
  await (await setup.admin()).createPipeline(line("split", "same", "store"));
  const source = await setup.source();
  assertEquals(statuses(await source.push(keyed(300))), { Accepted: 300 });
}

Deno.test("a sink that drops repeated idempotency keys has each part of a record once", async () => {
  const kept = new Map<string, string>();
  await sendAll(kept, 3);
  const parts = new Set(kept.values());
  assertEquals([kept.size, parts.size], [900, 900]);
  // A new router without offsets, as after their loss.
  await sendAll(kept, 0);
  assertEquals(kept.size, 900, "nothing is kept twice");
});
