// Pure: no I/O, no clock, no randomness.
/** What the order of a stage allows. */
import type { CompiledStage } from "../../topology/types.ts";

/** True if each healthy replica gets a lane. A mirror needs all its changes in order. */
export function isAutomatic(
  { followsReplicas, stopsAtFailure }: CompiledStage,
): boolean {
  return followsReplicas === true && !stopsAtFailure;
}

/**
 * True if records without a key can be in several calls at once. A target must get the records of a partition in
 * order, and so must a function, which can keep state, and the replica that a hash or a group chooses.
 */
export function sharesKeyless(stage: CompiledStage): boolean {
  const { kind, selector, targetKey, stopsAtFailure } = stage;
  return (kind === "lookup" || kind === "transform" && !selector.hosted) &&
    !targetKey && !stopsAtFailure && !isByKey(stage) && !isByPartition(stage);
}

/** True if a service with `any_order` may get several batches of a lane. A number in `parallelism` is the number of calls. */
export function allowsOverlap(stage: CompiledStage): boolean {
  return sharesKeyless(stage) && !stage.hasFixedLanes;
}

/** True if other pods may help with a backlog. A backlog must not decide in which pod records are stored. */
export function mayOverflow(stage: CompiledStage): boolean {
  return stage.kind !== "sink" && (isAutomatic(stage) || stage.parallelism > 1);
}

/** True if a sidecar sends all calls to one pod, whose service can keep state. One call at a time gains nothing from more pods. */
export function keepsPod(stage: CompiledStage): boolean {
  return stage.parallelism === 1 && !isAutomatic(stage) &&
    !stage.hasGivenBalance;
}

/** True if each partition of a group has its own lane, so that it waits only for its own member. */
export function isByPartition({ selector }: CompiledStage): boolean {
  return selector.loadBalance === "partition";
}

export function isByKey(
  { selector }: Pick<CompiledStage, "selector">,
): boolean {
  return selector.loadBalance === "consistent_hash";
}
