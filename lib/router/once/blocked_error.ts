/** The error of a run that a record has stopped. The user of a run may see its records, so it shows the content. */
import { recordCodec } from "../../../proto/shared_codecs.ts";
import { Code, type ConveyorError } from "../../base/errors.ts";
import { errorWith } from "../../base/problem.ts";
import {
  type BlockedStage,
  blockedText,
} from "../../core/flow/front/blocked_wait.ts";

/** `once` shows this much of the payload of a blocked record. */
const shownPayloadBytes = 300;

export function blockedError(blocked: BlockedStage): ConveyorError {
  const { stageId: stage, record } = blocked;
  return errorWith(Code.FailedPrecondition, {
    kind: "record_blocked",
    stage,
    text: `Stopped, because ${blockedText(blocked)}${
      contentLine(record.read())
    }`,
  });
}

function contentLine(bytes: Uint8Array): string {
  try {
    const { payload, metadata: { file, line } } = recordCodec.decode(bytes);
    const start = new TextDecoder()
      .decode(payload.subarray(0, shownPayloadBytes)).replace(/\p{Cc}+/gu, " ");
    const place = file && line ? ` (${file}, line ${line})` : "";
    const rest = payload.length > shownPayloadBytes ? "…" : "";
    return `\nThe record${place}: ${start}${rest}`;
  } catch {
    // The stage may fail just because the record cannot be decoded.
    return "";
  }
}
