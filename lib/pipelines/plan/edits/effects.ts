/**
 * Decides what an edit does to data: what is read again, what is never read, and which state is left behind.
 * `apply`, its previews, `rollback`, `delete` and served files all get their lines here.
 */
import { quote } from "../../../base/errors.ts";
import { recopyWayOut } from "../../../connectors/shared/mirror/options.ts";
import { needsEmptyBuffer } from "../checks/buffer_checks.ts";
import { lackWarnings } from "../checks/cursor_checks.ts";
import { needsWholeRows } from "../mirror_paths.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";
import { shownId } from "../shown_ids.ts";
import { isTwin } from "./edit.ts";
import type { Effect, Known } from "./effect.ts";
import { type Source, sourcesIn } from "./inputs.ts";
import { keyEffects } from "./key_effects.ts";
import { workOf } from "./renames.ts";
import {
  findsPosition,
  handoverHarm,
  hasStarted,
  readSame,
  returnEffect,
  selectSame,
  skipOf,
  sourceEffects,
} from "./source_effects.ts";
import { stageEffects, unusedEffects } from "./stage_effects.ts";
import {
  type PipelineConfig,
  StageType,
} from "../../../../proto/messages/router.ts";

/** A creation has no `before`, and a deletion has no `plan`. */
export interface Change {
  readonly before?: Plan | undefined;
  readonly plan?: Plan | undefined;
  /** The kept versions of the pipeline, newest first. */
  readonly earlier?: readonly PipelineConfig[];
  /** The pipelines that can be this one under another id: older ones for a creation, and newer ones for a deletion. */
  readonly others?: readonly Plan[];
}

/** Empty if the change touches no data. */
export function effectsOf(change: Change, known: Known): readonly Effect[] {
  const { before, plan, earlier = [] } = change;
  if (!plan) return deletionEffects(before!, change, known);
  if (!before) {
    return [
      ...creationEffects(plan, change, known),
      ...twinEffects(plan, change),
    ];
  }
  const resumed = before.stages.filter((it) => known.hasPosition(before, it));
  return [
    ...lateWasEffects(before.config, plan.config),
    ...sourceEffects(before, plan, earlier, known),
    ...stageEffects(before, plan, known),
    ...keyEffects(before, plan, known),
    ...bufferEffects(before, plan, known),
    ...unusedEffects(before, plan),
    ...lackWarnings(before, plan, new Set(resumed.map(({ id }) => id)))
      .map((text) => ({ text })),
  ];
}

/**
 * A source cannot read again what it has put into the buffer. It adds changes until the edit takes effect, so a buffer
 * that is empty now proves nothing.
 */
function bufferEffects(
  before: Plan,
  plan: Plan,
  known: Known,
): readonly Effect[] {
  if (!before.config.buffer || needsEmptyBuffer(before, plan)) return [];
  const mayLackValues = sourcesIn(before).some((old) => {
    const { id, facts } = old.stage;
    return facts.omitsValues && hasStarted(old, known) &&
      needsWholeRows(plan, id) && !needsWholeRows(before, id);
  });
  if (!mayLackValues) return [];
  return [{
    text:
      "Any update that the buffer holds from before this edit can lack its unchanged large values. " +
      "So a column that the new stage computes from such a value can be wrong in the mirror",
    advice: recopyWayOut(shownId(plan.config)),
  }];
}

/** A pipeline that has state of its own cannot take that of a deleted one. */
function lateWasEffects(
  before: PipelineConfig,
  config: PipelineConfig,
): readonly Effect[] {
  const { was } = config;
  if (!was || [before.was, before.id, shownId(before)].includes(was)) return [];
  return config.shownId ? [] : [{
    text: `The pipeline has its own state already, so any state of ${
      quote(was)
    } stays left behind in spite of "was"`,
  }];
}

function creationEffects(
  plan: Plan,
  { earlier = [], others = [] }: Change,
  known: Known,
): readonly Effect[] {
  const olds = feedingSame(plan, others);
  return sourcesIn(plan).flatMap((source) => {
    if (findsPosition(source, earlier, known)) {
      // `was` asks for that position. And a deletion has removed what its source had created.
      const isExpected = plan.config.was || source.stage.facts.creates;
      return isExpected ? [] : [returnEffect(source)];
    }
    const old = olds.find((each) =>
      hasStarted(each, known) && isCopy(each, source, known) &&
      isReplacedBy(each.plan, plan)
    );
    if (old === undefined) return [];
    const description = `must be ${
      quote(shownId(old.plan.config))
    }, because that pipeline has the same source and target. ${
      handoverHarm(source)
    }`;
    return [{ fault: { field: "was", description } }];
  });
}

/** Running pipelines that do different work can share a source and a target, and are no renames of each other. */
function isReplacedBy(old: Plan, plan: Plan): boolean {
  return !old.config.enabled || allWorkOf(old) === allWorkOf(plan);
}

/** Equal for pipelines that do the same, whatever their ids. */
function allWorkOf({ config: { stages, edges } }: Plan): string {
  const conditions = [
    ...edges.flatMap(({ condition }) => condition ?? []),
    ...stages.flatMap(({ routingRules }) => routingRules)
      .flatMap(({ condition }) => condition ?? []),
  ].map((condition) => JSON.stringify(condition));
  return JSON.stringify([...stages.map(workOf), ...conditions].sort());
}

/** True if a new pipeline sends the same data to a target of `old`, but does not get its position. It asks no cluster. */
export function takesOver(plan: Plan, old: Plan): boolean {
  return feedingSame(plan, [old]).some(({ stage }) =>
    plan.config.stages.map(workOf).includes(workOf(stage.config))
  );
}

/** A pipeline under a new id also lacks the state behind its sources. */
function twinEffects(plan: Plan, { others = [] }: Change): readonly Effect[] {
  const twin = others.find(({ config }) =>
    (config.buffer || config.stages.some(({ dedupe }) => dedupe)) &&
    isTwin(config, plan.config)
  );
  if (twin === undefined) return [];
  const state = twin.config.buffer ? "buffered records" : "keys of dedupe";
  return [{
    text: `Pipeline ${
      quote(shownId(twin.config))
    } has the same source and sink, and its ${state} are left behind there`,
    advice: renameAdvice(twin, plan),
  }];
}

function renameAdvice(old: Plan, { config }: Plan): string {
  const id = shownId(old.config);
  return `If this is a rename, keep ${
    quote(id)
  }, and add "was: ${id}" to the new file. If both exist already, first run: conveyor delete ${
    shownId(config)
  } --force`;
}

/** The sources of the other pipelines that share a target with `plan`. */
function feedingSame(plan: Plan, others: readonly Plan[]): readonly Source[] {
  const targets = targetsOf(plan);
  return others.filter(({ config }) => config.id !== plan.config.id)
    .filter((other) => !targets.isDisjointFrom(targetsOf(other)))
    .flatMap(sourcesIn).filter(({ input }) => !input.isMadeUp);
}

/** Only the pipelines that share one of these names with `plan` matter among `others`. */
export function sinkNames(plan: Plan): readonly string[] {
  const work = sinksOf(plan).map(({ config }) => workOf(config));
  return [...new Set([...targetsOf(plan), ...work])];
}

/** Many pipelines can feed one target, and each new one is compared with them. */
const knownTargets: WeakMap<Plan, ReadonlySet<string>> = new WeakMap();

function targetsOf(plan: Plan): ReadonlySet<string> {
  const targets = knownTargets.get(plan) ??
    new Set(sinksOf(plan).map(targetOf));
  knownTargets.set(plan, targets);
  return targets;
}

function targetOf({ config, facts: { writes, table } }: PlannedStage): string {
  const place = writes ?? table;
  return place ? JSON.stringify(place) : workOf(config);
}

function sinksOf({ stages }: Plan): readonly PlannedStage[] {
  return stages.filter(({ config }) => config.stageType === StageType.Sink);
}

/** Pipelines with different functions or queries often feed one target, and are no renames of each other. */
function isCopy(a: Source, b: Source, known: Known): boolean {
  return selectSame(a, b, known) &&
    (a.input.names.length > 0 ||
      workOf(a.stage.config) === workOf(b.stage.config));
}

/** A cursor outlives its pipeline. So data is lost only with a slot, or if an heir has started after it. */
function deletionEffects(
  before: Plan,
  { others = [] }: Change,
  known: Known,
): readonly Effect[] {
  const heirs = feedingSame(before, others).filter(({ input }) =>
    input.startsAtEnd
  );
  return sourcesIn(before).flatMap((old) => {
    const heir = heirs.find((each) => readSame(old, each, known));
    const { holdsLog, creates } = old.stage.facts;
    if (!holdsLog && !(heir && hasStarted(old, known))) return [];
    const gapAt = heir &&
      { pipelineId: heir.plan.config.id, stageId: heir.stage.id };
    return [{ skip: skipOf(old, { gapAt, ...creates && { place: creates } }) }];
  });
}
