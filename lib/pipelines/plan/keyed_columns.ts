/** Finds the columns of a source from which a later stage makes the keys that it stores, and the rules that keep them. */
import {
  type GivenTypes,
  otherColumns,
  type WrittenRule,
} from "../../connectors/shared/formats/cells/given_types.ts";
import { fieldNamed } from "../../core/records/field.ts";
import { stagesBehind } from "./checks/edge_checks.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";

/** These parts of a record come from no column. */
const idParts = ["idempotency_key", "source_id", "partition", "sequence"];

/** A dedupe stage, or a sink with totals. */
export interface KeyedStage {
  readonly stage: PlannedStage;
  /** The columns that its keys name. */
  readonly columns: readonly string[];
  /** True if a key has the whole payload. */
  readonly hasAll: boolean;
  /** True if a function or a service before it can make a key of any other column. */
  readonly mayHaveOthers: boolean;
}

export function keyedStages(
  plan: Plan,
  sourceId: string,
): readonly KeyedStage[] {
  const behind = stagesBehind(plan, [sourceId]);
  const changers = behind.filter(({ id, config }) =>
    id !== sourceId && !config.dedupe
  );
  return behind.flatMap((stage) => {
    const parts = stage.config.dedupe?.key ?? stage.facts.totals?.keyParts ??
      [];
    if (parts.every((part) => idParts.includes(part))) return [];
    return {
      stage,
      columns: [
        ...new Set(
          parts.flatMap((part) => fieldNamed(part)?.jsonPath?.[0] ?? []),
        ),
      ],
      hasAll: parts.includes("json") || parts.includes("text"),
      mayHaveOthers: changers.some((other) =>
        other !== stage && stagesBehind(plan, [other.id]).includes(stage)
      ),
    };
  });
}

export function typesOf({ options }: PlannedStage): GivenTypes {
  return Object(options).types ?? new Map();
}

/** The rule with which a cell stays as it is without `types`. An empty cell makes no key of a dedupe stage, but a group of totals. */
export function plainCellRule(
  { stage }: KeyedStage,
): WrittenRule & { readonly keep_empty?: true } {
  return stage.config.dedupe
    ? { type: "text" }
    : { type: "text", keep_empty: true };
}

/** The `types` that give these columns their rules. A rule with only a type has its short form. */
export function typesWith(
  rules: Iterable<readonly [string, WrittenRule]>,
  others?: string,
): object {
  const named = Array.from(rules, ([name, rule]) => {
    const isShort =
      Object.values(rule).filter((it) => it !== undefined).length === 1;
    return [name, isShort ? rule.type : rule];
  });
  return Object.fromEntries([...named, [otherColumns, others]]);
}
