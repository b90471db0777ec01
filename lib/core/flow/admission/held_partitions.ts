/** Answers other routers that ask for the producers of partitions. */
import { SessionLink } from "./session_link.ts";
import type { Sources } from "./sources.ts";

/**
 * Finds the given partitions to which another connected producer pushes here. If two producers start at two routers
 * at the same time, the producer with the lower name wins.
 */
export async function heldPartitions(
  sources: Sources,
  name: string,
  partitions: readonly number[],
  producerId: string,
): Promise<readonly number[]> {
  const source = sources.find(name);
  if (source === undefined) return [];
  const rivals = partitions.flatMap((partition) => {
    const rival = sources.known(source, partition)?.producer;
    const isRival = rival instanceof SessionLink && rival.isThere &&
      rival.producerId !== producerId &&
      (rival.hasPushed || rival.producerId < producerId);
    return isRival ? [{ partition, rival }] : [];
  });
  await Promise.all(
    [...new Set(rivals.map(({ rival }) => rival))].map((each) => each.ping()),
  );
  return rivals.filter(({ rival }) => rival.isThere)
    .map(({ partition }) => partition);
}
