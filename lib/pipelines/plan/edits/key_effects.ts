/**
 * Refuses an edit of `types` that changes the keys of a dedupe stage or of totals. The stored key "2" is not 2.
 *
 *   before        after                            with the key json.id
 *   types: text   types: auto                      refused, with the step `types: { id: text }`
 *   types: text   types: { id: text, "*": auto }   keeps the keys
 */
import { quote } from "../../../base/errors.ts";
import { optionText } from "../../../base/option_words.ts";
import {
  isAuto,
  otherColumns,
  type WrittenRule,
} from "../../../connectors/shared/formats/cells/given_types.ts";
import { targetOf } from "../checks/cursor_checks.ts";
import {
  type KeyedStage,
  keyedStages,
  plainCellRule,
  typesOf,
  typesWith,
} from "../keyed_columns.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";
import { type Effect, type Known, nameOf } from "./effect.ts";

/** A source that stays in the pipeline, and a stage that has stored keys of its records. */
interface Pair {
  readonly old: PlannedStage;
  readonly source: PlannedStage;
  readonly keyed: KeyedStage;
}

type Rule = WrittenRule & { readonly keep_empty?: boolean | undefined };

export function keyEffects(
  before: Plan,
  plan: Plan,
  known: Known,
): readonly Effect[] {
  return pairsOf(before, plan).flatMap((pair) => {
    const { old, source, keyed } = pair;
    const mayHaveKeys = before.config.enabled || !old.facts.input ||
      known.hasPosition(before, old) || known.hasRun(before, old);
    if (!mayHaveKeys || !keepsState(plan, source, keyed.stage)) return [];
    const changed = changedColumns(pair);
    const harmful = changed.filter((column) => isInKeys(keyed, column));
    if (harmful.length > 0) return [refusal(pair, harmful)];
    if (changed.length === 0 || !keyed.mayHaveOthers) return [];
    return [{
      text: `The edit changes the type of ${
        changed.map((it) => quote(it)).join(", ")
      }. If a stage makes the keys of ${
        nameOf(keyed.stage)
      } from that, repeats of earlier records count as new`,
    }];
  });
}

/** True if the stored keys of this stage would not match after the edit. */
export function outdatesKeys(
  before: Plan,
  plan: Plan,
  stage: PlannedStage,
): boolean {
  return pairsOf(before, plan).some((pair) =>
    pair.keyed.stage === stage &&
    changedColumns(pair).some((column) => isInKeys(pair.keyed, column))
  );
}

function pairsOf(before: Plan, plan: Plan): readonly Pair[] {
  return before.stages.flatMap((old) => {
    const source = plan.stages.find(({ id }) => id === old.id);
    if (!source?.options || !old.options) return [];
    if (typesOf(old).size + typesOf(source).size === 0) return [];
    const formats = new Set([old, source].map(formatOf)).difference(
      new Set([""]),
    );
    if (formats.size > 1) return [];
    return keyedStages(before, old.id).map((keyed) => ({ old, source, keyed }));
  });
}

/** The same rule gives other values in another format, so only the rules for one format can be compared. Empty if the options show none. */
function formatOf({ options }: PlannedStage): string {
  const { format = "auto", path = "" } = Object(options);
  return format === "auto"
    ? /\.(json|[ct]sv|xls|parquet|avro)/i.exec(path)?.[1] ?? ""
    : format;
}

/** Totals belong to their table, and the keys of a dedupe stage to its id and its `key`. */
function keepsState(
  plan: Plan,
  source: PlannedStage,
  old: PlannedStage,
): boolean {
  const stateOf = (stage: PlannedStage): string => {
    const { dedupe } = stage.config;
    return dedupe ? JSON.stringify([stage.id, dedupe.key]) : targetOf(stage);
  };
  return keyedStages(plan, source.id).some(({ stage }) =>
    stateOf(stage) === stateOf(old)
  );
}

function isInKeys(
  { columns, hasAll, mayHaveOthers }: KeyedStage,
  column: string,
): boolean {
  return hasAll || columns.includes(column) ||
    mayHaveOthers && column === otherColumns;
}

function changedColumns(pair: Pair): readonly string[] {
  const { old, source, keyed } = pair;
  const names = [
    ...keyed.columns,
    ...typesOf(old).keys(),
    ...typesOf(source).keys(),
  ];
  return [...new Set(names)].filter((column) =>
    JSON.stringify(ruleOf(old, column, keyed)) !==
    JSON.stringify(ruleOf(source, column, keyed))
  );
}

/** The parts of a column's rule that decide its values. Undefined if a value of JSON or of a database stays as it is. */
function ruleOf(
  source: PlannedStage,
  column: string,
  keyed: KeyedStage,
): Rule | undefined {
  const types = typesOf(source);
  const rule = types.get(column) ?? types.get(otherColumns);
  // An empty cell is a part of the whole payload.
  const countsEmpty = keyed.hasAll || !keyed.stage.config.dedupe;
  if (!rule) {
    if (!source.facts.untypedCells?.areCertain) return undefined;
    return countsEmpty
      ? { type: "text", keep_empty: true }
      : plainCellRule(keyed);
  }
  const isDatabase = !source.facts.readsFiles && !source.facts.listens;
  if (isDatabase && isAuto(rule) && !types.has(column)) return undefined;
  const { written, type: _, nulls, keep_empty, ...spelling } = rule;
  const type = written?.type ?? "infer";
  return {
    type,
    ...type !== "text" && spelling,
    ...nulls?.length && { nulls },
    ...keep_empty && countsEmpty && { keep_empty },
  };
}

function refusal(pair: Pair, columns: readonly string[]): Effect {
  const { source, keyed: { stage } } = pair;
  const field = `stages[${source.index}].connector.${
    source.config.connector!.name
  }.types`;
  const restart = stage.config.dedupe ? "a new id" : "a new table";
  const description = `must not change the keys that ${
    nameOf(stage)
  } has stored, or repeats of earlier records would count as new. To keep them, ${
    keepingStep(pair, columns)
  }. To start without them, give ${nameOf(stage)} ${restart}`;
  return { fault: { field, description } };
}

function keepingStep(pair: Pair, columns: readonly string[]): string {
  const { old, source, keyed } = pair;
  const rules = columns.flatMap((column) => {
    const rule = ruleOf(old, column, keyed);
    return rule ? [[column, rule] as const] : [];
  });
  if (keyed.hasAll) return earlierTypes(old);
  if (rules.length < columns.length || columns.includes(otherColumns)) {
    return `${earlierTypes(old)}, and name only the columns that are in no key`;
  }
  const others = typesOf(source).get(otherColumns);
  // A named column takes the options of "*" unless it has its own.
  const own = rules.map(([column, rule]) =>
    [column, others?.nulls ? { nulls: [], ...rule } : rule] as const
  );
  const option = optionText("source", "types", typesWith(own));
  return `add this to the other rules: ${option}`;
}

function earlierTypes(old: PlannedStage): string {
  const { types } = JSON.parse(old.config.connector!.options || "{}");
  if (types !== undefined) {
    return `keep ${optionText("source", "types", types)}`;
  }
  return old.facts.untypedCells?.areCertain
    ? `set ${
      optionText("source", "types", {
        [otherColumns]: { type: "text", keep_empty: true },
      })
    }`
    : `set no rule for ${quote(otherColumns)}`;
}
