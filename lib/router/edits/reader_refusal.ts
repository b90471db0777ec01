// Pure: no I/O, no clock, no randomness.
/** Words the refusal of a change that would make a reader of a shared source miss records. */
import type { Pipeline } from "../../../proto/messages/state.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { shellWord } from "../../base/option_words.ts";
import type { Reach } from "../../net/access/reach.ts";
import { type ReaderConflict, shownIdsOf } from "../../plan/paused_readers.ts";

type Readers = readonly Readonly<Pipeline>[];

export interface RefusedChange {
  /** True if the change has a file. Otherwise it only enables or disables pipelines. */
  readonly isEdit: boolean;
  /** The pipelines that it enables. */
  readonly enabled: Readers;
  /** Undefined for a token without limits. */
  readonly reach: Reach | undefined;
}

/** The reason only counts the other pipelines. Their names are in the advised commands, if the caller may see them. */
export function readerRefusal(
  conflict: ReaderConflict,
  change: RefusedChange,
): ConveyorError {
  const sentences = conflict.kind === "pause"
    ? pauseSentences(conflict, change)
    : startSentences(conflict, change);
  return new ConveyorError(Code.FailedPrecondition, sentences.join(". "));
}

function pauseSentences(
  { reader, source, others, together }: ReaderConflict,
  { isEdit, reach }: RefusedChange,
): readonly string[] {
  const first = isEdit ? "first " : "";
  const joint = `To lose nothing, ${first}pause all readers together: ${
    step("disable", together, reach)
  }`;
  return [
    `Cannot pause pipeline ${quote(shownIdsOf([reader])[0])}: it would miss ` +
    `the records of source ${quote(source)}, which ${
      counted(others, "other")
    } would go on to ack`,
    ...together.length > 0 ? [joint] : [],
    `To let it miss them, ${first}${step("disable --leave", [reader], reach)}`,
  ];
}

function startSentences(
  { reader, source, others, together }: ReaderConflict,
  { isEdit, enabled, reach }: RefusedChange,
): readonly string[] {
  const joint = isEdit
    ? `apply all readers together with "enabled: true", or first ${
      step("enable", together, reach)
    }`
    : `resume all readers together: ${
      step("enable", [...enabled, ...together], reach)
    }`;
  return [
    `Cannot start pipeline ${quote(shownIdsOf([reader])[0])}: it would ack ` +
    `the records of source ${quote(source)}, which ${
      counted(others, "paused")
    } would then miss`,
    `To lose nothing, ${joint}`,
    `To go on without the paused readers, first ${
      step("disable --leave", others, reach)
    }`,
  ];
}

function counted({ length }: Readers, adjective: string): string {
  return `${length} ${adjective} ${length === 1 ? "pipeline" : "pipelines"}`;
}

/** The only place that names other pipelines. */
function step(
  command: string,
  readers: Readers,
  reach: Reach | undefined,
): string {
  const isReached = readers
    .every(({ pipelineId }) =>
      reach?.has(pipelineId, "storedPipeline") ?? true
    );
  return isReached
    ? `run "${commandFor(command, readers)}"`
    : "ask an operator whose token reaches them";
}

/** `command` is a name, which flags can follow. */
export function commandFor(command: string, readers: Readers): string {
  const [name, ...flags] = command.split(" ");
  const ids = [...new Set(shownIdsOf(readers))].map((id) => shellWord(id));
  return ["conveyor", name, ...ids, ...flags].join(" ");
}
