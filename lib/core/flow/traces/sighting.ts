/** The types that say where a record is in a flow. */
import type { RecordState } from "../../../../proto/messages/trace.ts";
import type { RecordIds } from "../../../../proto/record_ids.ts";
import type { Failure } from "../failure.ts";

/** Identifies a record of a source. */
export interface RecordName {
  readonly sourceId: string;
  readonly partition: number;
  readonly sequenceNumber: bigint;
}

/** A branch of a record in a stage. */
export interface Sighting {
  readonly slot: number;
  readonly state: RecordState;
  /** By the monotonic clock. Undefined if the record is there since its arrival. */
  readonly sinceMs?: number | undefined;
  readonly attempts?: number;
  /** The last failure of the record itself. */
  readonly failure?: Failure | undefined;
  /** Serializes the record, if the stage has yet to finish it. Only valid until the flow continues. */
  readonly read?: (() => Uint8Array) | undefined;
}

/** Tests whether id `i` belongs to the wanted record. */
export type IdTest = (ids: RecordIds, i: number) => boolean;

export function idTestOf(
  { sourceId, partition, sequenceNumber }: RecordName,
): IdTest {
  const low = Number(sequenceNumber & 0xffff_ffffn);
  return (ids, i) =>
    ids.sequenceLows[i] === low && ids.partitions[i] === partition &&
    ids.sourceIds[i] === sourceId && ids.sequence(i) === sequenceNumber;
}
