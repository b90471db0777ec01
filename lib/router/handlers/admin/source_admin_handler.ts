/** SourceAdmin: an operator starts the runs of sources, accepts their gaps, and copies, verifies or cuts over their mirrors. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  CutoverRequest,
  CutoverResponse,
  SourceAdminMethods,
  VerifyRequest,
  VerifyResponse,
} from "../../../../proto/messages/router.ts";
import { invalidArgument } from "../../../base/errors.ts";
import { requiredString } from "../../../base/options.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { neverIdle } from "../../../core/net/rpc/never_idle.ts";
import type { CallContext, Handlers } from "../../../core/net/rpc/handler.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import type { HostedLifecycle } from "../../hosting/stages/hosted_lifecycle.ts";
import { gapsByStage, openGaps } from "../../hosting/stages/open_gaps.ts";
import { noPipeline } from "../../hosting/stages/replicated_gaps.ts";
import { audit, authorOf } from "../audit.ts";
import { Ids, storedIds } from "../../../pipelines/plan/shown_ids.ts";
import { shownAnswer, shownStream, storedPlace } from "../shown_calls.ts";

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
    const plan = await this.#planOf(pipelineId, signal);
    const storedId = Ids.storing(plan.config).stage(stageId);
    const open = await this.#hosted.acceptGaps(plan, storedId, signal);
    audit(context, "gaps accept", { pipeline: pipelineId });
    const ids = Ids.showing(plan.config);
    return { accepted: shownAnswer(ids, ids.keys(gapsByStage(open))) };
  };

  recopy: SourceAdminHandlers["recopy"] = async (
    { pipelineId, tables },
    context,
  ) => {
    const { signal } = context;
    const plan = await this.#planOf(pipelineId, signal);
    const copied = await this.#hosted.recopy(plan, { tables }, signal);
    audit(context, "recopy", { pipeline: pipelineId, tables: copied.length });
    return { tables: copied };
  };

  trigger: SourceAdminHandlers["trigger"] = async (
    { pipelineId, stageId },
    context,
  ) => {
    const plan = await this.#planOf(pipelineId, context.signal);
    const stageIds = await this.#hosted.trigger(plan, stageId);
    audit(context, "trigger", { pipeline: pipelineId });
    return { stageIds };
  };

  async *verify(
    request: VerifyRequest,
    context: CallContext,
  ): AsyncGenerator<MessageInit<VerifyResponse>> {
    const { pipelineId, repair } = request;
    const { signal } = context;
    const plan = await this.#planOf(pipelineId, signal);
    if (repair) audit(context, "verify --repair", { pipeline: pipelineId });
    const stored = storedPlace(this.#replicated.state, request);
    yield* shownStream(
      plan,
      neverIdle(this.#hosted.verify(plan, stored, signal)),
    );
  }

  async *cutover(
    given: CutoverRequest,
    context: CallContext,
  ): AsyncGenerator<MessageInit<CutoverResponse>> {
    const { pipelineId: id, check, verify } = given, { signal } = context;
    if (!["", "during", "before"].includes(verify)) {
      throw invalidArgument("verify", 'must be "during" or "before"', verify);
    }
    const plan = await this.#planOf(id, signal);
    const request = storedPlace(this.#replicated.state, given);
    const { pipelineId } = request;
    if (!check) audit(context, "cutover", { pipeline: id });
    const setEnabled = async (enabled: boolean): Promise<void> => {
      const author = authorOf(context);
      await this.#replicated.change(
        `cut over pipeline "${pipelineId}"`,
        {
          setPipelineEnabled: {
            pipelineId,
            enabled,
            author,
            isCutOver: !enabled,
          },
        },
        signal,
      );
    };
    const { state } = this.#replicated;
    const { createdAtMs, version } = state.pipelines.get(pipelineId) ??
      noPipeline(pipelineId);
    const waiting = openGaps(state, pipelineId).find(({ gaps }) => gaps.waits);
    const known = {
      pipeline: `${createdAtMs}/${version}`,
      gap: waiting?.gaps.summary,
      setEnabled,
    };
    yield* shownStream(
      plan,
      neverIdle(this.#hosted.cutover(plan, request, known, signal)),
    );
  }

  async #planOf(pipelineId: string, signal: AbortSignal): Promise<Plan> {
    requiredString("pipeline_id", pipelineId);
    const { pipelines } = await this.#replicated.upToDate(signal);
    const stored = pipelines.get(storedIds(pipelines, pipelineId).pipelineId);
    return storedPlan(stored ?? noPipeline(pipelineId));
  }
}
