/**
 * Decides which sources of a stage are lost, even if its other sources work. A source that shuts down normally is not
 * lost, because that is how a scale-down looks. For two services "eu" and "us" with the name "shop":
 *
 *   the lease of "eu" expires      "eu" is lost, and "shop" had 2 sources
 *   the registry forgets "eu"      it stays lost
 *   "us" restarts                  it stays lost, because "shop" has 1 source
 *   "eu" or "eu-2" registers       nothing is lost
 */
import type { SourceReplica } from "../../core/cluster/state/source_presence.ts";
import { problemLookMs, sourceReturnMs } from "../../core/monitoring/limits.ts";

/** A source can seem alive for this long after its death. A service that registers meanwhile is its successor. */
const lateSignOfLifeMs = 2 * problemLookMs;
/** Lost sources of one stage that the cluster remembers. Further ones are not named. */
const lostSourcesMax = 100;

export interface LostSource
  extends Pick<SourceReplica, "sourceId" | "shares" | "family"> {
  /** The number of sources that its family had. */
  readonly familySize: number;
  /** False if it is only unhealthy, and can still shut down normally. */
  readonly isDead: boolean;
  /** The time from which it is a problem. Undefined once a service with a new id has replaced it. */
  readonly dueMs: number | undefined;
}

/** `committedMs` tells when a source has last delivered. */
export function lostSources(
  before: readonly LostSource[],
  replicas: readonly SourceReplica[],
  nowMs: number,
  committedMs: (sourceId: string) => number,
): LostSource[] {
  const failing = replicas.filter((it) => !isAlive(it) && !it.isDraining);
  if (before.length + failing.length === 0) return [];
  const alive = replicas.filter(isAlive);
  const byId = Map.groupBy(alive, (it) => it.sourceId);
  const byFamily = Map.groupBy(alive, (it) => it.family);
  const isServed = ({ sourceId, shares }: LostSource | SourceReplica) =>
    byId.get(sourceId)?.some((it) => it.shares >= shares);
  const isReplaced = ({ family, familySize }: LostSource) =>
    family !== undefined && (byFamily.get(family)?.length ?? 0) >= familySize;

  const lost = new Map(before.map((it) => [it.sourceId, it]));
  for (const replica of failing.filter((it) => !isServed(it))) {
    const { sourceId, shares, family } = replica;
    const isDead = replica.presence === "expired";
    const known = lost.get(sourceId);
    if (known) {
      lost.set(sourceId, { ...known, isDead: isDead || known.isDead });
    } else if (lost.size < lostSourcesMax) {
      const aliveMs = isDead
        ? lastAliveMs(replica, nowMs, committedMs(sourceId))
        : nowMs;
      const familySize = familySizeAt(aliveMs, replica, replicas, before);
      const dueMs = isDead ? nowMs : nowMs + sourceReturnMs;
      lost.set(sourceId, {
        sourceId,
        shares,
        family,
        familySize,
        isDead,
        dueMs,
      });
    }
  }
  const failingIds = new Set(failing.map((it) => it.sourceId));
  return [...lost.values()]
    .filter((it) => !isServed(it))
    .map((it) => isReplaced(it) ? { ...it, dueMs: undefined } : it)
    .filter(({ sourceId, isDead, dueMs }) =>
      failingIds.has(sourceId) || isDead && dueMs !== undefined
    );
}

function isAlive({ presence }: SourceReplica): boolean {
  return presence === "working" || presence === "pushing";
}

/**
 * The leader sees an expiry late, and the last records of a dead source are committed after its death. A quick
 * successor registers before both. But services that have started together are no successors of each other.
 */
function lastAliveMs(
  { leaseMs, registeredMs }: SourceReplica,
  nowMs: number,
  committedMs: number,
): number {
  const signMs = Math.max(nowMs - leaseMs, committedMs);
  const isYoung = signMs - registeredMs < sourceReturnMs;
  return isYoung ? signMs : signMs - lateSignOfLifeMs;
}

/** A service that has registered after `atMs` is a successor, and does not count. */
function familySizeAt(
  atMs: number,
  { sourceId, family }: SourceReplica,
  replicas: readonly SourceReplica[],
  lost: readonly LostSource[],
): number {
  const ids = new Set([sourceId]);
  for (const each of replicas) {
    if (each.family !== family || each.isDraining) continue;
    if (each.registeredMs <= atMs) ids.add(each.sourceId);
  }
  for (const each of lost.filter((it) => it.family === family)) {
    if (each.dueMs === undefined) ids.delete(each.sourceId);
    else ids.add(each.sourceId);
  }
  return ids.size;
}
