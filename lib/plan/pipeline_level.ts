/**
 * Derives the command level of a pipeline from its settings. A router of a lower level would refuse or
 * misread one of them, so the cluster stores the pipeline only when each member has this level.
 */
import type { OptionType } from "../connector/option.ts";
import {
  hasReference,
  referencesOf,
} from "../connector/references/secret_references.ts";
import { hostedLevel } from "../metadata/state/command_levels.ts";
import { isHosted } from "../metadata/state/pipeline_outline.ts";
import { routesByPartition } from "../records/pipeline/partition_settings.ts";
import { readsField } from "../records/pipeline/route.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";

/** The level from which routers know `dedupe`, `own_keys`, and the `hosts`, `every` and `secrets` of functions. */
export const laterStagesLevel = 3;
/** The level from which routers know the defaults of references, and references in numbers. */
const laterReferencesLevel = 3;
/** The level from which routers know the `routers` of a stage, and run stages for each other. */
export const placementLevel = 4;
/** The level from which routers know `dead_letter.connector`. */
const letterSinkLevel = 4;
/** The level from which routers know `replaces_by`. */
const replacesByLevel = 5;
/** The level from which conditions have `record.json`. */
const jsonConditionLevel = 5;
/** The level from which routers know `address` and `auto_parallelism`. */
const addressLevel = 6;
/** The level from which routers know `was`. */
const renameLevel = 7;
/** The level from which routers know the `rate` of a stage. */
const rateLevel = 7;
/** The level from which routers know `load_balance: partition`. */
const partitionLevel = 7;
/** The level from which routers know `cron`, and answer a trigger with a run. */
export const scheduleLevel = 7;
/** The level from which routers know `on_error`. */
export const onErrorLevel = 9;

export function pipelineLevel({ running }: Plan): number {
  const own = running.reading.letterSink ? letterSinkLevel : 0;
  const readsJson = running.pipeline?.stages
    .some(({ routes }) => readsField(routes, "json"));
  const hasRenames = [running.config, ...running.config.stages]
    .some(({ was, shownId }) => was ?? shownId);
  return Math.max(
    own,
    hasRenames ? renameLevel : 0,
    readsJson ? jsonConditionLevel : 0,
    highest(running.parts.map(stageLevel)),
  );
}

function stageLevel({ config: stage, spec, facts }: PlannedStage): number {
  const { hosts = [], every, secrets = {} } = stage.function ?? {};
  const isLater = stage.dedupe || stage.ownKeys || every || hosts.length > 0 ||
    Object.keys(secrets).length > 0;
  return Math.max(
    isLater ? laterStagesLevel : isHosted(stage) ? hostedLevel : 0,
    stage.routers?.length ? placementLevel : 0,
    stage.replacesBy?.length ? replacesByLevel : 0,
    stage.address || stage.autoParallelism !== undefined ? addressLevel : 0,
    stage.function?.cron || stage.function?.timeZone ? scheduleLevel : 0,
    stage.onError === undefined ? 0 : onErrorLevel,
    stage.rate ? rateLevel : 0,
    routesByPartition(stage) ? partitionLevel : 0,
    facts.level ?? 0,
    valueLevel(optionsIn(stage), spec?.options.type),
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

/** An option counts even if it is null, because an earlier router refuses its name. */
function valueLevel(value: unknown, type: OptionType | undefined): number {
  if (type === undefined) return 0;
  const own = type.levelOf?.(value) ?? 0;
  if (typeof value === "string") {
    const isLater = type.kind === "integer" || type.kind === "duration"
      ? hasReference(value)
      : referencesOf(value).some(({ fallback }) => fallback !== undefined);
    return Math.max(own, isLater ? laterReferencesLevel : 0);
  }
  const inner = Object.entries(value ?? {}).map(([name, each]) =>
    valueLevel(
      each,
      type.kind === "group"
        ? type.fields[name]?.type
        : "item" in type
        ? type.item
        : undefined,
    )
  );
  return Math.max(own, highest(inner));
}

function highest(levels: readonly number[]): number {
  return levels.reduce((a, b) => Math.max(a, b), 0);
}
