/** The offsets and watermarks that pulls read and report. */
import type { Watermark } from "../../../proto/messages/common.ts";

/** Offsets and watermarks of sources. */
export interface PullProgress {
  /**
   * The next sequence number for each partition of a source. The read sees every commit that was
   * answered. Partitions without a commit are missing.
   */
  positions(
    sourceId: string,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<number, bigint>>;
  /** The known watermark of a partition. */
  watermark(
    sourceId: string,
    partition: number,
  ): Pick<Watermark, "timestamp" | "position"> | undefined;
  /** Reports higher watermarks. */
  raise(watermarks: readonly Watermark[]): Promise<void>;
}
