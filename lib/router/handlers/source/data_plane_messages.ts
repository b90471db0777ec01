/**
 * Reads and writes those SidecarDataPlane messages that every batch needs, without the general
 * codec.
 */
import { AckStatus } from "../../../../proto/messages/sidecar.ts";
import type { BackpressureLevel } from "../../../../proto/messages/source.ts";
import { sidecarDataService } from "../../../../proto/services.ts";
import { WireReader } from "../../../../proto/wire.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import {
  type InboundBatch,
  Outcome,
} from "../../../core/flow/acks/inbound_batch.ts";
import { writeRecordAcks } from "../../../core/flow/acks/record_acks.ts";
import { isLasting, Rejection } from "../../../core/flow/acks/rejection.ts";
import type { Handover } from "../../../core/flow/admission/receiver.ts";
import { firstPositions } from "../../../core/flow/calls/lane_batch.ts";
import { pauseHintMs } from "../../limits.ts";
import { unreadable } from "./batch_in.ts";

const codec = sidecarDataService.methods.pushRecords.response;

/**
 * Writes the acks of records in `intake` whose result has become known. `noPipeline` is the reason
 * for the source if no pipeline takes them.
 */
export function pushAckMessage(
  intake: InboundBatch,
  noPipeline?: string,
): Uint8Array {
  const { batchId, fresh, freshCount, outcomes } = intake;
  const writer = WireWriter.borrow();
  writer.uint32(0x0a).fork();
  if (batchId !== "") writer.uint32(0x0a).string(batchId);
  if (allSucceeded(outcomes, fresh, freshCount)) writer.uint32(0x10).bool(true);
  const told = noPipeline === undefined
    ? undefined
    : { reason: Rejection.NoPipeline, text: noPipeline };
  writeRecordAcks(writer, 0x1a, intake, statusOf, told);
  return writer.ldelim().release();
}

/** Writes a grant. Credit of a sidecar does not expire. */
export function pushCreditsMessage(
  records: number,
  bufferBytes: number,
): Uint8Array {
  return codec.encode({
    credits: { granted: BigInt(records), bufferBytes: BigInt(bufferBytes) },
  });
}

/** Writes how full the source's share is, and whether the source must pause. */
export function pushPressureMessage(
  level: BackpressureLevel,
  pause: boolean,
  pauseMs?: number,
): Uint8Array {
  return codec.encode({
    backpressure: {
      pause,
      waitMs: pause ? pauseMs ?? pauseHintMs : 0,
      reason: pauseMs === undefined
        ? `the sidecar's room for this source is at pressure level ${level}`
        : "records were refused: send them again after the pause",
    },
  });
}

/** Writes why records of the source wait; empty if they continue. */
export function pushTroubleMessage(reason: string): Uint8Array {
  return codec.encode({ trouble: { reason } });
}

/** Writes the answer to records from another process, once each has a result. */
export function receivedMessage(intake: InboundBatch): Uint8Array {
  const { count, ids, outcomes, reasons } = intake;
  const all = firstPositions(count);
  const writer = WireWriter.borrow();
  if (allSucceeded(outcomes, all, count)) writer.uint32(0x08).bool(true);
  writeRecordAcks(
    writer,
    0x1a,
    { ids, outcomes, reasons, fresh: all, freshCount: count },
    statusOf,
  );
  return writer.release();
}

/** Reads the records and the target stage of a serialized ReceiveRecordsRequest. */
export function handoverIn(bytes: Uint8Array): Handover {
  try {
    const reader = new WireReader(bytes);
    let pipelineId = "";
    let stageId = "";
    let [start, end] = [0, 0];
    const lineages: number[] = [];
    const checksums: number[] = [];
    const traceparents = new Map<number, string>();
    while (reader.pos < reader.end) {
      const tag = reader.tag();
      if (tag === 0x0a) pipelineId = reader.string();
      else if (tag === 0x12) stageId = reader.string();
      else if (tag === 0x22) {
        end = reader.delimited();
        start = reader.pos;
        reader.pos = end;
      } else if (tag === lineagesTag) {
        const last = reader.delimited();
        while (reader.pos < last) lineages.push(reader.double());
      } else if (tag === checksumsTag) {
        const last = reader.delimited();
        while (reader.pos < last) checksums.push(reader.uint32());
      } else if (tag === traceparentsTag) {
        traceparents.set(...entryIn(reader.bytes()));
      } else reader.skip(tag & 7, tag >>> 3);
    }
    return {
      pipelineId,
      stageId,
      bytes,
      start,
      end,
      lineages: lineages.length === 0 ? undefined : Float64Array.from(lineages),
      ...checksums.length > 0 && { checksums: Uint32Array.from(checksums) },
      ...traceparents.size > 0 && { traceparents },
    };
  } catch (error) {
    throw unreadable(error);
  }
}

/** Field 20, packed. */
const lineagesTag = 20 << 3 | 2;
const traceparentsTag = 22 << 3 | 2;
const checksumsTag = 23 << 3 | 2;

/** Reads an entry of a map from numbers to texts. */
function entryIn(bytes: Uint8Array): [number, string] {
  const reader = new WireReader(bytes);
  const entry: [number, string] = [0, ""];
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag === 0x08) entry[0] = reader.uint32();
    else if (tag === 0x12) entry[1] = reader.string();
    else reader.skip(tag & 7, tag >>> 3);
  }
  return entry;
}

/** A rejected record is not lost: it can be sent again, unless it can never be accepted. */
function statusOf(outcome: Outcome, reason: Rejection): AckStatus {
  if (outcome !== Outcome.Rejected) return AckStatus.Success;
  return isLasting(reason) ? AckStatus.Failed : AckStatus.Retry;
}

function allSucceeded(
  outcomes: Uint8Array,
  places: Uint32Array,
  count: number,
): boolean {
  for (let n = 0; n < count; n++) {
    if (outcomes[places[n]!] === Outcome.Rejected) return false;
  }
  return true;
}
