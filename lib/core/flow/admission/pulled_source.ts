/** What the flow knows of a stream that the router pulls. */
import type { Fence } from "../acks/fence.ts";
import type { Repair } from "../acks/inbound_batch.ts";
import type { ReadTrail } from "../acks/read_trail.ts";

/** A source that the router pulls from. It needs no credit. */
export interface PulledSource {
  readonly sourceId: string;
  /** Largest expected batch, in records. */
  readonly batchRecords: number;
  /** The limit for the records in flight of all streams of the source together. */
  readonly window?: { readonly records: number; readonly bytes: number };
  /** The limit for the records in flight of this stream, which the source keeps itself. */
  readonly inFlightMax?: number;
  /** True for a source with a port. Its senders retry what has got no answer, as producers do. */
  readonly hasSenders?: boolean;
  /** Defined if another router can take the source over. */
  readonly fence?: Fence | undefined;
  readonly repair?: Repair | undefined;
  readonly trail?: ReadTrail | undefined;
}
