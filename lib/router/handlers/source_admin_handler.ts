/** SourceAdmin: an operator accepts the gaps of sources, and copies or verifies their mirrors. */
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  PipelineConfig,
  SourceAdminMethods,
  VerifyRequest,
  VerifyResponse,
} from "../../../proto/messages/router.ts";
import { type Service, serviceOf } from "../../../proto/service.ts";
import { requiredString } from "../../base/options.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";
import type { CallContext, Handlers } from "../../net/rpc/handler.ts";
import type { HostedLifecycle } from "../hosted/hosted_lifecycle.ts";
import { gapsByStage } from "../hosted/open_gaps.ts";
import { noPipeline } from "../hosted/replicated_gaps.ts";
import { configOf } from "./admin_handler.ts";
import { audit } from "./audit.ts";

/** SourceAdmin, for the gRPC server. */
export const sourceAdminService: Service<SourceAdminMethods> = serviceOf(
  "conveyor.router.SourceAdmin",
);

type SourceAdminHandlers = Required<Handlers<SourceAdminMethods>>;

export class SourceAdminHandler implements SourceAdminHandlers {
  readonly #replicated: ReplicatedState;
  readonly #hosted: HostedLifecycle;

  constructor(replicated: ReplicatedState, hosted: HostedLifecycle) {
    this.#replicated = replicated;
    this.#hosted = hosted;
  }

  acceptGaps: SourceAdminHandlers["acceptGaps"] = async (
    { pipelineId, stageId },
    context,
  ) => {
    const { signal } = context;
    const config = await this.#configOf(pipelineId, signal);
    const open = await this.#hosted.acceptGaps(config, stageId, signal);
    audit(context, "gaps accept", { pipeline: pipelineId });
    return { accepted: gapsByStage(open) };
  };

  recopy: SourceAdminHandlers["recopy"] = async (
    { pipelineId, tables },
    context,
  ) => {
    const { signal } = context;
    const config = await this.#configOf(pipelineId, signal);
    const copied = await this.#hosted.recopy(config, { tables }, signal);
    audit(context, "recopy", { pipeline: pipelineId, tables: copied.length });
    return { tables: copied };
  };

  async *verify(
    request: VerifyRequest,
    { signal }: CallContext,
  ): AsyncGenerator<MessageInit<VerifyResponse>> {
    const config = await this.#configOf(request.pipelineId, signal);
    yield* this.#hosted.verify(config, request, signal);
  }

  async #configOf(
    pipelineId: string,
    signal: AbortSignal,
  ): Promise<PipelineConfig> {
    requiredString("pipeline_id", pipelineId);
    const { pipelines } = await this.#replicated.upToDate(signal);
    return configOf(pipelines.get(pipelineId) ?? noPipeline(pipelineId));
  }
}
