/**
 * Sorts the records of a batch into whole transactions, and the start of one whose end has not arrived. It leaves
 * out repeats and the notice "commit".
 *
 * A migration needs a commit of its own, so the notice of a table moves ahead of its transaction. That is impossible
 * if the transaction has changed the table in an earlier form. Such a transaction is cut in two.
 */
import { digest } from "../../contract/digest.ts";
import { nameKey } from "../../placeholders/table_patterns.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import { viewOf } from "../../../../core/records/byte_writer.ts";
import {
  commitDigits,
  positionText,
  type SourceTable,
  tableText,
} from "../../../../core/records/table_change.ts";
import { ChangeReader } from "../changes/change_reader.ts";
import { idOf } from "../migrations/descriptions.ts";

/** A transaction whose end has not arrived. This form is stored. */
export interface OpenTransaction {
  /** Of its last change. */
  readonly position: string;
  /** By a digest of each description that its changes have. */
  readonly tables: { readonly [form: string]: FirstChange };
}

type FirstChange = readonly [id: string, name: string, position: string];

/** Each list has indexes of records. The lists are written in this order. */
export interface Sorted {
  /** Notices that must come before the kept changes. */
  readonly ahead: number[];
  /** The rest of the kept transaction. Undefined unless that has ended. */
  rest?: number[];
  readonly whole: number[];
  /** The changes of `open`. */
  unfinished: number[];
  open?: OpenTransaction;
  hasTableNotice?: true;
  /** Each start of a copy that was left out as a repeat, with the position that it was below. */
  lateCopies?: (readonly [index: number, reached: string])[];
  /** The sorted records. The next one has another origin, or lacks its metadata. */
  count: number;
}

const encoder = new TextEncoder();

/** It can lower the position of a notice in the bytes of the batch. */
export function sortRecords(
  batch: BatchView,
  origin: string,
  kept: OpenTransaction | undefined,
): Sorted {
  const sorted: Sorted = { ahead: [], whole: [], unfinished: [], count: 0 };
  const reader = new ChangeReader(batch), changed = new ChangedTables(batch);
  const highest = encoder.encode(kept?.position ?? positionText(0n, 0));
  const last = viewOf(highest), { view } = batch;
  let isKept = kept !== undefined, takenAt = 0;
  changed.reset(kept?.tables);
  const endTransaction = (): void => {
    if (isKept) sorted.rest = sorted.unfinished.slice();
    else for (const i of sorted.unfinished) sorted.whole.push(i);
    isKept = false;
    sorted.unfinished.length = 0;
    changed.reset();
  };
  for (let i = 0; i < batch.count; sorted.count = ++i) {
    if (!reader.read(i) || reader.table.origin !== origin) break;
    const { notice, isOpen, positionAt } = reader;
    // The rows of a chunk share their metadata.
    if (positionAt === takenAt && !isOpen) {
      sorted.whole.push(i);
      continue;
    }
    const order = orderOf(view, positionAt, last);
    if (order === "later" || order === "same" && !isOpen) endTransaction();
    if (notice?.kind === "table") {
      const position = changed.placeOf(reader, sorted.unfinished);
      if (!position) endTransaction();
      else encoder.encodeInto(position, batch.bytes.subarray(positionAt));
      (isKept ? sorted.ahead : sorted.whole).push(i);
      sorted.hasTableNotice = true;
    } else if (order === "repeat" && notice?.kind === "copy") {
      (sorted.lateCopies ??= []).push([i, new TextDecoder().decode(highest)]);
    } else if (order !== "repeat" && notice?.kind !== "commit") {
      (isOpen ? sorted.unfinished : sorted.whole).push(i);
      takenAt = positionAt;
      for (let at = 0; at < highest.length; at += 4) {
        last.setInt32(at, view.getInt32(positionAt + at));
      }
    }
  }
  if (isKept || sorted.unfinished.length > 0) {
    const position = new TextDecoder().decode(highest);
    sorted.open = { position, tables: changed.after(sorted.unfinished) };
  }
  return sorted;
}

/** Compares the position at `at` with the last one. "same" is in its transaction, and not before it. */
function orderOf(
  view: DataView,
  at: number,
  last: DataView,
): "repeat" | "same" | "later" {
  for (let n = 0; n < last.byteLength; n += 4) {
    const difference = view.getInt32(at + n) - last.getInt32(n);
    if (difference < 0) return "repeat";
    if (difference > 0) return n < commitDigits ? "later" : "same";
  }
  return "same";
}

/** The tables that the open transaction has changed. Most transactions end before anything asks for them. */
class ChangedTables {
  readonly #reader: ChangeReader;
  readonly #forms = new Map<SourceTable, string>();
  #tables: Record<string, FirstChange> | undefined;
  #known = 0;

  constructor(batch: BatchView) {
    this.#reader = new ChangeReader(batch);
  }

  reset(tables?: OpenTransaction["tables"]): void {
    this.#tables = tables && { ...tables };
    this.#known = 0;
  }

  /** `changes` has only grown since the last call. */
  after(changes: readonly number[]): OpenTransaction["tables"] {
    const reader = this.#reader, tables = this.#tables ??= {};
    for (; this.#known < changes.length; this.#known++) {
      reader.read(changes[this.#known]!);
      const { table } = reader;
      tables[this.#formOf(table)] ??= [
        idOf(table),
        nameKey(table),
        reader.position,
      ];
    }
    return tables;
  }

  /**
   * The position for a notice that moves ahead of these changes. It is not behind a change of its table, because
   * the engine would take that for a repeat. Undefined if the notice cannot move.
   */
  placeOf(
    { table, position }: ChangeReader,
    changes: readonly number[],
  ): string | undefined {
    const id = idOf(table), name = nameKey(table);
    let place = position;
    for (const [form, first] of Object.entries(this.after(changes))) {
      if (first[0] !== id && first[1] !== name || first[2] >= position) {
        continue;
      }
      if (form !== this.#formOf(table)) return undefined;
      place = first[2];
    }
    return place;
  }

  #formOf(table: SourceTable): string {
    const forms = this.#forms;
    if (!forms.has(table)) {
      forms.set(table, digest([tableText(table)]).slice(0, 16));
    }
    return forms.get(table)!;
  }
}
