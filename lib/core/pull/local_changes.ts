// Pure: no I/O, no clock, no randomness.
/** Finds the sources inside the router whose pulls must be checked. The other sources keep their pulls. */
import type { LocalSource } from "./local_source.ts";

interface Seen extends Pick<LocalSource, "partitions"> {
  readonly source: LocalSource;
  readonly mayPull: boolean;
  isOutdated: boolean;
}

export class LocalChanges {
  /** By source id. */
  readonly #seen: Map<string, Seen> = new Map();

  /** True if the routers share the partitions of this source. */
  isShared(sourceId: string): boolean {
    const seen = this.#seen.get(sourceId);
    return seen !== undefined && seen.partitions !== "local";
  }

  mark(sourceId: string): void {
    const seen = this.#seen.get(sourceId);
    if (seen) seen.isOutdated = true;
  }

  markAll(): void {
    for (const seen of this.#seen.values()) seen.isOutdated = true;
  }

  /** The sources that are new, changed or marked since the last call, by id. A removed source is undefined. */
  take(
    sources: readonly LocalSource[],
    mayPullOf: (sourceId: string) => boolean = () => true,
  ): ReadonlyMap<string, LocalSource | undefined> {
    const changes = new Map<string, LocalSource | undefined>();
    for (const source of sources) {
      const { sourceId, partitions } = source;
      const mayPull = mayPullOf(sourceId);
      const seen = this.#seen.get(sourceId);
      const isSame = seen?.source === source && !seen.isOutdated &&
        seen.partitions === partitions && seen.mayPull === mayPull;
      if (isSame) continue;
      this.#seen.set(sourceId, {
        source,
        partitions,
        mayPull,
        isOutdated: false,
      });
      changes.set(sourceId, source);
    }
    if (this.#seen.size === sources.length) return changes;
    const present = new Set(sources);
    for (const [sourceId, { source }] of this.#seen) {
      if (present.has(source)) continue;
      this.#seen.delete(sourceId);
      changes.set(sourceId, undefined);
    }
    return changes;
  }
}
