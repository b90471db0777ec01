/**
 * The methods of CheckpointService in which the flow of a sidecar has a part. Sources of the pod read their offsets
 * here, and routers send the refused records to skip.
 */
import type { CheckpointServiceMethods } from "../../proto/messages/checkpoint.ts";
import { checkpointService } from "../../proto/services.ts";
import { abortable } from "../base/abortable.ts";
import { Code, hasCode } from "../base/errors.ts";
import { beyondLimitsKey, requestIdKey } from "../base/metadata_keys.ts";
import { requiredString } from "../base/options.ts";
import type { Handlers } from "../core/net/rpc/handler.ts";
import type { Transport } from "../core/net/transport.ts";
import { progressName } from "../core/flow/admission/progress_name.ts";
import type { Flow } from "../core/flow/front/flow.ts";
import type { OffsetsPort } from "../router/handlers/checkpoint/checkpoint_handler.ts";
import type { RouterPass } from "./router_pass.ts";
import type { SidecarOffsets } from "./sidecar_offsets.ts";

const { getSourceOffset, skipRefusedRecords } = checkpointService.methods;

export interface SourceOffsetsParts {
  readonly routers: Pick<Transport, "unary">;
  readonly pass: Pick<RouterPass, "unary">;
  readonly offsets: Pick<SidecarOffsets, "skipRefused">;
  readonly flow: OffsetsPort & Pick<Flow, "skipRefused">;
}

export function sourceOffsets(
  { routers, pass, offsets, flow }: SourceOffsetsParts,
): Handlers<CheckpointServiceMethods> {
  return {
    skipRefusedRecords: (request, call) => {
      const { sourceId, partition } = request;
      requiredString("source_id", sourceId);
      // A client's call has an id. The router then calls each sidecar, without one.
      // Only a router knows whether a limited caller reaches all readers.
      if (call.metadata[requestIdKey] || call.reach) {
        return pass.unary(skipRefusedRecords, request, call);
      }
      offsets.skipRefused(sourceId, partition);
      flow.skipRefused(sourceId, partition);
      return {};
    },
    getSourceOffset: async (request, call) => {
      const { sourceId, pipelineId } = request, { signal } = call;
      requiredString("source_id", sourceId);
      const name = progressName(sourceId, pipelineId);
      await abortable(flow.commitOffsets(name), signal);
      // Each caller that may push to this sidecar may know its offsets. Cursors can have keys of rows.
      const answer = request.includeCursors
        ? await pass.unary(getSourceOffset, request, call)
        : await routers.unary(getSourceOffset, request, { signal }).then(
          ({ message }) => message,
          // The caller's token can reach more than that of the sidecar.
          (error) =>
            hasCode(error, Code.PermissionDenied) &&
              error.metadata[beyondLimitsKey]
              ? pass.unary(getSourceOffset, request, call)
              : Promise.reject(error),
        );
      for (const [partition, next] of Object.entries(answer.offsets)) {
        flow.resumesAt(name, Number(partition), next);
      }
      return answer;
    },
  };
}
