// Pure: no I/O, no clock, no randomness.
/** Turns the steps of a joint change into commands of the log. Only the last command starts or stops a pipeline. */
import type { MessageInit } from "../../../../../proto/codec.ts";
import type {
  Command,
  PipelineStep,
} from "../../../../../proto/messages/state.ts";
import { codecNamed } from "../../../../../proto/schema.ts";
import { Code, ConveyorError } from "../../../../base/errors.ts";
import { sameBytes } from "../../../../base/same_bytes.ts";
import { commandBytesMax } from "../../../../core/cluster/limits.ts";
import { encodeCommand } from "../../../../core/cluster/state/command.ts";
import { DraftPipelines } from "../../../../core/cluster/state/draft_pipelines.ts";
import type { PipelinesView } from "../../../../core/cluster/state/pipelines.ts";
import type { SelectedFrom } from "../../../../core/cluster/state/selection.ts";
import { withRunningFellows } from "../../../../pipelines/plan/paused_readers.ts";
import { commandFor } from "./reader_refusal.ts";

export type Step = MessageInit<PipelineStep>;

const stepCodec = codecNamed<PipelineStep>("conveyor.state.PipelineStep");

export function wholeStep(step: Step): PipelineStep {
  return stepCodec.decode(stepCodec.encode(step));
}

export function pipelineIdOf(step: Step): string {
  return (step.createPipeline ?? step.updatePipeline ??
    step.setPipelineEnabled)!.pipelineId!;
}

/** A step that the state would refuse changes nothing. */
export function draftAfter(
  steps: readonly Step[],
  pipelines: PipelinesView,
): PipelinesView {
  const draft = new DraftPipelines(pipelines);
  for (const step of steps) draft.take(wholeStep(step), 0);
  return draft;
}

/** If the steps do not fit into one command, the pipelines that do not run yet are first stored as disabled ones. */
export function jointCommands(
  steps: readonly Step[],
  state: SelectedFrom,
): readonly MessageInit<Command>[] {
  if (steps.length < 2) return steps;
  const whole = { changePipelines: { steps } };
  if (encodeCommand(whole).length <= commandBytesMax) return [whole];
  const parts = steps.map((step) => inTwo(step, state.pipelines));
  const last = { changePipelines: { steps: parts.map((it) => it.last) } };
  const { length } = encodeCommand(last);
  if (length <= commandBytesMax) {
    return [...parts.flatMap(({ first }) => first ?? []), last];
  }
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot change the readers of a source together: the change must have at most ${commandBytesMax} bytes, found ${length}. ${
      wayOut(steps, state)
    }`,
  );
}

/** With "enabled: false", a watch of `serve` cannot start the edited readers before the others. */
function wayOut(steps: readonly Step[], state: SelectedFrom): string {
  const edited = steps.flatMap(({ updatePipeline: edit }) =>
    (edit && state.pipelines.get(edit.pipelineId!)) ?? []
  ).filter(({ enabled }) => enabled);
  if (edited.length === 0) {
    return "Use several commands, each with all readers of its sources";
  }
  return "Edit the readers while none of them runs: " +
    `set "enabled: false" in their files, run "${
      commandFor("disable", withRunningFellows(state, edited))
    }", and apply again. ` +
    'Then start all of them with one "conveyor enable", and set "enabled: true" again';
}

function inTwo(
  step: Step,
  pipelines: Pick<PipelinesView, "get">,
): { readonly first?: Step; readonly last: Step } {
  const edit = step.createPipeline ?? step.updatePipeline;
  const stored = edit && pipelines.get(edit.pipelineId!);
  if (!edit || stored?.enabled) return { last: step };
  const { pipelineId, enabled, author } = edit;
  const last = { setPipelineEnabled: { pipelineId, enabled, author } };
  // Another router with the same files has stored it, and can enable it at any moment.
  if (stored && sameBytes(stored.config, edit.config!)) return { last };
  const disabled = { ...edit, enabled: false };
  const first = step.createPipeline
    ? { createPipeline: disabled }
    : { updatePipeline: disabled };
  return { first, last };
}
