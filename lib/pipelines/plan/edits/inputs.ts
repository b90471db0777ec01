/** Compares what two sources read. */
import { StageType } from "../../../../proto/messages/router.ts";
import type { Input } from "../../../connectors/shared/contract/input.ts";
import { textPattern } from "../../../core/topology/text_pattern.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";

/** A source whose position is stored under the ids of its stage. */
export interface Source {
  readonly plan: Plan;
  readonly stage: PlannedStage;
  readonly input: Input;
}

export function sourcesIn(plan: Plan): readonly Source[] {
  return plan.stages.flatMap((stage) => {
    const input = inputOf(stage);
    return input ? [{ plan, stage, input }] : [];
  });
}

export function inputOf({ config, facts }: PlannedStage): Input | undefined {
  const { address, stageType } = config;
  if (!address || stageType !== StageType.Source) return facts.input;
  const servers = [`${address.url} ${address.name}`];
  return { servers, kind: "service", names: [] };
}

export function isSameKind(a: Source, b: Source): boolean {
  return a.stage.spec === b.stage.spec && a.input.kind === b.input.kind;
}

/** True if the sources read some of the same data, provided that they have the same server. */
export function overlap(a: Source, b: Source): boolean {
  const reads = (one: Source, other: Source): boolean =>
    other.input.names.some((name) => covers(one.input.names, name));
  return isSameKind(a, b) &&
    (a.input.names.length === 0 || reads(a, b) || reads(b, a));
}

export function covers(patterns: readonly string[], name: string): boolean {
  return patterns.some((pattern) =>
    textPattern(pattern.replaceAll("**/", "*"))(name) ||
    name.startsWith(`${pattern}/`)
  );
}

/** The first option that has another value. */
export function changedOption(
  before: Input["selection"] = {},
  after: Input["selection"] = {},
): string | undefined {
  return Object.keys(after).find((name) => before[name] !== after[name]);
}

/** `topic "orders"`, or `its service`. */
export function placeOf({ kind, names }: Input, some = names): string {
  if (some.length === 0) return `its ${kind}`;
  const more = some.length > 3 ? ` and ${some.length - 3} more` : "";
  return `${kind} ${
    some.slice(0, 3).map((name) => `"${name}"`).join(", ")
  }${more}`;
}
