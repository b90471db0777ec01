// Pure: no I/O, no clock, no randomness.
/** Finds the stages in which a replayed record can overwrite newer data. Such a replay needs a confirmation. */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { recordCodec } from "../../../proto/shared_codecs.ts";
import type { CompiledStage, Effect } from "../../core/topology/types.ts";
import { stagesBehind } from "./checks/edge_checks.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";
import { type LetterPlace, writtenId } from "./replay_start.ts";
import { Ids, shownId } from "./shown_ids.ts";

export interface ReplayHarm {
  /** Names the stage, and what an old record does there. */
  readonly text: string;
  /** True if only a record with a key can do it. */
  readonly needsKey: boolean;
}

/** What a router has learned from the work of a stage. */
export interface SeenOfStage {
  /** The target key that its server has named. */
  readonly parts?: readonly string[] | undefined;
  /** What its function has done. */
  readonly effect?: Effect | undefined;
}

/** The field of a request that confirms a replay. */
export const forceField = "force";

/**
 * The worst harm of a replay that starts at the stage `stageId`, or else at the source. Undefined if it has none.
 */
export function replayHarm(
  plan: Plan,
  stageId: string | undefined,
  seen: (stage: CompiledStage) => SeenOfStage = () => ({}),
): ReplayHarm | undefined {
  const reached = stageId === undefined
    ? plan.stages
    : stagesBehind(plan, [writtenId(stageId)]);
  const harms = reached.flatMap((planned) => {
    const stage = plan.pipeline?.stages.find(({ id }) => id === planned.id);
    const harm = stage && harmAt(planned, stage, seen(stage));
    if (!harm) return [];
    const id = quote(Ids.showing(plan.config).stage(planned.id));
    const place = `stage ${id} of pipeline ${quote(shownId(plan.config))}`;
    return { ...harm, text: `${place} ${harm.text}` };
  });
  return harms.find(({ needsKey }) => !needsKey) ?? harms[0];
}

/** Returns the function that finds the harm of each dead letter, in a run without a router. */
export function letterHarms(
  plan: Plan,
  fromSource: boolean,
): (letter: LetterPlace) => ReplayHarm | undefined {
  const byStage = new Map<string, ReplayHarm | undefined>();
  return ({ stageId, record, sourceRecord }) => {
    if (!byStage.has(stageId)) {
      byStage.set(stageId, replayHarm(plan, fromSource ? undefined : stageId));
    }
    const harm = byStage.get(stageId);
    const applies = !harm?.needsKey || hasKey(record) ||
      fromSource && hasKey(sourceRecord);
    return applies ? harm : undefined;
  };
}

function hasKey(record: Uint8Array | undefined): boolean {
  return record !== undefined && recordCodec.decode(record).key.length > 0;
}

export function unconfirmedReplay({ text }: ReplayHarm): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot replay dead letters: ${text}. To replay them anyway, add --force, or set "force" in a program`,
    { details: [{ field: forceField, description: text }] },
  );
}

function harmAt(
  { facts }: PlannedStage,
  { kind, selector, targetKey }: CompiledStage,
  seen: SeenOfStage,
): ReplayHarm | undefined {
  if (facts.overwrites) return { text: facts.overwrites, needsKey: false };
  if (targetKey === undefined) return undefined;
  const { from, parts } = targetKey;
  const known = from === "stage"
    ? parts
    : seen.parts ?? (from === "connector" ? parts : undefined);
  if (known?.length === 0) return undefined;
  const result = "so a replayed record may overwrite a newer one";
  if (known) {
    const text = `replaces records by ${known.join(", ")}, ${result}`;
    return { text, needsKey: known.every((part) => part === "key") };
  }
  if (seen.effect === "replaces" || selector.hosted && targetKey.needsKey) {
    return { text: `sends PUT or PATCH, ${result}`, needsKey: false };
  }
  if (kind === "transform" && seen.effect !== "writes") return undefined;
  const text =
    `gets records with a key, and has no "replaces_by: nothing", ${result}`;
  return { text, needsKey: true };
}
