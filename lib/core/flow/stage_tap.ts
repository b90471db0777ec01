// Pure: no I/O, no clock, no randomness.
/** Copies a bounded sample of the records that pass a stage. A stage never waits for a tap. */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import type { TailedRecord } from "../../../proto/messages/tail.ts";
import type { RecordView } from "../../../proto/record_view.ts";
import { recordCodec } from "../../../proto/shared_codecs.ts";
import { tailBytesPerSecondMax, tailRecordBytesMax } from "../limits.ts";
import type { RecordFilter } from "../topology/record_filter.ts";
import type { Records } from "./record_buffer.ts";

export interface TapSample {
  readonly records: MessageInit<TailedRecord>[];
  readonly skipped: bigint;
  /** Why the filter has failed on a record, if it has. */
  readonly untestedReason?: string;
}

/** The sample of one reader. */
export class StageTap {
  readonly pipelineId: string;
  readonly stageId: string;
  readonly filter: RecordFilter | undefined;
  readonly #perSecond: number;
  #records: MessageInit<TailedRecord>[] = [];
  #skipped = 0;
  #untestedReason = "";
  #recordsLeft: number;
  #bytesLeft = tailBytesPerSecondMax;

  constructor(
    pipelineId: string,
    stageId: string,
    perSecond: number,
    filter?: RecordFilter,
  ) {
    this.filter = filter;
    this.pipelineId = pipelineId;
    this.stageId = stageId;
    this.#perSecond = this.#recordsLeft = perSecond;
  }

  offer(view: RecordView, offered: Records): void {
    const records = this.#matching(view, offered);
    const count = records === "all" ? view.count : records.length;
    let n = 0;
    for (; n < count && this.#recordsLeft >= 1 && this.#bytesLeft > 0; n++) {
      const i = records === "all" ? n : records[n]!;
      const bytes = view.ends[i]! - view.starts[i]!;
      this.#records.push(
        bytes > tailRecordBytesMax
          ? { record: startOf(view, i), wholeBytes: bytes }
          : { record: recordCodec.decode(view.record(i)) },
      );
      this.#recordsLeft--;
      this.#bytesLeft -= Math.min(bytes, tailRecordBytesMax);
    }
    this.#skipped += count - n;
  }

  /** Returns the sample, and makes room for `seconds` more. So nothing piles up for a slow reader. */
  take(seconds: number): TapSample {
    const sample = {
      records: this.#records,
      skipped: BigInt(this.#skipped),
      ...this.#untestedReason && { untestedReason: this.#untestedReason },
    };
    const refilled = (left: number, rate: number): number =>
      Math.min(rate, left + rate * seconds);
    this.#records = [];
    this.#skipped = 0;
    this.#untestedReason = "";
    this.#recordsLeft = refilled(this.#recordsLeft, this.#perSecond);
    this.#bytesLeft = refilled(this.#bytesLeft, tailBytesPerSecondMax);
    return sample;
  }

  /** The filter sees each record, so that a rare one is not lost in the sampling. */
  #matching(view: RecordView, records: Records): Records {
    const { filter } = this;
    if (filter === undefined) return records;
    const indexes = records === "all"
      ? Uint32Array.from({ length: view.count }, (_, i) => i)
      : records;
    return indexes.filter((i) => {
      const verdict = filter.test(view, i);
      if (typeof verdict === "string") this.#untestedReason ||= verdict;
      return verdict === true;
    });
  }
}

function startOf(view: RecordView, i: number): MessageInit<Record> {
  const { ids } = view;
  return {
    id: {
      sourceId: ids.sourceIds[i],
      partition: ids.partitions[i],
      sequenceNumber: ids.sequence(i),
    },
    recordType: view.recordTypes[i]!.slice(0, tailRecordBytesMax),
    payload: new Uint8Array(view.payload(i).subarray(0, tailRecordBytesMax)),
  };
}
