/**
 * Replays dead letters for a router, if the services of their stages are in pods. If a replay fails
 * again, the dead letter returns with the answer. The router still has the original.
 */
import type { MessageInit } from "../../proto/codec.ts";
import type { Record } from "../../proto/messages/common.ts";
import type { DeadLetter } from "../../proto/messages/dead_letters.ts";
import {
  AckStatus,
  type ReceiveRecordsResponse,
  type ReplayedLetter,
} from "../../proto/messages/sidecar.ts";
import { RecordView } from "../../proto/record_view.ts";
import { recordCodec } from "../../proto/shared_codecs.ts";
import { Code, ConveyorError, invalidArgument } from "../base/errors.ts";
import { msOf } from "../base/wire_time.ts";
import type { Handover } from "../records/flow/admission/receiver.ts";
import type { ReplayOutcome } from "../records/flow/admission/replayer.ts";
import type { Flow } from "../records/flow/front/flow.ts";
import type { ClusterLetters } from "./cluster_letters.ts";

/**
 * Replays one dead letter. Resolves when its record is settled, or with the reason if it was
 * refused.
 */
export async function replayHanded(
  flow: Pick<Flow, "replay">,
  letters: Pick<ClusterLetters, "collect">,
  handover: Handover,
  { attempts, firstFailure, unrouted }: ReplayedLetter,
): Promise<MessageInit<ReceiveRecordsResponse>> {
  const { pipelineId, stageId, lineages } = handover;
  const record = onlyRecord(handover);
  try {
    const { outcome, left } = await letters.collect((letterId) =>
      flow.replay({
        letterId,
        record,
        lineage: lineages?.[0] ?? 0,
        pipelineId,
        stageId,
        isUnrouted: unrouted,
        attempts,
        firstFailureMs: msOf(firstFailure) ?? 0,
      })
    );
    return answerOf(recordCodec.decode(record), outcome, left);
  } catch (error) {
    if (
      !(error instanceof ConveyorError) || error.code === Code.InvalidArgument
    ) throw error;
    return { success: false, error: error.message };
  }
}

function answerOf(
  { id: recordId }: Record,
  outcome: ReplayOutcome,
  left: readonly MessageInit<DeadLetter>[],
): MessageInit<ReceiveRecordsResponse> {
  const ack = { ...recordId && { recordId } };
  return outcome.kind === "given_up"
    ? {
      recordAcks: [{
        ...ack,
        status: AckStatus.Retry,
        error: "its pipeline was deleted or updated meanwhile",
      }],
    }
    : {
      success: true,
      recordAcks: [{ ...ack, status: AckStatus.Success }],
      deadLetters: [
        ...left,
        ...outcome.kind === "failed" ? outcome.handedBack ?? [] : [],
      ],
    };
}

/** A copy, as the flow owns the records that it replays. */
function onlyRecord({ bytes, start, end }: Handover): Uint8Array {
  const view = new RecordView().reset(bytes);
  view.addBatch(start, end);
  if (view.count !== 1) {
    throw invalidArgument("batch", "must have one record", view.count);
  }
  return bytes.slice(view.starts[0], view.ends[0]);
}
