/** Writes the PushResponse messages of a push stream. */
import type {
  BackpressureLevel,
  PushResponse,
} from "../../../../proto/messages/source.ts";
import { codecNamed } from "../../../../proto/schema.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import type { InboundBatch } from "../../../core/flow/acks/inbound_batch.ts";
import { writeRecordAcks } from "../../../core/flow/acks/record_acks.ts";
import { pauseHintMs } from "../../limits.ts";

const codec = codecNamed<PushResponse>("conveyor.source.PushResponse");

/** Writes the acks of records in `intake` whose result has become known. */
export function ackMessage(intake: InboundBatch): Uint8Array {
  const { batchId } = intake;
  const writer = WireWriter.borrow();
  writer.uint32(0x0a).fork();
  if (batchId !== "") writer.uint32(0x0a).string(batchId);
  writeRecordAcks(writer, 0x12, intake);
  return writer.ldelim().release();
}

/** Writes a grant of credit. */
export function grantMessage(
  records: number,
  untilMs: number,
  bufferBytes?: number,
): Uint8Array {
  return codec.encode({
    credits: {
      credits: BigInt(records),
      expiresAtMs: BigInt(Math.ceil(untilMs)),
      bufferBytes: bufferBytes === undefined ? undefined : BigInt(bufferBytes),
    },
  });
}

/** Writes how full the source's share is, and whether the source must pause. */
export function pressureMessage(
  level: BackpressureLevel,
  pause: boolean,
  pauseMs = pauseHintMs,
): Uint8Array {
  const resumeAfterMs = pause ? BigInt(pauseMs) : 0n;
  return codec.encode({ backpressure: { level, pause, resumeAfterMs } });
}
