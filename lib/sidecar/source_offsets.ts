/**
 * The part of CheckpointService that a sidecar serves. Sources of the pod read their offsets here,
 * as they know no other address. Routers send the refused records to skip. All other methods are
 * served by routers only.
 */
import type { CheckpointClient } from "../../clients/checkpoint_client.ts";
import type { CheckpointServiceMethods } from "../../proto/messages/checkpoint.ts";
import { abortable } from "../base/abortable.ts";
import { progressName } from "../records/flow/admission/progress_name.ts";
import type { OffsetsPort } from "../router/handlers/checkpoint_handler.ts";
import type { Flow } from "../records/flow/front/flow.ts";
import { offeredPartitionsMax } from "../records/limits.ts";
import { requiredString } from "../base/options.ts";
import type { Handlers } from "../net/rpc/handler.ts";
import type { SidecarOffsets } from "./sidecar_offsets.ts";

export function sourceOffsets(
  checkpoints: Pick<CheckpointClient, "resumePositions">,
  offsets: Pick<SidecarOffsets, "skipRefused">,
  flow: OffsetsPort & Pick<Flow, "skipRefused">,
): Handlers<CheckpointServiceMethods> {
  return {
    skipRefusedRecords: ({ sourceId, partition }) => {
      requiredString("source_id", sourceId);
      offsets.skipRefused(sourceId, partition);
      flow.skipRefused(sourceId, partition);
      return {};
    },
    getSourceOffset: async (
      { sourceId, partition, pipelineId, untracked },
      { signal, peer },
    ) => {
      requiredString("source_id", sourceId);
      const name = progressName(sourceId, pipelineId);
      await abortable(flow.commitOffsets(name), signal);
      const positions = await checkpoints.resumePositions(name, { signal });
      const wanted = [...positions].filter(([each]) =>
        partition === undefined || each === partition
      );
      for (const [each, next] of wanted) flow.resumesAt(name, each, next);
      if (!untracked) {
        const offered = new Map(wanted.slice(0, offeredPartitionsMax));
        flow.turns?.offers.add(name, peer, offered);
      }
      return { offsets: Object.fromEntries(wanted) };
    },
  };
}
