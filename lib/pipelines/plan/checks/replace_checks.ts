/** Finds the tables that a run of `once` replaces, and the reasons why it could replace one by a part. */
import { worded } from "../../../base/option_words.ts";
import {
  StageType,
  UnavailablePolicy,
} from "../../../../proto/messages/router.ts";
import { type FieldViolation, quote } from "../../../base/errors.ts";
import {
  hasPlaceholder,
  isByTable,
} from "../../../connectors/shared/placeholders/template.ts";
import { stagesBehind } from "./edge_checks.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";
import { readsSnapshot } from "./snapshot_checks.ts";

/** The sinks with `replace`. */
export function replacingSinks({ stages }: Plan): readonly PlannedStage[] {
  return stages.filter(({ facts }) => facts.table?.isReplaced);
}

/** The sources whose records can reach a sink. */
export function sourcesOf(
  plan: Plan,
  sink: PlannedStage,
): readonly PlannedStage[] {
  return plan.stages.filter(({ id, config }) =>
    config.stageType === StageType.Source &&
    stagesBehind(plan, [id]).includes(sink)
  );
}

export function replaceFaults(plan: Plan): readonly FieldViolation[] {
  return replacingSinks(plan).flatMap((sink) => {
    const reason = twinReason(plan, sink) ?? partReason(plan, sink) ??
      templateReason(plan, sink);
    return reason ? [faultAt(sink, `but ${reason}`)] : [];
  });
}

function templateReason(plan: Plan, sink: PlannedStage): string | undefined {
  const { name, kind } = sink.facts.table!;
  return kind || !hasPlaceholder(name) || readsSnapshot(plan) && isByTable(name)
    ? undefined
    : 'a table that no record names would keep its old rows. Give it a "table" without placeholders, or a source with "snapshot" or "tables"';
}

function twinReason({ stages }: Plan, sink: PlannedStage): string | undefined {
  const { database, name, kind = "table" } = sink.facts.table!;
  const twin = stages.find(({ id, facts: { table } }) =>
    id !== sink.id && table?.database === database &&
    table.name.toLowerCase() === name.toLowerCase()
  );
  return twin &&
    `stage ${
      quote(twin.id)
    } writes the same ${kind}. Lead the edges of both to one sink`;
}

function partReason(plan: Plan, sink: PlannedStage): string | undefined {
  for (const { id, config, facts } of plan.stages) {
    const words = config.onUnavailable === UnavailablePolicy.Drop
      ? "can lose records. Remove on_unavailable: drop"
      : facts.readsPart;
    if (words && stagesBehind(plan, [id]).includes(sink)) {
      return `stage ${quote(id)} ${words}`;
    }
  }
}

/** For a run with `--replay`. */
export function replayFaults(plan: Plan): readonly FieldViolation[] {
  return replacingSinks(plan).map((sink) =>
    faultAt(
      sink,
      worded(
        "so a replay would leave only the replayed rows. Correct the input or the pipeline, and run it without --replay",
      ),
    )
  );
}

/** For a run with `--data-dir`. A pipeline that only replaces tables needs no state, and ignores the flag. */
export function cursorFaults(plan: Plan): readonly FieldViolation[] {
  const other = plan.stages.find(({ config, facts }) =>
    config.stageType === StageType.Sink && !facts.table?.isReplaced
  );
  return other === undefined ? [] : replacingSinks(plan).map((sink) =>
    faultAt(
      sink,
      `so it needs all input, but with --data-dir stage ${
        quote(other.id)
      } must get only new records. Give each a pipeline of its own`,
    )
  );
}

function faultAt(sink: PlannedStage, words: string): FieldViolation {
  const { id, index, facts } = sink;
  const option = facts.table!.isNew ? "require_empty" : "replace";
  const description = `(${quote(id)}) has "${option}", ${words}`;
  return { field: `stages[${index}]`, description };
}
