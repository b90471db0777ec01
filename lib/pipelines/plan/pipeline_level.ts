/**
 * Derives the command level of a pipeline from its settings. A router of a lower level would refuse or
 * misread one of them, so the cluster stores the pipeline only when each member has this level.
 *
 * The options of connectors state their levels with `since`. For a new setting of a stage, add a constant
 * here whose name ends with `Level`, and count it in `Plan.level`.
 */
import type { OptionType } from "../../connectors/shared/contract/option.ts";
import { oldestLevel } from "../../core/cluster/state/command_levels.ts";
import type { PlannedStage } from "./reading.ts";

/** `parts` are the stages that a router runs, and the connector for dead letters. */
export function pipelineLevel(parts: readonly PlannedStage[]): number {
  return highest(
    parts.map(({ config, spec }) =>
      valueLevel(optionsIn(config), spec?.options.type)
    ),
  );
}

/** A backup can have options that are no JSON. No router runs them, so they need no level. */
function optionsIn({ connector }: PlannedStage["config"]): unknown {
  try {
    return JSON.parse(connector?.options || "{}");
  } catch {
    return {};
  }
}

/** An option counts even if it is null, because a router that lacks the option refuses its name. */
function valueLevel(value: unknown, type: OptionType | undefined): number {
  if (type === undefined) return oldestLevel;
  const entries = typeof value === "object" ? Object.entries(value ?? {}) : [];
  const inner = entries.map(([name, each]) =>
    valueLevel(each, innerType(type, name))
  );
  return highest([type.levelOf?.(value) ?? oldestLevel, ...inner]);
}

function innerType(type: OptionType, name: string): OptionType | undefined {
  if (type.kind === "group") return type.fields[name]?.type;
  return "item" in type ? type.item : undefined;
}

function highest(levels: readonly number[]): number {
  return levels.reduce((a, b) => Math.max(a, b), oldestLevel);
}
