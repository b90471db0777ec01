/**
 * Writes a stored dead letter as a message. With its history it is larger than its record was. If
 * it exceeds the message limit, the record is left out: otherwise no dead letter after it could be
 * listed.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import type { DeadLetter } from "../../../proto/messages/dead_letters.ts";
import { codecNamed } from "../../../proto/schema.ts";
import { recordCodec } from "../../../proto/shared_codecs.ts";
import { timestampOf } from "../../base/wire_time.ts";
import type { KeptLetter } from "./letter.ts";

const message = codecNamed<DeadLetter>("conveyor.router.DeadLetter");

/**
 * The DeadLetter in at most `bytesMax` bytes. If the record is too large, the message has only its
 * id.
 */
export function encodeLetter(
  letter: KeptLetter,
  bytesMax: number,
): Uint8Array {
  const decoded = recordCodec.decode(letter.record);
  const whole = message.encode(messageOf(letter, decoded));
  if (whole.length <= bytesMax) return whole;
  return message.encode({
    ...messageOf(letter, { ...decoded.id && { id: decoded.id } }),
    omittedBytes: BigInt(letter.record.length),
  });
}

/** The DeadLetter with all that a replay needs, for a file. */
export function wholeLetter(letter: KeptLetter): DeadLetter {
  const { sourceRecord, sentTo = [], checksum } = letter;
  return {
    ...message.decode(encodeLetter(letter, Infinity)),
    ...sourceRecord && { sourceRecord: recordCodec.decode(sourceRecord) },
    sentTo: [...sentTo],
    ...checksum && { checksum },
  };
}

function messageOf(
  letter: KeptLetter,
  record: MessageInit<Record>,
): MessageInit<DeadLetter> {
  const { id, nodeId, firstFailureMs, lastFailureMs, lineage } = letter;
  const { pipelineId, stageId, errorCode, errorMessage, attempts } = letter;
  return {
    deadLetterId: id,
    record,
    pipelineId,
    stageId,
    errorCode,
    errorMessage,
    attempts,
    firstFailure: timestampOf(firstFailureMs),
    lastFailure: timestampOf(lastFailureMs),
    nodeId: BigInt(nodeId),
    lineage,
  };
}
