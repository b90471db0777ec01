// Pure: no I/O, no clock, no randomness.
/**
 * Decides what a mirror gets if a transform drops an update or a delete. The mirror must have the rows that the
 * transform keeps as inserts, as after a copy. So the stage sends the row once more, as an insert:
 *
 *   dropped     the insert is dropped too     the insert is kept
 *   an update   the mirror gets a delete      the mirror gets that result
 *   a delete    the mirror gets a delete      nothing, because the transform drops deletes on purpose
 */
import type { Record } from "../../../../proto/messages/common.ts";
import { recordCodec } from "../../../../proto/shared_codecs.ts";
import {
  asDelete,
  asInsert,
  type RowChange,
  rowChangeOf,
} from "../../../data/change_forms.ts";
import type { RecordView } from "../../../../proto/record_view.ts";

/** The form of a dropped change in its next call. The stage answers a call of deletes itself. */
export type ChangeForm = "insert" | "delete";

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
    return form === "insert" ? asInsert(change) : asDelete(change);
  }

  /** True if the call only asks about a deleted row. Then neither an output nor a failure counts. */
  isQuestion(position: number): boolean {
    const [change, form] = this.#changes.get(position) ?? [];
    return form === "insert" && change!.op === "delete";
  }

  /** Notes that the transform has dropped record `i`. Returns true if its position needs another call. */
  drop(position: number, view: RecordView, i: number): boolean {
    const known = this.#changes.get(position)?.[0];
    if (!known && view.recordTypes[i]!.endsWith(".insert")) return false;
    const change = known ?? rowChangeOf(recordCodec.decode(view.record(i)));
    if (!change) return false;
    this.#changes.set(position, [change, known ? "delete" : "insert"]);
    return true;
  }
}
