/** Finds the stored pipeline that a file continues, and the form in which the file replaces it. */
import {
  type PipelineConfig,
  StageType,
} from "../../../../proto/messages/router.ts";
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { type FieldViolation, quote } from "../../../base/errors.ts";
import {
  earlierVersions,
  versionAt,
} from "../../../core/cluster/state/history.ts";
import {
  hostedName,
  outlineOf,
  storedConfig,
} from "../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import type { Plan } from "../plan.ts";
import { shownId } from "../shown_ids.ts";
import { configOf, storedPlan } from "../stored_plan.ts";
import { freeId, storedForm, workOf } from "./renames.ts";
import { shellWord } from "../../../base/option_words.ts";

export type EditState = Pick<State, "pipelines" | "history" | "checkpoints">;

/** All of its pipelines have stored ids. */
export interface Edit {
  readonly plan: Plan;
  /** The version that `plan` replaces. Undefined for a new pipeline. */
  readonly present: Readonly<Pipeline> | undefined;
  readonly before: Plan | undefined;
  /** The kept versions before that, newest first. */
  readonly earlier: readonly PipelineConfig[];
  /** Reasons to refuse its renames. */
  readonly faults: readonly FieldViolation[];
}

/** A version of the pipeline with this shown id comes back. */
export interface Rollback {
  readonly pipelineId: string;
  readonly version: number;
}

export function editOf(
  written: Plan,
  state: EditState,
  rollback?: Rollback,
): Edit {
  const { config } = written;
  const storedId = (rollback && knownId(state, rollback.pipelineId)) ??
    storedIdOf(config, state);
  const present = state.pipelines.get(storedId);
  const before = present && storedPlan(present);
  const earlier = earlierVersions(state.history, storedId)
    .flatMap((each) => storedConfig(each.config) ?? []);
  const restored = rollback && versionAt(state, storedId, rollback.version);
  const form = storedForm(config, {
    storedId,
    present: before?.config,
    earlier,
    restored: restored && storedConfig(restored.config),
    hasRun: (id) => !!state.checkpoints.get(hostedName(storedId, id)),
  });
  const fault = rollback
    ? takenFault(config, storedId, state)
    : renameFault(config, state);
  const isRenamed = [form.config, ...form.config.stages]
    .some((each) => each.shownId);
  const plan = isRenamed ? written.withConfig(form.config) : written;
  // Stored ids can be too long together, or can be those of a buffer's stages.
  const compiled = isRenamed ? plan.running.compiled : undefined;
  const ofIds = compiled?.kind === "invalid" ? compiled.faults : [];
  return {
    plan,
    present,
    before,
    earlier,
    faults: fault ? [fault] : [...form.faults, ...ofIds],
  };
}

/** The stored id that a pipeline has, or gets when it is applied. */
export function storedIdOf(
  { id, was }: Pick<PipelineConfig, "id" | "was">,
  state: EditState,
): string {
  const { pipelines, history } = state, first = was ?? id;
  const isTaken = (each: string): boolean =>
    !!pipelines.get(each) || history.of(each).length > 0;
  return pipelines.shownAs(id)?.pipelineId ??
    (was === undefined ? undefined : deletedId(state, id, was)) ??
    knownId(state, first) ??
    (pipelines.get(first) ? freeId(id, isTaken) : first);
}

/** The stored id of the pipeline that has this shown id, or had it when it was deleted. */
export function knownId(state: EditState, id: string): string | undefined {
  return state.pipelines.shownAs(id)?.pipelineId ?? deletedId(state, id);
}

/** With `was`, only a pipeline that had this `was` counts. */
function deletedId(
  { history, pipelines }: EditState,
  id: string,
  was?: string,
): string | undefined {
  return history.deletions().find(({ pipelineId, replaced: config }) =>
    (outlineOf({ pipelineId, config }).shownId ?? pipelineId) === id &&
    !pipelines.get(pipelineId) &&
    (was === undefined || storedConfig(config)?.was === was)
  )?.pipelineId;
}

/** Refuses a file that would make a renamed pipeline run twice, or would merge two pipelines. */
function renameFault(
  config: PipelineConfig,
  { pipelines }: EditState,
): FieldViolation | undefined {
  const { id, was } = config, same = pipelines.shownAs(id);
  const former = was === undefined ? undefined : pipelines.shownAs(was);
  if (same && former && same.pipelineId !== was && configOf(same).was !== was) {
    return {
      field: "was",
      description: `cannot rename ${quote(was)}, because pipeline ${
        quote(id)
      } exists too. Rename that one first, or discard it with its unread data: conveyor delete ${
        shellWord(id)
      } --force`,
    };
  }
  if (same || former) return undefined;
  const heir = [...pipelines.withRenames]
    .map((each) => configOf(pipelines.get(each)!))
    .filter((each) => [each.id, each.was].includes(was ?? id))
    .find((each) => was !== undefined || isTwin(each, config));
  return heir && {
    field: was === undefined ? "id" : "was",
    description: `is an earlier id of pipeline ${
      quote(shownId(heir))
    }, which would then run twice. To rename that pipeline, write "was: ${
      shownId(heir)
    }"`,
  };
}

function takenFault(
  { id }: PipelineConfig,
  storedId: string,
  { pipelines }: EditState,
): FieldViolation | undefined {
  const { pipelineId = storedId } = pipelines.shownAs(id) ?? {};
  return pipelineId === storedId ? undefined : {
    field: "id",
    description: `of that version is ${
      quote(id)
    }, which another pipeline has now`,
  };
}

/** True if the pipelines share a source and a sink, so that one is probably the other under a new id. */
export function isTwin(a: PipelineConfig, b: PipelineConfig): boolean {
  return shareStage(a, b, StageType.Source) && shareStage(a, b, StageType.Sink);
}

function shareStage(
  a: PipelineConfig,
  b: PipelineConfig,
  type: StageType,
): boolean {
  const workIn = ({ stages }: PipelineConfig) =>
    new Set(stages.filter((it) => it.stageType === type).map(workOf));
  return !workIn(a).isDisjointFrom(workIn(b));
}
