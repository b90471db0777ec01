/**
 * Writes a stored dead letter as a message. With its history it is larger than its record was. If
 * it exceeds the message limit, the source's record is left out, and then the record: otherwise no
 * dead letter after it could be listed.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import type { DeadLetter } from "../../../proto/messages/dead_letters.ts";
import { codecNamed } from "../../../proto/schema.ts";
import { recordCodec } from "../../../proto/shared_codecs.ts";
import { timestampOf } from "../../base/wire_time.ts";
import type { KeptLetter } from "./letter.ts";

const message = codecNamed<DeadLetter>("conveyor.router.DeadLetter");

/** The DeadLetter in at most `bytesMax` bytes. A record that is left out keeps only its id. */
export function encodeLetter(
  letter: KeptLetter,
  bytesMax: number,
  isInUse = false,
): Uint8Array {
  const record = recordCodec.decode(letter.record);
  const plain = { ...messageOf(letter, record), ...isInUse && { isInUse } };
  const { sourceRecord: source } = letter;
  if (source) {
    const sourceRecord = recordCodec.decode(source);
    const whole = message.encode({ ...plain, sourceRecord });
    if (whole.length <= bytesMax) return whole;
  }
  const short = {
    ...plain,
    ...source && { omittedSourceBytes: BigInt(source.length) },
  };
  const withRecord = message.encode(short);
  if (withRecord.length <= bytesMax) return withRecord;
  return message.encode({
    ...short,
    record: { ...record.id && { id: record.id } },
    omittedBytes: BigInt(letter.record.length),
  });
}

/** The DeadLetter with all that a replay needs, for a file. */
export function wholeLetter(letter: KeptLetter): DeadLetter {
  return message.decode(encodeLetter(letter, Infinity));
}

function messageOf(
  letter: KeptLetter,
  record: MessageInit<Record>,
): MessageInit<DeadLetter> {
  const { id, nodeId, firstFailureMs, lastFailureMs, lineage } = letter;
  const { pipelineId, stageId, errorCode, errorMessage, attempts } = letter;
  const { sentTo = [], onlySinks = [], checksum, firstError } = letter;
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
    sentTo: [...sentTo],
    onlySinks: [...onlySinks],
    ...checksum && { checksum },
    ...firstError && { firstError },
  };
}
