// Pure: no I/O, no clock, no randomness.
/**
 * The id of a recovered cluster is the id of the lost one, a plus sign, and a random mark. So two ids
 * show which cluster has replaced the other, whatever their members and terms are.
 */

/** The id of the cluster that a recovery makes. */
export function recoveredId(clusterId: string, mark: string): string {
  return `${clusterId}+${mark}`;
}

/** The id from the founding. No recovery changes it, so stored names use it. */
export function foundingId(clusterId: string): string {
  return clusterId.split("+")[0]!;
}

/** True if one or more recoveries have made `later` from `earlier`. */
export function replaces(later: string, earlier: string): boolean {
  return later.startsWith(`${earlier}+`);
}

export function isRecovered(clusterId: string): boolean {
  return clusterId !== foundingId(clusterId);
}
