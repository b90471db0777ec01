/** Finds a held record in the flow of this router or sidecar. */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import type { DeadLetter } from "../../../proto/messages/dead_letters.ts";
import { sidecarDataService } from "../../../proto/services.ts";
import { recordCodec } from "../../../proto/shared_codecs.ts";
import { systemClock } from "../../base/clock.ts";
import { timestampOf } from "../../base/wire_time.ts";
import type { Flow } from "../../core/flow/front/flow.ts";

const { response } = sidecarDataService.methods.getBlockedHere;

/** The result has stored ids. It is empty if no stage here holds the record. */
export function blockedHere(
  flow: Pick<Flow, "usedRuns">,
  recordName: string,
): DeadLetter {
  // The codec copies the bytes, which belong to the flow.
  return response.decode(response.encode(letterIn(flow, recordName)));
}

function letterIn(
  { usedRuns }: Pick<Flow, "usedRuns">,
  recordName: string,
): MessageInit<DeadLetter> {
  for (const { pipeline, stages } of usedRuns) {
    for (const { settings, held } of stages) {
      const found = held.find(({ name }) => name === recordName);
      if (found === undefined) continue;
      return {
        record: recordIn(found.read()),
        pipelineId: pipeline.id,
        stageId: settings.id,
        errorCode: found.failure.code,
        errorMessage: found.failure.message,
        attempts: found.attempts,
        firstFailure: timestampOf(systemClock.nowMs() - found.failingMs),
      };
    }
  }
  return {};
}

function recordIn(bytes: Uint8Array): MessageInit<Record> {
  try {
    return recordCodec.decode(bytes);
  } catch {
    // The stage may hold the record just because it cannot be decoded.
    return { payload: bytes };
  }
}
