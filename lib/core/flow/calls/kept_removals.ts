// Pure: no I/O, no clock, no randomness.
/** Keeps the outputs of a delete or of an updated key recognizable for sinks. Only another record type makes them ordinary records. */
import type { TransformResultView } from "../../../../proto/transform_result_view.ts";
import type { RecordView } from "../../../../proto/record_view.ts";
import { sharedFields } from "../../records/batch_builder.ts";
import { RecordRewriter } from "../../records/record_rewriter.ts";
import {
  changeStreamEntries,
  newKeyEntry,
  oldKeyEntry,
  removalOfType,
} from "../../records/removal_marks.ts";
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

  /** Undefined unless one of these records is a removal. */
  static of(
    batch: LaneBatch,
    positions: Uint32Array,
  ): KeptRemovals | undefined {
    let hasRemoval = false;
    batch.eachRange(positions, (view, from, to) => {
      const { recordTypes } = view;
      for (let i = from, isUpdate = false; i < to && !hasRemoval; i++) {
        const type = recordTypes[i]!;
        if (!isUpdate && i > from && type === recordTypes[i - 1]) continue;
        isUpdate = type.endsWith(".update");
        hasRemoval = marksOf(view, i) !== undefined;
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
    const metadata: Record<string, string> = {};
    for (const name of marksOf(view, index) ?? []) {
      const value = view.metadataValue(index, name);
      if (value !== undefined) metadata[name] = value;
    }
    const [mark] = Object.keys(metadata);
    for (let i = start; mark !== undefined && i < end; i++) {
      const type = outputs.recordTypes[i];
      const lacksEntry = type === recordType &&
        outputs.metadataValue(i, mark) === undefined;
      if (type !== "" && !lacksEntry) continue;
      this.#lacked.set(i, sharedFields({ recordType, metadata }));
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

/** The metadata entries that mark record `i` as a removal. Undefined for any other record. */
function marksOf(view: RecordView, i: number): readonly string[] | undefined {
  const type = view.recordTypes[i]!;
  if (removalOfType(type)) return changeStreamEntries;
  return type.endsWith(".update") && view.metadataBytes(i, oldKeyEntry)
    ? [oldKeyEntry, newKeyEntry]
    : undefined;
}
