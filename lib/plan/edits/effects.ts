/**
 * Decides what an edit does to data: what is read again, what is never read, and which state is left behind.
 * `apply`, its previews, `rollback`, `delete` and served files all get their lines here.
 */
import { quote } from "../../base/errors.ts";
import { recopyWayOut } from "../../mirror/options.ts";
import { needsEmptyBuffer } from "../buffer_checks.ts";
import { lackWarnings } from "../cursor_checks.ts";
import { needsWholeRows } from "../mirror_paths.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";
import { shownId } from "../shown_ids.ts";
import { isTwin } from "./edit.ts";
import type { Effect, Known } from "./effect.ts";
import { changedOption, type Source, sourcesIn } from "./inputs.ts";
import { workOf } from "./renames.ts";
import {
  findsPosition,
  handoverEffect,
  hasStarted,
  readSame,
  returnEffect,
  skipOf,
  sourceEffects,
} from "./source_effects.ts";
import { stageEffects, unusedEffects } from "./stage_effects.ts";
import {
  type PipelineConfig,
  StageType,
} from "../../../proto/messages/router.ts";

/** A creation has no `before`, and a deletion has no `plan`. */
export interface Change {
  readonly before?: Plan | undefined;
  readonly plan?: Plan | undefined;
  /** The kept versions of the pipeline, newest first. */
  readonly earlier?: readonly PipelineConfig[];
  /** The pipelines that can be this one under another id: older ones for a creation, and newer ones for a deletion. */
  readonly others?: readonly Plan[];
  /** The same among the deleted pipelines. */
  readonly deleted?: readonly Plan[];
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
  { earlier = [], others = [], deleted = [] }: Change,
  known: Known,
): readonly Effect[] {
  const olds = feedingSame(plan, [...others, ...deleted]);
  return sourcesIn(plan).flatMap((source) => {
    if (findsPosition(source, earlier, known)) {
      // `was` asks for that position. And a deletion has removed what its source had created.
      const isExpected = plan.config.was || source.stage.facts.creates;
      return isExpected ? [] : [returnEffect(source)];
    }
    const old = olds
      .find((each) => hasStarted(each, known) && isCopy(each, source, known));
    if (old === undefined) return [];
    const id = shownId(old.plan.config);
    const { text, skip } = handoverEffect(old, source, `pipeline ${quote(id)}`);
    if (deleted.includes(old.plan)) {
      // A named slot or group decides where the source starts, if it still exists.
      if (old.input.keeper && old.input.keeper === source.input.keeper) {
        return [];
      }
      const loss = skip ? ", so the data since the deletion is never read" : "";
      return [{ text: text + loss }];
    }
    return [{
      text,
      // The old pipeline can still read it. Its deletion makes the gap.
      skip: skip && { ...skip, gapAt: undefined, lasts: false },
      advice: renameAdvice(old.plan, plan),
    }];
  });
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
    .flatMap(sourcesIn);
}

/** Only the pipelines that share one of these names with `plan` matter among `others` and `deleted`. */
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
  if (!readSame(a, b, known)) return false;
  return a.input.names.length === 0
    ? workOf(a.stage.config) === workOf(b.stage.config)
    : !changedOption(a.input.selection, b.input.selection);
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
