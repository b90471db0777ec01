/** Tells a producer why its accepted records wait, at a sidecar or at a router. */
import type { PushInit } from "../../../../proto/messages/sidecar.ts";
import { quote } from "../../../base/errors.ts";
import type { Flow } from "../../../core/flow/front/flow.ts";
import { seesRecords } from "../../../core/net/access/roles.ts";
import { shownText } from "../../../core/net/access/service_words.ts";
import { sentenceFor } from "../../../core/net/access/shown_sentences.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import { textOf } from "../stage_status.ts";

export type WaitingFlow = Pick<Flow, "entriesOf" | "report" | "troubledIds">;

const opening = "records wait at stage";

/** Empty if no records wait. An empty `pipelineId` means any pipeline. */
export function waitingReason(
  flow: WaitingFlow,
  { sourceId, pipelineId }: PushInit,
  { reach, role }: Pick<CallContext, "reach" | "role"> = {},
): string {
  for (const id of flow.troubledIds) {
    if (pipelineId !== "" && pipelineId !== id) continue;
    if (flow.entriesOf(id, sourceId).length === 0) continue;
    for (const [stageId, stage] of flow.report(id)?.stages ?? []) {
      if (stage.trouble === undefined || stage.buffered === 0) continue;
      if (reach?.has(id, "storedPipeline") === false) {
        return `${opening}s of another pipeline that reads this source`;
      }
      // The error can be about the record of another producer.
      const whole = textOf(stage.trouble);
      const text = sentenceFor(
        seesRecords(role) ? whole : shownText("trouble", whole),
        stage.trouble.related,
        reach,
      );
      const place = `${quote(stageId)} of pipeline ${quote(id)}`;
      return `${opening} ${place}: ${text}`;
    }
  }
  return "";
}

/** False if the reason is that of records which were not accepted. */
export function isWaitingReason(reason: string): boolean {
  return reason.startsWith(opening);
}
