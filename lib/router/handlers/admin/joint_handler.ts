/**
 * JointChanges: changes several pipelines with one entry of the log. Each pipeline is checked against a draft that has
 * the earlier ones, so it gets the keys and warnings that it would get alone.
 */
import { serveAttempts } from "../../../../clients/limits.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  AppliedPipeline,
  ChangePipelinesRequest,
  ChangePipelinesResponse,
} from "../../../../proto/messages/joint_changes.ts";
import type {
  DisablePipelineResponse,
  PipelineConfig,
} from "../../../../proto/messages/router.ts";
import { systemClock } from "../../../base/clock.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  hasCode,
  invalidArgument,
  quote,
} from "../../../base/errors.ts";
import { requiredString } from "../../../base/options.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import { noPipeline } from "../../hosting/stages/replicated_gaps.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { refusalError } from "../../../core/cluster/state/answer.ts";
import { DraftPipelines } from "../../../core/cluster/state/draft_pipelines.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import { shownConfig } from "../../../pipelines/plan/shown_config.ts";
import { configOf } from "../../../pipelines/plan/stored_plan.ts";
import { jointCommands, type Step, wholeStep } from "./edits/joint_entry.ts";
import {
  type CheckedEdit,
  type PipelineEdits,
  requireOwnId,
} from "./edits/pipeline_edits.ts";
import { audit, authorOf } from "../audit.ts";
import { checkedPlan } from "./pipeline_checks.ts";
import { requestIdOf } from "../request_id.ts";

export interface JointParts {
  readonly replicated: ReplicatedState;
  readonly edits: PipelineEdits;
  /** Looks for the records of a pipeline that was just disabled. */
  readonly recordsLeft: (
    pipelineId: string,
    drain: boolean,
    call: CallContext,
  ) => Promise<MessageInit<DisablePipelineResponse>>;
}

/** Undefined if the pipeline is unchanged. */
type Verdict = CheckedEdit | ConveyorError | undefined;

interface Switch {
  /** The id that the caller knows. */
  readonly id: string;
  readonly pipelineId: string;
  readonly enabled: boolean;
}

/** The steps of a request that are stored. */
interface Stored {
  readonly draft: DraftPipelines;
  readonly verdicts: readonly Verdict[];
  readonly enabled: readonly Switch[];
  readonly disabled: readonly Switch[];
}

export class JointHandler {
  readonly #parts: JointParts;

  constructor(parts: JointParts) {
    this.#parts = parts;
  }

  changePipelines = async (
    request: ChangePipelinesRequest,
    call: CallContext,
  ): Promise<MessageInit<ChangePipelinesResponse>> => {
    requireDistinct(request);
    const { edits, recordsLeft } = this.#parts;
    const { draft, verdicts, enabled, disabled } = await this.#store(
      request,
      call,
    );
    const [applied, kept, left] = await Promise.all([
      Promise.all(verdicts.map((verdict) => resultOf(verdict, draft))),
      Promise.all(
        enabled.map((it) => edits.startWarnings(it.pipelineId)),
      ),
      Promise.all(
        disabled.map((it) => recordsLeft(it.pipelineId, request.drain, call)),
      ),
    ]);
    return { applied, disabled: left, warnings: kept.flat() };
  };

  /** All routers of a cluster can get the same files at once. One of them writes, and the others look again. */
  async #store(
    request: ChangePipelinesRequest,
    call: CallContext,
  ): Promise<Stored> {
    for (let attempt = 1;; attempt++) {
      try {
        return await this.#attempt(request, call);
      } catch (error) {
        const isRace = hasCode(error, Code.AlreadyExists, Code.Aborted);
        if (!isRace || attempt === serveAttempts) throw error;
      }
    }
  }

  async #attempt(
    request: ChangePipelinesRequest,
    call: CallContext,
  ): Promise<Stored> {
    const { replicated, edits: { readers } } = this.#parts;
    const state = await replicated.upToDate(call.signal);
    const { pipelines } = state;
    const switchOf = (id: string, enabled: boolean): Switch => {
      const pipelineId = pipelines.shownAs(id)?.pipelineId ?? noPipeline(id);
      return { id, pipelineId, enabled };
    };
    const enabled = request.enable.map((id) => switchOf(id, true));
    const disabled = request.disable.map((id) => switchOf(id, false));
    const retired = request.retire.map((id) => switchOf(id, false));

    const draft = new DraftPipelines(pipelines);
    const stepOf = ({ pipelineId, enabled }: Switch): Step => ({
      setPipelineEnabled: { pipelineId, enabled, author: authorOf(call) },
    });
    // The stops come first. A successor then finds its ports free.
    for (const each of [...enabled, ...disabled, ...retired]) {
      addStep(draft, stepOf(each));
    }
    const verdicts = await this.#checkAll(request, draft, call);
    for (const [at, verdict] of verdicts.entries()) {
      const { id } = request.apply[at]!;
      if (isEdit(verdict)) requireOwnId("apply", id, verdict.pipelineId, draft);
    }
    const isRefused = verdicts.some((it) => it instanceof ConveyorError);
    const switches = [...enabled, ...disabled, ...isRefused ? [] : retired];
    const edits = verdicts.filter(isEdit).map(({ step }) => step);
    const steps = [...switches.map(stepOf), ...edits];
    const leaving = [
      ...request.leave ? disabled : [],
      ...isRefused ? [] : retired,
    ];
    const leavingIds = new Set(leaving.map(({ pipelineId }) => pipelineId));
    readers.require({ steps, leavingIds });
    const requestId = requestIdOf(call);
    for (const command of jointCommands(steps, state)) {
      await replicated.change(action, command, call.signal, requestId);
    }
    for (const { id, enabled } of switches) {
      audit(call, enabled ? "enable" : "disable", { pipeline: id });
    }
    await readers.stored({ steps, leavingIds }, call.signal);
    return { draft, verdicts, enabled, disabled };
  }

  async #checkAll(
    { apply: configs, successors, disable, retire }: ChangePipelinesRequest,
    draft: DraftPipelines,
    call: CallContext,
  ): Promise<readonly Verdict[]> {
    const { requireFreeId } = await import(
      "../../../pipelines/apply/rename_order.ts"
    );
    const verdicts: Verdict[] = [];
    const refused: PipelineConfig[] = [];
    const byId = new Map(successors.map((it) => [it.pipelineId, it.replaces]));
    for (const config of configs) {
      const replaces = [...byId.get(config.id) ?? [], ...disable, ...retire];
      // Thousands of checks in one turn would delay the heartbeats.
      await new Promise<void>((resolve) => systemScheduler.soon(resolve));
      call.signal.throwIfAborted();
      try {
        requireFreeId(config, refused);
        verdicts.push(await this.#check(config, replaces, draft, call));
      } catch (error) {
        if (!hasCode(error, ...refusalCodes)) throw error;
        refused.push(config);
        verdicts.push(asConveyorError(error));
      }
    }
    return verdicts;
  }

  async #check(
    config: PipelineConfig,
    replaces: readonly string[],
    draft: DraftPipelines,
    call: CallContext,
  ): Promise<CheckedEdit | undefined> {
    const { isUnchanged } = await import(
      "../../../pipelines/apply/unchanged.ts"
    );
    const { id, was = id } = config;
    const written = checkedPlan(config).named(id);
    const stored = draft.shownAs(id) ?? draft.shownAs(was);
    if (stored && isUnchanged(shownConfig(configOf(stored)), written.config)) {
      return undefined;
    }
    const request = {
      action: stored ? "update" : "create",
      pipelineId: id,
      written,
      restoredVersion: 0,
      expectedVersion: stored?.version ?? 0,
      replaces,
    } as const;
    const edit = await this.#parts.edits.check(request, draft, call);
    addStep(draft, edit.step, `${request.action} pipeline ${quote(id)}`);
    return edit;
  }
}

const action = "change the pipelines";

/** These errors are about one pipeline. After any other error, no pipeline may start without the others. */
const refusalCodes = [
  Code.InvalidArgument,
  Code.FailedPrecondition,
  Code.PermissionDenied,
  Code.ResourceExhausted,
] as const;

function addStep(draft: DraftPipelines, step: Step, what = action): void {
  const outcome = draft.take(wholeStep(step), systemClock.nowMs());
  if (outcome.kind === "refused") throw refusalError(what, outcome.refusal);
}

function isEdit(verdict: Verdict): verdict is CheckedEdit {
  return verdict !== undefined && !(verdict instanceof ConveyorError);
}

async function resultOf(
  verdict: Verdict,
  draft: DraftPipelines,
): Promise<MessageInit<AppliedPipeline>> {
  if (verdict === undefined) return {};
  if (verdict instanceof ConveyorError) {
    const { code, message, details } = verdict;
    return { code, error: message, faults: details };
  }
  const { version } = draft.get(verdict.pipelineId)!;
  return { version: BigInt(version), warnings: await verdict.stored(version) };
}

function requireDistinct(request: ChangePipelinesRequest): void {
  const { enable, disable, retire } = request;
  const applied = request.apply.map(({ id }) => id);
  const lists = { "apply.id": applied, enable, disable, retire };
  const seen = new Set<string>();
  for (const [field, ids] of Object.entries(lists)) {
    for (const id of ids) {
      if (seen.has(requiredString(field, id))) {
        throw invalidArgument(field, "must name each pipeline once", id);
      }
      seen.add(id);
    }
  }
}
