// Pure: no I/O, no clock, no randomness.
/**
 * A block in the flow. Each of its rows has an id and a size, as a record has, so acks, bounds and retries need not
 * know blocks. Whatever reads the content of a row gets its record, which is made then.
 */
import { RecordView } from "../../../proto/record_view.ts";
import { constantTexts } from "../../base/constant_column.ts";
import { hasPayloads } from "../records/blocks/block.ts";
import { recordBorders } from "../records/blocks/block_records.ts";
import {
  type NumberedBlock,
  readParts,
  serializedRecords,
  sliceOf,
} from "../records/blocks/block_wire.ts";

const none = new Uint8Array(0);
const typeColumn = constantTexts();

export class BlockView extends RecordView {
  /** The buffer of the block. `bytes` is empty, and `starts` and `ends` give only the size of each record. */
  readonly message: Uint8Array;
  readonly #rows: NumberedBlock;
  #records: RecordView | undefined;

  /** The message starts with one block. */
  constructor(message: Uint8Array) {
    super();
    this.message = message;
    const { block, first } = this.#rows = readParts(message).next()
      .value as NumberedBlock;
    const { count, shape } = block, sizes = recordBorders(block, first);
    this.starts = sizes.subarray(0, count);
    this.ends = sizes.subarray(1);
    this.ids.fill(first, count);
    this.recordTypes = typeColumn(shape.recordType ?? "", count);
  }

  get hasColumns(): boolean {
    return !hasPayloads(this.#rows.block.shape);
  }

  /**
   * What the limits of the flow count. Cells count as their records, so there is room to make those. Payloads do not
   * grow, and count as they are. So their source can read on while a large batch is written.
   */
  get countedBytes(): number {
    const { lines, numbers } = this.#rows.block;
    return this.hasColumns
      ? this.ends.at(-1)!
      : lines.length + numbers.byteLength;
  }

  /** The rows from `from` to before `to`. */
  rows(from: number, to: number): NumberedBlock {
    return { ...sliceOf(this.#rows, from, to), tail: this.tail };
  }

  override serialized(): RecordView {
    this.#records ??= new RecordView()
      .reset(serializedRecords(this.#rows)).addBatch();
    this.#records.tail = this.tail;
    return this.#records;
  }

  /** A dead letter or `tail` needs few records of a block. */
  override record(i: number): Uint8Array {
    if (this.#records) return this.serialized().record(i);
    const bytes = serializedRecords(this.rows(i, i + 1));
    return new RecordView().reset(bytes).addBatch().record(0);
  }

  override key(i: number): Uint8Array {
    return this.#rows.block.shape.key ? this.serialized().key(i) : none;
  }

  override keyHash(i: number): number | undefined {
    if (!this.#rows.block.shape.key) return undefined;
    return this.serialized().keyHash(i);
  }

  override payload(i: number): Uint8Array {
    return this.serialized().payload(i);
  }

  override idempotencyKey(i: number): Uint8Array {
    return this.serialized().idempotencyKey(i);
  }

  override eventTime(i: number): Uint8Array | undefined {
    return this.serialized().eventTime(i);
  }

  override metadata(i: number): Map<string, string> {
    return this.serialized().metadata(i);
  }

  override metadataValue(i: number, key: string): string | undefined {
    return this.#has(key) ? this.serialized().metadataValue(i, key) : undefined;
  }

  override metadataBytes(i: number, key: string): Uint8Array | undefined {
    return this.#has(key) ? this.serialized().metadataBytes(i, key) : undefined;
  }

  #has(key: string): boolean {
    const { metadata = {}, numbered } = this.#rows.block.shape;
    return key === numbered || Object.hasOwn(metadata, key);
  }
}
