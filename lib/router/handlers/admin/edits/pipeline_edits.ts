/** Creates and updates pipelines, and says beforehand what that or a deletion would do to data. */
import type { PipelineConfig } from "../../../../../proto/messages/router.ts";
import type { Pipeline } from "../../../../../proto/messages/state.ts";
import {
  Code,
  ConveyorError,
  type FieldViolation,
  quote,
} from "../../../../base/errors.ts";
import { confirmedKey } from "../../../../core/net/confirmed.ts";
import type { HostedLifecycle } from "../../../hosting/stages/hosted_lifecycle.ts";
import {
  flagsText,
  type WantedGrants,
} from "../../../hosting/stages/wanted_grants.ts";
import type { ReplicatedState } from "../../../../core/cluster/consensus/replicated_state.ts";
import { hostedCount } from "../../../../core/cluster/state/pipeline_outline.ts";
import type { PipelinesView } from "../../../../core/cluster/state/pipelines.ts";
import type { CallContext } from "../../../../core/net/rpc/handler.ts";
import {
  drainFaults,
  drainLoss,
} from "../../../../pipelines/plan/checks/buffer_checks.ts";
import { type Edit, editOf } from "../../../../pipelines/plan/edits/edit.ts";
import type { Plan } from "../../../../pipelines/plan/plan.ts";
import { sharingSink } from "../../../../pipelines/plan/related_plans.ts";
import { Ids, shownId } from "../../../../pipelines/plan/shown_ids.ts";
import { storedPlan } from "../../../../pipelines/plan/stored_plan.ts";
import { audit, authorOf } from "../../audit.ts";
import { waitWarnings } from "../../../problems/waiting_sources.ts";
import { checkedPlan, checkHosted, refuse } from "../pipeline_checks.ts";
import { EditReview, type ReviewParts } from "./edit_review.ts";
import type { Step } from "./joint_entry.ts";
import { SharedReaders } from "./shared_readers.ts";

export interface EditRequest {
  readonly action: "create" | "update";
  /** The pipeline's id, as the caller has written it. */
  readonly pipelineId: string;
  readonly written: Plan;
  readonly restoredVersion: number;
  readonly expectedVersion?: number;
  readonly requestId?: Uint8Array;
  /** The pipelines that the caller stops next, by the ids that it knows. */
  readonly replaces?: readonly string[] | undefined;
}

/** An edit that has passed all checks, and is not stored yet. */
export interface CheckedEdit {
  /** The stored id of its pipeline. */
  readonly pipelineId: string;
  readonly step: Step;
  /** Does the work that follows the stored step. Resolves with all warnings. */
  stored(version: number): Promise<string[]>;
}

/** Stores a checked edit. It rejects if the state refuses it. */
export type Proposal = () => Promise<
  { readonly version: bigint; readonly warnings: string[] }
>;

export class PipelineEdits {
  readonly readers: SharedReaders;
  readonly #replicated: ReplicatedState;
  readonly #hosted: HostedLifecycle;
  readonly #parts: ReviewParts;
  readonly #holdingStages: (pipelineId: string) => readonly string[];

  constructor(
    replicated: ReplicatedState,
    hosted: HostedLifecycle,
    letters: ReviewParts["letters"],
    holdingStages: (pipelineId: string) => readonly string[],
  ) {
    this.#holdingStages = holdingStages;
    this.readers = new SharedReaders(replicated);
    this.#replicated = replicated;
    this.#hosted = hosted;
    this.#parts = { state: replicated.state, hosted, letters };
  }

  /** Rejects with InvalidArgument if the pipeline has a fault. */
  async prepare(request: EditRequest, call: CallContext): Promise<Proposal> {
    const state = await this.#replicated.upToDate(call.signal);
    const edit = await this.check(request, state.pipelines, call);
    const { id } = request.written.config;
    return async () => {
      requireOwnId(request.action, id, edit.pipelineId, state.pipelines);
      const change = { steps: [edit.step] };
      this.readers.require(change);
      const { pipeline } = await this.#replicated.change(
        `${request.action} pipeline "${id}"`,
        edit.step,
        call.signal,
        request.requestId,
      );
      const { version = 0 } = pipeline ?? {};
      await this.readers.stored(change, call.signal);
      const warnings = await edit.stored(version);
      return { version: BigInt(version), warnings };
    };
  }

  /** Checks an edit beside these `pipelines`. Rejects with InvalidArgument if the pipeline has a fault. */
  async check(
    request: EditRequest,
    pipelines: PipelinesView,
    call: CallContext,
  ): Promise<CheckedEdit> {
    const { action, pipelineId, written, restoredVersion: version } = request;
    const { history, checkpoints } = this.#replicated.state;
    const rollback = version > 0 ? { pipelineId, version } : undefined;
    const edit = editOf(written, { pipelines, history, checkpoints }, rollback);
    const { plan, before, present } = edit;
    refuse(written.config, edit.faults);
    const checked = await checkHosted(
      plan,
      pipelines,
      this.#hosted,
      request.replaces,
    );
    const review = await this.#review(edit, pipelines);
    refuse(written.config, review.faults);
    const kept = before && await this.#hosted.drainedRecords(before, plan);
    if (kept && !call.metadata[confirmedKey]) {
      refuse(written.config, drainFaults(plan, kept));
    }
    if (before && action === "update") await this.#hosted.update(plan, before);
    const { config } = plan;
    const waits = before && config.enabled
      ? waitWarnings(before, plan, this.#holdingStages(config.id))
      : [];
    const common = {
      pipelineId: config.id,
      config: checked.bytes,
      enabled: config.enabled,
      leastLevel: checked.level,
      homes: checked.homes,
      author: authorOf(call),
      restoredVersion: version,
    };
    // The stored ids of renamed stages follow from the version that was read.
    const expectedVersion = request.expectedVersion ||
      (pipelines.withRenames.has(config.id) ? present?.version : 0);
    return {
      pipelineId: config.id,
      step: action === "create"
        ? { createPipeline: common }
        : { updatePipeline: { ...common, expectedVersion, gaps: review.gaps } },
      stored: async (version) => {
        const fields = { pipeline: shownId(config), version };
        audit(call, rollback ? "rollback" : action, fields);
        await review.stored(call.signal);
        const late = [
          ...before ? await this.#hosted.removeBuffer(plan, before) : [],
          ...await this.#hosted.kept(plan),
        ];
        const { text } = Ids.showing(config);
        return [
          ...[...checked.warnings, ...late].map(text),
          ...review.lines,
          ...kept ? [drainLine(kept)] : [],
          ...waits,
        ];
      },
    };
  }

  /** The lines that applying `config` would give about data. */
  async preview(config: PipelineConfig): Promise<readonly string[]> {
    const edit = editOf(checkedPlan(config), this.#replicated.state);
    const faults = edit.faults.length > 0 || !edit.before
      ? edit.faults
      : await this.#hosted.bufferFaults(
        edit.before,
        edit.plan,
        unquotedFailure,
      );
    if (faults.length > 0) return faults.map(refusalLine);
    const review = await this.#review(edit);
    if (review.faults.length > 0) return review.faults.map(refusalLine);
    const kept = edit.before &&
      await this.#hosted.drainedRecords(
        edit.before,
        edit.plan,
        unquotedFailure,
      );
    return [...review.lines, ...kept ? [drainLine(kept)] : []];
  }

  /** The flags with which this router has `wanted` too. Empty if it lacks nothing, and undefined if it grants all, as on loopback. */
  grantFlags(wanted: WantedGrants): string | undefined {
    const { grants } = this.#hosted;
    return grants.grantsAll ? undefined : flagsText(grants, wanted);
  }

  /** Waits for the sources of a pipeline that was enabled. */
  async startWarnings(pipelineId: string): Promise<string[]> {
    const stored = this.#replicated.state.pipelines.get(pipelineId);
    return stored ? [...await this.#hosted.kept(storedPlan(stored))] : [];
  }

  deletion(stored: Readonly<Pipeline>): Promise<EditReview> {
    const before = storedPlan(stored);
    const { pipelines } = this.#replicated.state;
    const others = hostedCount(before.config) > 0
      ? sharingSink(before, pipelines, stored.createdAtMs)
      : [];
    return EditReview.of({ before, present: stored, others }, this.#parts);
  }

  #review(
    { before, plan, earlier, present }: Edit,
    pipelines: PipelinesView = this.#replicated.state.pipelines,
  ): Promise<EditReview> {
    if (before || hostedCount(plan.config) === 0) {
      return EditReview.of({ before, plan, earlier, present }, this.#parts);
    }
    const others = sharingSink(plan, pipelines);
    return EditReview.of({ plan, earlier, others }, this.#parts);
  }
}

/** A viewer may ask for a preview, so a preview quotes no server. */
function unquotedFailure(): string {
  return "its server fails";
}

function drainLine(kept: string): string {
  return `The edit sets "drain", and ${drainLoss(kept)}`;
}

function refusalLine({ field, description }: FieldViolation): string {
  return `The edit would be refused: ${field} ${description}`;
}

/** The checks take seconds, in which another call can give the id away. Throws Aborted then. */
export function requireOwnId(
  action: string,
  id: string,
  storedId: string,
  pipelines: PipelinesView,
): void {
  if ((pipelines.shownAs(id)?.pipelineId ?? storedId) === storedId) return;
  const message = `Cannot ${action} pipeline ${quote(id)}: its id is taken`;
  throw new ConveyorError(Code.Aborted, message);
}
