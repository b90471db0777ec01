// Pure: no I/O, no clock, no randomness.
/** Keeps the outputs of a delete recognizable for sinks. Only another record type makes them ordinary records. */
import type { TransformResultView } from "../../../../proto/transform_result_view.ts";
import { sharedFields } from "../../../data/batch_builder.ts";
import { RecordRewriter } from "../../../data/record_rewriter.ts";
import {
  changeStreamEntries,
  removalOfType,
} from "../../../data/removal_marks.ts";
import type { LaneBatch } from "./lane_batch.ts";

// Shared by all calls. A call does not wait while it uses it.
const marked = new RecordRewriter();

export class KeptRemovals {
  readonly #batch: LaneBatch;
  /** The serialized fields that an output lacks, by its index. */
  readonly #lacked = new Map<number, Uint8Array>();

  private constructor(batch: LaneBatch) {
    this.#batch = batch;
  }

  /** Undefined unless one of these records has the type of a removal. */
  static of(
    batch: LaneBatch,
    positions: Uint32Array,
  ): KeptRemovals | undefined {
    let hasRemoval = false;
    batch.eachRange(positions, ({ recordTypes }, from, to) => {
      for (let i = from; i < to && !hasRemoval; i++) {
        if (i > from && recordTypes[i] === recordTypes[i - 1]) continue;
        hasRemoval = removalOfType(recordTypes[i]!) !== undefined;
      }
    });
    return hasRemoval ? new KeptRemovals(batch) : undefined;
  }

  /** Sees the outputs of one record. */
  note(
    position: number,
    { outputs }: TransformResultView,
    start: number,
    end: number,
  ): void {
    const { view } = this.#batch.buffer(position);
    const index = this.#batch.indexes[position]!;
    const recordType = view.recordTypes[index]!;
    if (!removalOfType(recordType)) return;
    for (const name of changeStreamEntries) {
      const value = view.metadataValue(index, name);
      for (let i = start; value !== undefined && i < end; i++) {
        const type = outputs.recordTypes[i];
        const lacksEntry = type === recordType &&
          outputs.metadataValue(i, name) === undefined;
        if (type !== "" && !lacksEntry) continue;
        const metadata = { [name]: value };
        this.#lacked.set(i, sharedFields({ recordType, metadata }));
      }
    }
  }

  /** Adds what the outputs lack. Returns true if that has moved them to a new buffer. */
  mark({ outputs, badTexts }: TransformResultView): boolean {
    if (this.#lacked.size === 0) return false;
    marked.reset();
    for (let i = 0; i < outputs.count; i++) {
      marked.add(outputs, i, this.#lacked.get(i));
    }
    outputs.reset(marked.batch()).addBatch(0, marked.length, badTexts);
    return true;
  }
}
