/**
 * Chooses the pod for a sidecar's stage that sends all its calls to one pod.
 *
 *   The hash ranks the pods B, A. The first call passes in B, so the stage keeps B.
 *   C starts, and the ranks are C, B, A. The stage still calls B, and waits for B after a failed call.
 *   B stops. The next call passes in C, so the stage keeps C.
 */
import { hashPair, hashText } from "../../core/cluster/registry/rendezvous.ts";
import type { Listing } from "../../core/cluster/state/listings.ts";
import type {
  InstanceRequest,
  Picked,
  ServedKind,
  ServedStage,
} from "../../core/flow/ports.ts";
import type { ReplicaSet } from "../../core/replicas/replica_set.ts";

export class PodSets {
  /** The replicas of each pod, the preferred pod first. */
  readonly #ranked: ReplicaSet[] = [];
  readonly #byInstance: Map<string | undefined, ReplicaSet> = new Map();
  readonly #own: ReplicaSet | undefined;

  constructor(
    { pipelineId, stageId }: ServedStage,
    ownId: string,
    healthy: readonly Listing[],
    setOf: (inPod: readonly Listing[]) => ReplicaSet,
  ) {
    // The placement has the same hash, so the calls go to the pod that the assignment names.
    const key = [pipelineId, stageId, ownId].map(hashText).reduce(hashPair);
    const score = (id: string): number =>
      id === ownId ? Infinity : hashPair(key, hashText(id));
    const pods = [...Map.groupBy(healthy, ({ pod }) => pod!.sidecarId)];
    for (const [id, inPod] of pods.sort(([a], [b]) => score(b) - score(a))) {
      const set = setOf(inPod);
      this.#ranked.push(set);
      for (const each of inPod) this.#byInstance.set(each.id, set);
      if (id === ownId) this.#own = set;
    }
  }

  /** "unaccepted" if no healthy replica accepts the type of the record. */
  pick<Kind extends ServedKind>(request: InstanceRequest<Kind>): Picked<Kind> {
    const kept = this.#byInstance.get(request.keptId);
    const picked = kept
      ? firstOf(this.#own ? [this.#own, kept] : [kept], request)
      : "unaccepted";
    return picked === "unaccepted" ? firstOf(this.#ranked, request) : picked;
  }
}

function firstOf<Kind extends ServedKind>(
  pods: readonly ReplicaSet[],
  request: InstanceRequest<Kind>,
): Picked<Kind> {
  let isAccepted = false;
  for (const pod of pods) {
    const picked = pod.pick(request);
    if (picked === undefined) isAccepted = true;
    else if (picked !== "unaccepted") return picked;
  }
  return isAccepted ? undefined : "unaccepted";
}
