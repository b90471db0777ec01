/** The hash of a record chooses its replica, so routers of two versions must agree on it. */
import { assertEquals } from "@std/assert";
import { pathToFileURL } from "node:url";
import { RecordBuffer } from "../../lib/core/flow/record_buffer.ts";
import { RecordView } from "../../proto/record_view.ts";
import { WireWriter } from "../../proto/wire_writer.ts";
import { Releases } from "../fixtures/flow/record_buffers.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { seededRandom } from "../fixtures/seeded_random.ts";
import { testSeeds } from "../fixtures/test_seed.ts";
import { recordMessage } from "../fixtures/wire/record_messages.ts";

const missing = await releaseMissing(lastRelease);
const current = { RecordBuffer, RecordView };

/** Keys are missing, empty, long or repeated, and stand before or behind the payload. */
function drawnBatch(seed: number): Uint8Array {
  const random = seededRandom(seed), batch = new WireWriter();
  const below = (n: number) => Math.floor(random() * n);
  for (let sequenceNumber = 1; sequenceNumber <= 200; sequenceNumber++) {
    const sourceId = ["orders", "größe"][below(2)];
    const id = { sourceId, partition: below(2 ** below(33)), sequenceNumber };
    batch.uint32(0x12).fork().raw(recordMessage.encode({ id }));
    for (let fields = below(5); fields > 0; fields--) {
      const length = below(2 ** below(10));
      const value = Uint8Array.from({ length }, () => below(256));
      batch.uint32(below(2) ? 0x1a : 0x22).bytes(value);
    }
    batch.ldelim();
  }
  return batch.finish();
}

function hashesOf(version: typeof current, batch: Uint8Array): number[][] {
  const view = new version.RecordView().reset(batch).addBatch();
  const slots = new Uint32Array(view.count);
  const buffer = new version.RecordBuffer(new Releases(), view, slots, 0);
  return Array.from(
    slots,
    (_, i) => [buffer.partition(i), buffer.orderHash(i)],
  );
}

testOrSkip(
  missing,
  "records have the partitions and the hashes that the last release gives them",
  async () => {
    const folder = pathToFileURL(await packageOf(lastRelease));
    const released: typeof current = {
      ...await import(`${folder}lib/core/flow/record_buffer.ts`),
      ...await import(`${folder}proto/record_view.ts`),
    };
    for (const seed of testSeeds(20)) {
      const batch = drawnBatch(seed);
      assertEquals(
        hashesOf(current, batch),
        hashesOf(released, batch),
        `SEED=${seed}`,
      );
    }
  },
);
