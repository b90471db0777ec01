/** Finds the sinks that lack what a source of files or rows has read before its cursor. */
import { type Advice, advised, ofSink } from "../../../base/problem.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";
import { nameOf } from "../edits/effect.ts";
import { changedOption, overlap, sourcesIn } from "../edits/inputs.ts";
import { workOf } from "../edits/renames.ts";
import { resetCommand, sinksOf } from "./rewind_checks.ts";

/** These options of a source or a sink decide the columns of the rows. */
const columnOptions = ["types", "columns", "folder_columns"];

export const mayLack: readonly Advice[] = [
  ofSink("If that is meant, set", "require_empty", false),
];

/** The sources whose cursor skips data that still exists. A stream goes on by its nature. */
export function cursorSources({ stages }: Plan): readonly PlannedStage[] {
  return stages.filter(({ facts, options }) =>
    facts.readsFiles ? !facts.readsPart : Object(options).cursor
  );
}

/** `resumed` has the ids of the sources with a stored cursor. */
export function lackWarnings(
  before: Plan,
  plan: Plan,
  resumed: ReadonlySet<string>,
): readonly string[] {
  const earlier = ({ id }: PlannedStage) =>
    before.stages.find((each) => each.id === id);
  const edited = (stage: PlannedStage, names: readonly string[]) =>
    names.find((name) => given(stage, name) !== given(earlier(stage), name));
  return cursorSources(plan).flatMap((source) => {
    const [old, next] = [before, plan]
      .map((each) => sourcesIn(each).find((it) => it.stage.id === source.id));
    const goesOn = old && next && overlap(old, next) &&
      !changedOption(old.input.selection, next.input.selection);
    if (!resumed.has(source.id) || !goesOn) return [];
    const targets = sinksOf(before, source).map(targetOf);
    return sinksOf(plan, source).flatMap((sink) => {
      const isRenamed = sinksOf(before, source)
        .some(({ config }) => workOf(config) === workOf(sink.config));
      if (!isRenamed && !targets.includes(targetOf(sink))) {
        return lackText(plan, source, sink);
      }
      const option = edited(source, columnOptions) ??
        (earlier(sink) && edited(sink, columnOptions));
      const cause =
        `keeps its earlier rows as they were before the edit of "${option}"`;
      return option ? lackText(plan, source, sink, { cause }) : [];
    });
  });
}

/** Why a sink must not write to a target that has lost its earlier rows. */
export function lackRefusal(
  plan: Plan,
  source: PlannedStage,
  sink: PlannedStage,
): string {
  return lackText(plan, source, sink, { other: advised("", mayLack) });
}

/** `other` is a further way out. The command comes last, so that it is easy to copy. */
function lackText(
  plan: Plan,
  source: PlannedStage,
  sink: PlannedStage,
  {
    cause = "has a new or empty target, and lacks the earlier records",
    other = "",
  } = {},
): string {
  return `Stage ${nameOf(sink)} ${cause}, because ${
    nameOf(source)
  } goes on from its cursor${other}. To send all records to all sinks again: ${
    resetCommand({ plan, stage: source })
  }`;
}

function given(stage: PlannedStage | undefined, name: string): string {
  return JSON.stringify(
    JSON.parse(stage?.config.connector?.options || "{}")[name],
  );
}

/** It has no login, so a new password makes no new target. */
export function targetOf(
  { id, facts: { writes, table } }: PlannedStage,
): string {
  return JSON.stringify(writes ?? (table ? [table.database, table.name] : id));
}
