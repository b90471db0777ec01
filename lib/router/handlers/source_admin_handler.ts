/** SourceAdmin: an operator accepts the gaps of sources, and copies or verifies their mirrors. */
import type { MessageInit } from "../../../proto/codec.ts";
import type {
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
    { signal },
  ) => {
    requiredString("pipeline_id", pipelineId);
    const open = await this.#hosted.gaps.accept(pipelineId, stageId, signal);
    return { accepted: gapsByStage(open) };
  };

  recopy: SourceAdminHandlers["recopy"] = async (
    { pipelineId, tables },
    { signal },
  ) => {
    requiredString("pipeline_id", pipelineId);
    const { pipelines } = await this.#replicated.upToDate(signal);
    const config = configOf(
      pipelines.get(pipelineId) ?? noPipeline(pipelineId),
    );
    return { tables: await this.#hosted.recopy(config, { tables }, signal) };
  };

  async *verify(
    request: VerifyRequest,
    { signal }: CallContext,
  ): AsyncGenerator<MessageInit<VerifyResponse>> {
    const { pipelineId } = request;
    requiredString("pipeline_id", pipelineId);
    const { pipelines } = await this.#replicated.upToDate(signal);
    const pipeline = pipelines.get(pipelineId) ?? noPipeline(pipelineId);
    yield* this.#hosted.verify(configOf(pipeline), request, signal);
  }
}
