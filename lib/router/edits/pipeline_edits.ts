/** Creates and updates pipelines, and says beforehand what that or a deletion would do to data. */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import type { Pipeline } from "../../../proto/messages/state.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { HostedLifecycle } from "../../hosting/stages/hosted_lifecycle.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";
import { hostedCount } from "../../metadata/state/pipeline_outline.ts";
import type { CallContext } from "../../net/rpc/handler.ts";
import { type Edit, editOf } from "../../plan/edits/edit.ts";
import type { Plan } from "../../plan/plan.ts";
import { deletedSharingSink, sharingSink } from "../../plan/related_plans.ts";
import { Ids, shownId } from "../../plan/shown_ids.ts";
import { storedPlan } from "../../plan/stored_plan.ts";
import { audit, authorOf } from "../handlers/audit.ts";
import {
  checkedPlan,
  checkHosted,
  refuse,
} from "../handlers/pipeline_checks.ts";
import { EditReview, type ReviewParts } from "./edit_review.ts";

export interface EditRequest {
  readonly action: "create" | "update";
  /** The pipeline's id, as the caller has written it. */
  readonly pipelineId: string;
  readonly written: Plan;
  readonly restoredVersion: number;
  readonly expectedVersion?: number;
  readonly requestId: Parameters<ReplicatedState["change"]>[3];
}

/** An edit that has passed all checks. It rejects if the state refuses it. */
export type Proposal = () => Promise<
  { readonly version: bigint; readonly warnings: string[] }
>;

export class PipelineEdits {
  readonly #replicated: ReplicatedState;
  readonly #hosted: HostedLifecycle;
  readonly #parts: ReviewParts;

  constructor(
    replicated: ReplicatedState,
    hosted: HostedLifecycle,
    letters: ReviewParts["letters"],
  ) {
    this.#replicated = replicated;
    this.#hosted = hosted;
    this.#parts = { state: replicated.state, hosted, letters };
  }

  /** Rejects with InvalidArgument if the pipeline has a fault. */
  async prepare(request: EditRequest, call: CallContext): Promise<Proposal> {
    const { action, pipelineId, written, restoredVersion: version } = request;
    const state = await this.#replicated.upToDate(call.signal);
    const rollback = version > 0 ? { pipelineId, version } : undefined;
    const edit = editOf(written, state, rollback), { plan, before } = edit;
    refuse(written.config, edit.faults);
    const checked = await checkHosted(plan, state.pipelines, this.#hosted);
    const review = await this.#review(edit);
    if (before && action === "update") await this.#hosted.update(plan, before);
    return async () => {
      const version = await this.#propose(request, edit, checked, review, call);
      await review.stored(call.signal);
      const late = await this.#hosted.kept(plan);
      await review.started(late.length > 0);
      const { text } = Ids.showing(plan.config);
      const own = [...checked.warnings, ...late].map(text);
      return { version: BigInt(version), warnings: [...own, ...review.lines] };
    };
  }

  /** The lines that applying `config` would give about data. */
  async preview(config: PipelineConfig): Promise<readonly string[]> {
    const edit = editOf(checkedPlan(config), this.#replicated.state);
    const faults = edit.faults.length > 0 || !edit.before
      ? edit.faults
      : await this.#hosted.bufferFaults(edit.before, edit.plan);
    if (faults.length === 0) return (await this.#review(edit)).lines;
    return faults.map(({ field, description }) =>
      `The edit would be refused: ${field} ${description}`
    );
  }

  deletion(stored: Readonly<Pipeline>): Promise<EditReview> {
    const before = storedPlan(stored);
    const { pipelines } = this.#replicated.state;
    const others = hostedCount(before.config) > 0
      ? sharingSink(before, pipelines, stored.createdAtMs)
      : [];
    return EditReview.of({ before, present: stored, others }, this.#parts);
  }

  #review({ before, plan, earlier, present }: Edit): Promise<EditReview> {
    if (before || hostedCount(plan.config) === 0) {
      return EditReview.of({ before, plan, earlier, present }, this.#parts);
    }
    const { state } = this.#replicated;
    const deleted = deletedSharingSink(plan, state);
    const others = sharingSink(plan, state.pipelines);
    return EditReview.of({ plan, earlier, others, deleted }, this.#parts);
  }

  /** Returns the new version. */
  async #propose(
    { action, restoredVersion, expectedVersion, requestId }: EditRequest,
    { plan: { config }, present }: Edit,
    { bytes, level, homes }: Awaited<ReturnType<typeof checkHosted>>,
    { gaps }: EditReview,
    call: CallContext,
  ): Promise<number> {
    const { pipelines } = this.#replicated.state, id = shownId(config);
    // The checks take seconds, in which another call can give the id away.
    if ((pipelines.shownAs(id)?.pipelineId ?? config.id) !== config.id) {
      const message = `Cannot ${action} pipeline ${quote(id)}: its id is taken`;
      throw new ConveyorError(Code.Aborted, message);
    }
    const common = {
      pipelineId: config.id,
      config: bytes,
      enabled: config.enabled,
      leastLevel: level,
      homes,
      author: authorOf(call),
      restoredVersion,
    };
    // The stored ids of renamed stages follow from the version that was read.
    const isRenamed = pipelines.withRenames.has(config.id);
    const expected = expectedVersion || (isRenamed ? present?.version : 0);
    const { pipeline } = await this.#replicated.change(
      `${action} pipeline "${id}"`,
      action === "create"
        ? { createPipeline: common }
        : { updatePipeline: { ...common, expectedVersion: expected, gaps } },
      call.signal,
      requestId,
    );
    const { version = 0 } = pipeline ?? {};
    audit(call, restoredVersion ? "rollback" : action, {
      pipeline: id,
      version,
    });
    return version;
  }
}
