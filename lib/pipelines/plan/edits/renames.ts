/**
 * Decides whose state each stage of an edited pipeline gets, and so its stored id.
 *
 * Version 1 has `a`, which is stored as `a`.
 * Version 2 has `{ id: b, was: a }`. It is stored as `a`, so it goes on where `a` was.
 * Version 3 also has a new `a`. That stored id is taken, so the new stage is stored as `a~2`.
 * Version 4 has `{ id: c, was: b }`, which is still stored as `a`. Version 5 can leave `was` out.
 */
import type {
  PipelineConfig,
  Stage,
} from "../../../../proto/messages/router.ts";
import { type FieldViolation, quote } from "../../../base/errors.ts";
import { type Identified, shownId, withStages } from "../shown_ids.ts";
import { Faults } from "../../../core/topology/faults.ts";
import { SettingReader } from "../../../core/topology/setting_reader.ts";
import type { Plan } from "../plan.ts";

/** What the cluster has stored under one pipeline id. */
export interface Past {
  readonly storedId: string;
  readonly present?: PipelineConfig | undefined;
  /** The kept versions, newest first. */
  readonly earlier: readonly PipelineConfig[];
  /** The version that a rollback brings back. */
  readonly restored?: PipelineConfig | undefined;
  /** True if a source with this stored id has ever run. A cursor outlives the history. */
  readonly hasRun: (stageId: string) => boolean;
}

export interface StoredForm {
  readonly config: PipelineConfig;
  readonly faults: readonly FieldViolation[];
}

/** The faults of `was` that need no cluster. */
export function wasFaults(written: PipelineConfig): readonly FieldViolation[] {
  const faults = new Faults(), read = new SettingReader(faults);
  for (const [at, part] of [written, ...written.stages].entries()) {
    const { id, was } = part, path = at === 0 ? "" : `stages[${at - 1}].`;
    if (part.shownId !== undefined) {
      const rule = 'must not be set: a rename needs "was"';
      faults.add(`${path}shown_id`, rule, part.shownId);
    }
    if (was === undefined) continue;
    read.name(`${path}was`, was, true);
    if (was === id) faults.add(`${path}was`, 'must differ from "id"', was);
    if (at > 0 && was.includes("/")) {
      faults.add(`${path}was`, 'must not contain "/"', was);
    }
  }
  return faults.list();
}

/** `written` is a valid pipeline in the long form. */
export function storedForm(written: PipelineConfig, past: Past): StoredForm {
  const present = past.present?.stages ?? [];
  const known = [present, ...past.earlier.map(({ stages }) => stages)].flat();
  const isKnown = (id: string): boolean =>
    known.some((each) => each.id === id) || past.hasRun(id);
  const owners = new Map<string, Stage>(), ids = new Map<Stage, string>();
  const claim = (wish: (stage: Stage) => string | undefined): void => {
    for (const stage of written.stages.filter((each) => !ids.has(each))) {
      const id = wish(stage);
      if (id === undefined || owners.has(id)) continue;
      owners.set(id, stage);
      ids.set(stage, id);
    }
  };
  const formerId = (stage: Stage): string | undefined => {
    const { id, was } = stage, same = shownAs(present, id);
    if (was === undefined) return undefined;
    if (same && isDone(stage, same, shownAs(present, was))) return same.id;
    // An older file comes back, in which the stage had this id and this `was`.
    const older = shownAs(known, id);
    const isOlder = !same && older?.was === was &&
      present.some((each) => each.id === older.id);
    if (isOlder) return older.id;
    return shownAs(known, was)?.id ?? (isKnown(was) ? was : same?.id ?? was);
  };
  claim(({ id }) => shownAs(past.restored?.stages ?? [], id)?.id);
  claim(formerId);
  claim(({ id }) => shownAs(present, id)?.id);
  claim(({ id }) => shownAs(known, id)?.id);
  claim(({ id }) => id);
  claim(({ id }) => freeId(id, (each) => owners.has(each) || isKnown(each)));

  const removed = present.filter(({ id }) => !owners.has(id));
  const faultOf = (stage: Stage): string | undefined => {
    const id = formerId(stage);
    if (id === undefined || past.restored) return undefined;
    if (!isKnown(id)) {
      const meant = removed.find((it) => it.stageType === stage.stageType);
      return meant &&
        `must be an earlier id of the stage, such as ${quote(shownId(meant))}`;
    }
    const owner = owners.get(id)!;
    if (owner !== stage) {
      return `must name a stage that ${quote(owner.id)} does not continue too`;
    }
    const former = present.find((each) => each.id === id) ?? stage;
    return former.stageType === stage.stageType
      ? undefined
      : "must name a stage of the same type";
  };
  return {
    config: withStages(
      storedAs(written, past.storedId),
      written.stages.map((stage) => storedAs(stage, ids.get(stage)!)),
    ),
    faults: written.stages.flatMap((stage, at) => {
      const rule = faultOf(stage);
      const description = `${rule}, found ${quote(stage.was)}`;
      return rule ? [{ field: `stages[${at}].was`, description }] : [];
    }),
  };
}

/** The stored form in a cluster that has never had the pipeline. */
export function firstPlan(written: Plan): Plan {
  const { config } = written, storedId = config.was ?? config.id;
  if (![config, ...config.stages].some(({ was }) => was)) return written;
  const past = { storedId, earlier: [], hasRun: () => false };
  return written.withConfig(storedForm(config, past).config);
}

/**
 * True if `was` names a rename that has happened already. `same` has the id of the stage now, and `former` has
 * its `was`. A swap and its reversal have equal ids, so the work of the stages tells them apart.
 */
function isDone(stage: Stage, same: Stage, former: Stage | undefined): boolean {
  const isSwapped = former?.id === stage.id || former?.was === stage.id;
  if (former && isSwapped && workOf(same) !== workOf(former)) {
    if (workOf(stage) === workOf(same)) return true;
    if (workOf(stage) === workOf(former)) return false;
  }
  return same.was === stage.was || same.id === stage.was && !isSwapped;
}

/** Equal for stages that do the same, whatever their ids. */
export function workOf(stage: Stage): string {
  return JSON.stringify([
    stage.stageType,
    stage.connector?.name,
    stage.connector?.options,
    stage.function?.code,
    stage.dedupe?.key,
    stage.address?.url,
    stage.serviceSelector?.serviceName,
  ]);
}

/** A stored id for a new pipeline or stage whose own id has the state of another. */
export function freeId(id: string, isTaken: (id: string) => boolean): string {
  for (let number = 2;; number++) {
    if (!isTaken(`${id}~${number}`)) return `${id}~${number}`;
  }
}

function shownAs(stages: readonly Stage[], id: string): Stage | undefined {
  return stages.find((stage) => shownId(stage) === id);
}

function storedAs<Part extends Identified>(part: Part, id: string): Part {
  return id === part.id ? part : { ...part, id, shownId: part.id };
}
