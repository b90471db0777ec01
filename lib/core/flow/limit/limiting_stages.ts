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
    if (isStopped(stage) || isSilent(stage)) continue;
    // The router that runs a relayed stage knows the reason.
    if (stage.settings.kind === "relay") continue;
    limits.set(stage.settings.index, reasonOf(stage));
  }
  for (const { settings } of catchingUp) limits.delete(settings.index);
  return limits;
}

/** True if the records of the stage wait only for another stage: a later one, or one at a router. */
export function isHeldBack(stage: StageFacts): boolean {
  if (stage.isTroubled) return false;
  return stage.settings.kind === "relay" ||
    stage.lacksRoom && stage.openCalls === 0;
}

/** Records also wait at a stage that keeps up, but only for their linger and for the calls before theirs. */
function isBehind(stage: StageFacts): boolean {
  const { lingerMs, recordsMax } = stage.settings.batch;
  const { callRecords, callMs, openCalls, queued, waitMs } = stage;
  if (callRecords === 0 || stage.backlogMs < lingerMs + backlogMs) return false;
  const fullRounds = queued / recordsMax / Math.max(1, openCalls);
  if (fullRounds >= backlogCalls && stage.backlogMs > callMs) return true;
  const usualMs = lingerMs + backlogCalls * callMs;
  if (stage.backlogMs < usualMs) return false;
  // Several calls leave a share of their queue to each other, so a short queue may never be empty.
  return openCalls <= 1 || fullRounds >= 1 || waitMs > usualMs;
}

/** The results of one long call make a backlog at a faster stage too, but it ends before the next results come. */
function isSlower(later: StageFacts, earlier: StageFacts): boolean {
  return isStopped(later) ||
    isBehind(later) && later.backlogMs > earlier.callMs;
}

/** The trouble of such a stage says why records wait. Short outages set a pace too, but a higher quota would not help. */
function isStopped({ isTroubled, isPaced, isUnreached }: StageFacts): boolean {
  return isPaced ? isUnreached : isTroubled;
}

/** No option helps a service that hangs. A low rate or quota makes long pauses too. */
export function isSilent(stage: StageFacts): boolean {
  if (stage.isAtRate || stage.isPaced) return false;
  const usualMs = Math.max(backlogMs, backlogCalls * stage.callMs);
  return stage.silentMs >= stage.settings.batch.lingerMs + usualMs;
}

export function laterStages(
  stages: readonly StageFacts[],
  { next }: StageFacts,
): readonly StageFacts[] {
  const reached = new Set(next);
  for (const index of reached) {
    for (const later of stages[index]!.next) reached.add(later);
  }
  return Array.from(reached, (index) => stages[index]!);
}
