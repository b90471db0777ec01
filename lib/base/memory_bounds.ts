// Pure: no I/O, no clock, no randomness.
/** Finds the memory limit in the files of control groups, and shares it between the places that hold records. */

const mib = 1024 * 1024;

/** If stuck sources have taken the room, a further source may still take this share of the reserve that is left. */
export const floorShare = 1 / 128;
/** A source that holds little may take this share for one batch. So large batches always leave room for smaller ones. */
export const loneBatchShare = 1 / 4;

export interface MemoryBounds {
  readonly limitBytes: number;
  /** Records in the flow. The ports of sources can hold as much again. */
  readonly bufferBytes: number;
  /** One record. It has several copies at once on its way through a transform to two sinks. */
  readonly recordBytes: number;
  /** Connections of one gRPC port. Each takes about 60 KB with its first stream. */
  readonly connections: number;
  /** Further records in the flow, if stuck sources hold those. */
  readonly reserveBytes: number;
  /** Pushed batches that wait for room in the flow, and gRPC messages that a server has not read. */
  readonly waitingBytes: number;
  /** The heap of one Worker, and the memory of one function. */
  readonly heapMib: number;
  /** Workers for one connector and role. */
  readonly workers: number;
}

/**
 * The code of a router with two connectors takes about 192 MiB under load. Records get a fifth of the rest,
 * because they are copied on their way, and V8 frees the copies late.
 */
export function boundsWithin(limitBytes: number): MemoryBounds {
  const spareMib = Math.floor(limitBytes / mib) - 192;
  const bufferBytes = Math.max(24, Math.floor(spareMib / 5)) * mib;
  return {
    limitBytes,
    bufferBytes,
    recordBytes: Math.floor(bufferBytes / mib / 3) * mib,
    connections: Math.ceil(4 * limitBytes / mib),
    reserveBytes: Math.max(16, Math.floor(spareMib / 5)) * mib,
    waitingBytes: bufferBytes / 4,
    heapMib: Math.max(64, spareMib),
    workers: Math.max(1, Math.floor(limitBytes / (512 * mib))),
  };
}

/** The lowest limit of the control group of this process and its parents, in version 2 or 1. Infinity without one. */
export function groupLimit(read: (path: string) => string | undefined): number {
  const groups = read("/proc/self/cgroup") ?? "";
  const v1 = /^\d+:(?:[^:]*,)?memory(?:,[^:]*)?:(.*)$/m.exec(groups);
  const [root, file] = v1
    ? ["/sys/fs/cgroup/memory", "memory.limit_in_bytes"]
    : ["/sys/fs/cgroup", "memory.max"];
  const path = (v1 ?? /^0::(.*)$/m.exec(groups))?.[1] ?? "";
  // A container can have its own group at the root, whatever the path says.
  const folders = [root];
  for (const name of path.split("/")) {
    if (name) folders.push(`${folders.at(-1)}/${name}`);
  }
  return Math.min(...folders.map((at) => asLimit(read(`${at}/${file}`))));
}

/** No limit is written as "max", as 0, or as a huge number. */
export function asLimit(bytes: string | number | undefined): number {
  return Number(bytes) > 0 && Number(bytes) < 2 ** 53
    ? Number(bytes)
    : Infinity;
}
