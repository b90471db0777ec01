// Pure: no I/O, no clock, no randomness.
/** Words the refusal of a change that would make a reader of a shared source miss records. */
import type { Pipeline } from "../../../../../proto/messages/state.ts";
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import {
  commandLine,
  relatedNames,
  relatedStep,
} from "../../../../base/related.ts";
import {
  type ReaderConflict,
  shownIdsOf,
} from "../../../../pipelines/plan/paused_readers.ts";

type Readers = readonly Readonly<Pipeline>[];

export interface RefusedChange {
  /** True if the change has a file. Otherwise it only enables or disables pipelines. */
  readonly isEdit: boolean;
  /** The pipelines that it enables. */
  readonly enabled: Readers;
}

/** The message only counts the other pipelines. Their names are in `related`, for the advised commands. */
export function readerRefusal(
  conflict: ReaderConflict,
  change: RefusedChange,
): ConveyorError {
  return conflict.kind === "pause"
    ? pauseRefusal(conflict, change)
    : startRefusal(conflict, change);
}

function pauseRefusal(
  { reader, source, others, together }: ReaderConflict,
  { isEdit }: RefusedChange,
): ConveyorError {
  const first = isEdit ? "first " : "";
  const joint = `To lose nothing, ${first}pause all readers together: ${
    relatedStep("disable")
  }`;
  const leave = commandFor("disable --leave", [reader]);
  const sentences = [
    `Cannot pause pipeline ${quote(shownIdsOf([reader])[0])}: it would miss ` +
    `the records of source ${quote(source)}, which ${
      counted(others, "other")
    } would go on to ack`,
    ...together.length > 0 ? [joint] : [],
    `To let it miss them, ${first}run "${leave}"`,
  ];
  return refusal(sentences, { "disable": together });
}

function startRefusal(
  { reader, source, others, together }: ReaderConflict,
  { isEdit, enabled }: RefusedChange,
): ConveyorError {
  const joint = isEdit
    ? 'apply all readers together with "enabled: true", or first'
    : "resume all readers together:";
  const sentences = [
    `Cannot start pipeline ${quote(shownIdsOf([reader])[0])}: it would ack ` +
    `the records of source ${quote(source)}, which ${
      counted(others, "paused")
    } would then miss`,
    `To lose nothing, ${joint} ${relatedStep("enable")}`,
    `To go on without the paused readers, first ${
      relatedStep("disable --leave")
    }`,
  ];
  return refusal(sentences, {
    "enable": isEdit ? together : [...enabled, ...together],
    "disable --leave": others,
  });
}

function refusal(
  sentences: readonly string[],
  byCommand: Readonly<Record<string, Readers>>,
): ConveyorError {
  const related = Object.entries(byCommand)
    .filter(([, readers]) => readers.length > 0)
    .map(([command, readers]) =>
      relatedNames("pipeline", shownIdsOf(readers), command)
    );
  const message = sentences.join(". ");
  return new ConveyorError(Code.FailedPrecondition, message, { related });
}

function counted({ length }: Readers, adjective: string): string {
  return `${length} ${adjective} ${length === 1 ? "pipeline" : "pipelines"}`;
}

/** `command` is a name, which flags can follow. */
export function commandFor(command: string, readers: Readers): string {
  return commandLine(command, [...new Set(shownIdsOf(readers))]);
}
