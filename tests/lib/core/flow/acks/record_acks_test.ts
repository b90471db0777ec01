import { assertEquals } from "@std/assert";
import { Outcome } from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import { writeRecordAcks } from "../../../../../lib/core/flow/acks/record_acks.ts";
import {
  Rejection,
  rejectionMessage,
} from "../../../../../lib/core/flow/acks/rejection.ts";
import { codecOf } from "../../../../../proto/codec.ts";
import type { AckRequest } from "../../../../../proto/messages/source.ts";
import { schema } from "../../../../../proto/schema.ts";
import { WireWriter } from "../../../../../proto/wire_writer.ts";
import { viewOf } from "../../../../fixtures/flow/record_buffers.ts";

const type = schema.lookupType("conveyor.source.AckRequest");

Deno.test("writeRecordAcks() writes the same bytes as the codec, for ids of every size", () => {
  const ids = [0, 1, 103, 104, 105, 200, 8].flatMap((length) =>
    [0, 127, 128, 2 ** 31, 2 ** 32 - 1].flatMap((partition) =>
      Array.from({ length: 65 }, (_, bits) => ({
        sourceId: "s".repeat(length),
        partition,
        sequenceNumber: 2n ** BigInt(bits) - 1n,
      }))
    )
  );
  const reasons = Uint8Array.from(
    ids,
    (_, n) => n % 2_000 === 1 ? Rejection.NoRoom : Rejection.None,
  );
  const outcomes = reasons.map((reason) =>
    reason ? Outcome.Rejected : Outcome.Accepted
  );
  const writer = new WireWriter();
  writeRecordAcks(writer, type.field("recordAcks")!.id << 3 | 2, {
    ids: viewOf(ids.map((id) => ({ id }))).ids,
    fresh: Uint32Array.from(ids.keys()),
    freshCount: ids.length,
    outcomes,
    reasons,
  });
  const recordAcks = ids.map((recordId, n) => ({
    recordId,
    status: outcomes[n]!,
    errorMessage: rejectionMessage(reasons[n]!),
  }));
  assertEquals(
    writer.finish().toHex(),
    codecOf<AckRequest>(type).encode({ recordAcks }).toHex(),
  );
});
