/** Gives each change its position and its table, and notes what the changes of a batch need. A change allocates nothing. */
import {
  type BatchBuilder,
  sharedFields,
} from "../../../../core/records/batch_builder.ts";
import { viewOf } from "../../../../core/records/byte_writer.ts";
import {
  changeEntry,
  positionText,
} from "../../../../core/records/table_change.ts";
import type { Commits } from "./commits.ts";
import type { Forms } from "./copier.ts";

/** The entry with a position ends with its 24 digits. */
const positionEntry = viewOf(
  sharedFields({ metadata: { [changeEntry.position]: positionText(0n, 0) } }),
);

export class ChangeMarks<F extends Forms> {
  /** Of the batch's first change. */
  position = "";
  /** The tables that need a notice before the batch, by their texts. */
  readonly tables = new Map<string, F["table"]>();
  /** The state of the copy after the record `from`, and after the later ones. */
  readonly states: { from: number; state: F["state"] }[] = [];
  readonly #entries = new WeakMap<F["table"], DataView>();

  constructor(private readonly commits: Commits) {}

  /** Adds to the open record of the batch. It is the `nth` change of this commit. */
  mark(
    { fields, count }: BatchBuilder,
    table: F["table"],
    state: F["state"],
    commit: number,
    nth: number,
  ): void {
    fields.range(positionEntry, 0, positionEntry.byteLength);
    const { bytes, length } = fields, { states } = this;
    writeHex(bytes, length - 16, commit / 2 ** 32 | 0);
    writeHex(bytes, length - 8, commit % 2 ** 32 | 0);
    writeHex(bytes, length, nth);
    const entry = this.#entries.get(table) ?? this.#entryOf(table);
    this.commits.mark(fields.range(entry, 0, entry.byteLength));
    if (count === 0) this.position = positionText(BigInt(commit), nth);
    this.tables.set(table.text, table);
    if (states.at(-1)?.state !== state) states.push({ from: count, state });
  }

  #entryOf(table: F["table"]): DataView {
    const metadata = { [changeEntry.table]: table.text };
    const entry = viewOf(sharedFields({ metadata }));
    this.#entries.set(table, entry);
    return entry;
  }
}

/** Writes the digits of 32 bits before `end`, over zeros. */
function writeHex(bytes: Uint8Array, end: number, value: number): void {
  for (let at = end - 1, rest = value; rest !== 0; at--, rest >>>= 4) {
    bytes[at] = "0123456789abcdef".charCodeAt(rest & 15);
  }
}
