// Pure: no I/O, no clock, no randomness.
/**
 * Finds the stages that limit a pipeline: one for each branch at most, and none if the pipeline keeps up.
 *
 *   file -> clean -> embed -> save
 *
 * `clean` has had a backlog for a minute, but the queue of `embed` is full. So `clean` only waits.
 * The oldest record of `embed` has waited for 50 s, and a call takes 2 s. So `embed` is behind.
 * `save` needs 6 s for a call, but each call takes all that waits. So it keeps up, and `embed` is the limit.
 */
import type { StageLimit } from "../../../../proto/messages/router.ts";
import { backlogCalls, backlogMs } from "../../limits.ts";
import { reasonOf } from "./limit_reason.ts";
import type { StageFacts } from "./stage_facts.ts";

/** The facts and the result are by the index of the stage. */
export function limitsOf(
  stages: readonly StageFacts[],
): ReadonlyMap<number, StageLimit> {
  const suspects = new Set(stages.filter(isBehind));
  const limits = new Map<number, StageLimit>();
  const catchingUp = new Set<StageFacts>();
  for (const stage of suspects) {
    const full = stage.next.map((at) => stages[at]!).filter((it) => it.isFull);
    for (const each of full) suspects.add(each);
    const later = laterStages(stages, stage);
    if (full.length > 0 || later.some((it) => isSlower(it, stage))) continue;
    for (const each of later) catchingUp.add(each);
    // The sidecar that runs a relayed stage knows the reason.
    if (isStopped(stage) || stage.settings.kind === "relay") continue;
    limits.set(stage.settings.index, reasonOf(stage));
  }
  for (const { settings } of catchingUp) limits.delete(settings.index);
  return limits;
}

/** True if the records of the stage wait only for another stage: a later one, or one in another sidecar. */
export function isHeldBack(stage: StageFacts): boolean {
  if (stage.isTroubled) return false;
  return stage.settings.kind === "relay" ||
    stage.lacksRoom && stage.openCalls === 0;
}

/** Records also wait at a stage that keeps up, but only for their linger and for the calls before theirs. */
function isBehind(stage: StageFacts): boolean {
  const { lingerMs, recordsMax } = stage.settings.batch;
  if (stage.callRecords === 0) return false;
  const usualMs = lingerMs + backlogCalls * stage.callMs;
  if (stage.backlogMs < Math.max(usualMs, lingerMs + backlogMs)) return false;
  return stage.waitMs > usualMs || stage.queued >= recordsMax * stage.openCalls;
}

/** The results of one long call make a backlog at a faster stage too, but it ends before the next results come. */
function isSlower(later: StageFacts, earlier: StageFacts): boolean {
  return isStopped(later) ||
    isBehind(later) && later.backlogMs > earlier.callMs;
}

/** The trouble of such a stage says why records wait. */
function isStopped({ isTroubled, isPaced }: StageFacts): boolean {
  return isTroubled && !isPaced;
}

function laterStages(
  stages: readonly StageFacts[],
  { next }: StageFacts,
): readonly StageFacts[] {
  const reached = new Set(next);
  for (const index of reached) {
    for (const later of stages[index]!.next) reached.add(later);
  }
  return Array.from(reached, (index) => stages[index]!);
}
