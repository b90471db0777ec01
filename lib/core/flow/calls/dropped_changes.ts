// Pure: no I/O, no clock, no randomness.
/**
 * Decides what a mirror gets if a transform drops an update or a delete. The mirror must have the rows that the
 * transform keeps as inserts, as after a copy. So the stage sends the row once more, as an insert:
 *
 *   dropped                  the insert is dropped too     the insert is kept
 *   an update                the mirror gets a delete      the mirror gets that result
 *   a delete with its row    the mirror gets a delete      the stage asks further
 *   a delete with its key    the mirror gets a delete      the row stays
 *
 * The row stays if the transform keeps an insert of the bare key, or drops the delete even with the old row in `after`.
 * Otherwise no call shows a purpose, and the delete removes the row, as behind a row filter of PostgreSQL.
 */
import type { Record } from "../../../../proto/messages/common.ts";
import { recordCodec } from "../../../../proto/shared_codecs.ts";
import {
  asDelete,
  asFilledDelete,
  asInsert,
  asKeyInsert,
  type RowChange,
  rowChangeOf,
} from "../../records/change_forms.ts";
import type { RecordView } from "../../../../proto/record_view.ts";

type Answer = "dropped" | "kept" | "failed";

/** What follows an answer: another call, or nothing. */
export type FollowUp = "call" | "end";

/** The form of a dropped change in its next call. The stage answers a call of deletes itself. */
export type ChangeForm = "insert" | "key" | "filled" | "delete";

const records: { [Form in ChangeForm]: (change: RowChange) => Record } = {
  insert: asInsert,
  key: asKeyInsert,
  filled: asFilledDelete,
  delete: asDelete,
};

/** The form that follows each answer of the transform. Without one, the mirror gets nothing. */
const nextForms: { [_ in Answer]: { [Form in ChangeForm]?: ChangeForm } } = {
  dropped: { insert: "delete", key: "filled" },
  kept: { insert: "key", filled: "delete" },
  failed: { insert: "filled", key: "filled", filled: "delete" },
};

/** The dropped changes of one batch, by position. */
export class DroppedChanges {
  readonly #changes = new Map<number, [RowChange, ChangeForm]>();

  formAt(position: number): ChangeForm | undefined {
    return this.#changes.get(position)?.[1];
  }

  /** The first of these positions that have the same form. */
  alike(positions: Uint32Array): Uint32Array {
    const form = this.formAt(positions[0]!);
    const end = positions.findIndex((at) => this.formAt(at) !== form);
    return end < 0 ? positions : positions.subarray(0, end);
  }

  recordAt(position: number): Record {
    const [change, form] = this.#changes.get(position)!;
    return records[form](change);
  }

  /** True if the call only asks about a deleted row. Then neither an output nor a failure counts. */
  isQuestion(position: number): boolean {
    const [change, form] = this.#changes.get(position) ?? [];
    return change?.op === "delete" && form !== "delete";
  }

  /** Notes that the transform has dropped record `i`. */
  drop(position: number, view: RecordView, i: number): FollowUp {
    if (this.#changes.has(position)) return this.advance(position, "dropped");
    if (view.recordTypes[i]!.endsWith(".insert")) return "end";
    const change = rowChangeOf(recordCodec.decode(view.record(i)));
    if (change) this.#changes.set(position, [change, "insert"]);
    return change ? "call" : "end";
  }

  /** Notes the answer to a further call. */
  advance(position: number, answer: Answer): FollowUp {
    const [change, form] = this.#changes.get(position)!;
    const next = nextForms[answer][form];
    if (next) this.#changes.set(position, [change, next]);
    return next ? "call" : "end";
  }
}
