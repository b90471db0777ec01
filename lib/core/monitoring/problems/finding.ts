/** What the parts of a process report to its list of problems, and the entry that the list makes of it. */
import type { ListedProblem } from "../../../../proto/messages/router.ts";
import type { LogLine } from "../../../base/log.ts";
import type { Problem } from "../../../base/problem.ts";
import { timestampOf } from "../../../base/wire_time.ts";
import type { Related } from "../../../../proto/messages/common.ts";
import { type ProblemKind, problemKinds } from "./kinds.ts";
import { shellWord } from "../../../base/option_words.ts";

/** A longer text of a problem is cut. */
const problemTextCharsMax = 1_000;

/** Says what is wrong now. It is called at each look, so it must cost next to nothing for idle pipelines. */
export type Finder = () => Iterable<Finding>;

export interface Finding extends Pick<Problem, "stage"> {
  readonly kind: ProblemKind;
  readonly pipeline?: string;
  /** Tells two findings of one kind and stage apart. */
  readonly subject?: string;
  /** One sentence. It is stored, so it must have no secret and no part of a record. */
  readonly text: string;
  /** A message that may quote a record. It is shown and logged, but never stored. */
  readonly detail?: string | undefined;
  /** Set if `detail` is an error, which only callers with the right to see records get. */
  readonly code?: string | undefined;
  /** What the history may keep of `detail`. */
  readonly cause?: string | undefined;
  /** Replaces the advice of the kind. */
  readonly nextStep?: string | undefined;
  /** The names that belong to `detail` and `nextStep`. Those may name only what the pipeline's file names. */
  readonly related?: readonly Related[] | undefined;
  /** True if records still flow, so that the finding explains no other. */
  readonly stopsNothing?: boolean;
  /** True if the finding shows beside its cause, because it tells more than that cause. */
  readonly isShownWithCause?: boolean;
  readonly line?: OwnLine;
}

/** A log line that users search for. It replaces the general one. */
export interface OwnLine extends Omit<LogLine, "level"> {
  readonly endMessage?: string;
  /** The time after which the line is repeated. */
  readonly againMs?: number;
}

/** The ids that operators see. They differ from the stored ones after a rename. */
export interface ShownIds {
  readonly pipelineId: string;
  readonly stage: (id: string) => string;
  readonly text: (message: string) => string;
}

export function listed(
  { kind, pipeline = "", stage = "", detail = "", ...finding }: Finding,
  beganMs: number,
  place: string,
  ids?: ShownIds,
): ListedProblem {
  const { severity, advice } = problemKinds[kind];
  const pipelineId = ids?.pipelineId ?? pipeline;
  const stageId = ids?.stage(stage) ?? stage;
  return {
    kind,
    severity,
    pipelineId,
    stageId,
    subject: finding.subject ?? "",
    text: shortened(finding.text),
    detail: shortened(ids?.text(detail) ?? detail),
    ...finding.code !== undefined && { code: finding.code },
    advice: (finding.nextStep ?? advice).replace(
      /\bPIPELINE\b|STAGE/g,
      (word) => word === "STAGE" ? stageId : shellWord(pipelineId),
    ),
    beganAt: timestampOf(beganMs),
    places: [place],
    related: [...finding.related ?? []],
  };
}

/** The same for one cause, whichever process has found it. */
export function keyOf(
  { kind, pipelineId, stageId, subject }: ListedProblem,
): string {
  return JSON.stringify([kind, pipelineId, stageId, subject]);
}

export function shortened(text: string): string {
  return text.length > problemTextCharsMax
    ? `${text.slice(0, problemTextCharsMax).toWellFormed()}…`
    : text;
}
