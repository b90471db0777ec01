/**
 * Raises many offsets by one command. A command that is malformed or exceeds the limit is refused
 * as a whole. Otherwise each offset is raised, or reported as lower or fenced.
 */
import { Code } from "../../../base/errors.ts";
import { partitionOffsetsMax } from "../limits.ts";
import type { SourceOffsets } from "../../../../proto/messages/state.ts";
import type { OffsetTables } from "./offset_tables.ts";
import { badId, noRoomFor, refuse } from "./rules.ts";
import type { Refused } from "./types.ts";

/** The offsets of one command, and the rules for raising them. */
export interface RaiseRequest {
  readonly tables: OffsetTables;
  readonly sources: readonly SourceOffsets[];
  readonly atMs: number;
  /** The key for the offsets of a source. */
  keyOf(sourceId: string): string;
  /** Decides whether the command can raise the offset of a partition, or why not. */
  judge(source: SourceOffsets, partition: number): "raise" | "fenced" | "lower";
  /** Called once for each source with raised offsets. */
  raised(sourceId: string, partitions: readonly number[]): void;
}

/** Offsets that were not raised, as positions in the command over all its sources. */
export interface RaiseResult {
  readonly lower: number[];
  readonly fenced: number[];
}

/** The reason to refuse the whole command, if any. */
export function badOffsets(
  { tables, sources, keyOf }: RaiseRequest,
): Refused | undefined {
  let more = 0;
  for (const source of sources) {
    const bad = badId("source_id", source.sourceId) ?? badColumns(source);
    if (bad) return bad;
    more += source.partitions.length;
  }
  if (tables.size + more <= partitionOffsetsMax) return undefined;
  // The search for existing partitions doubles the cost, so it runs only near the limit.
  more = 0;
  for (const { sourceId, partitions } of sources) {
    more += tables.missing(keyOf(sourceId), partitions);
  }
  return tables.size + more > partitionOffsetsMax
    ? noRoomFor("partition", "partitions", partitionOffsetsMax)
    : undefined;
}

/** Raises the offsets that `judge` allows. */
export function raiseOffsets(request: RaiseRequest): RaiseResult {
  const { tables, sources, atMs } = request;
  const lower: number[] = [];
  const fenced: number[] = [];
  let position = 0;
  for (const source of sources) {
    const { sourceId, partitions, offsets } = source;
    const key = request.keyOf(sourceId);
    const raised: number[] = [];
    for (let i = 0; i < partitions.length; i++, position++) {
      const partition = partitions[i]!;
      const verdict = request.judge(source, partition);
      if (verdict === "fenced") fenced.push(position);
      if (verdict === "lower") lower.push(position);
      if (verdict !== "raise") continue;
      const result = tables.raise(key, partition, offsets[i]!, atMs);
      if (result === "raised") raised.push(partition);
      else if (result === "lower") lower.push(position);
    }
    if (raised.length > 0) request.raised(sourceId, raised);
  }
  return { lower, fenced };
}

/** Refuses a source whose partitions and offsets differ in number. */
function badColumns(
  { partitions, offsets }: SourceOffsets,
): Refused | undefined {
  if (partitions.length === offsets.length) return undefined;
  return refuse(
    Code.InvalidArgument,
    "offsets",
    `must have one entry for each of ${partitions.length} partitions`,
    `${offsets.length} entries`,
  );
}
