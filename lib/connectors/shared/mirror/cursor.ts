/** The place of a mirror in its batch. The engine and the target share it. */
import type { ConveyorError } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import {
  commitDigits,
  type SourceTable,
} from "../../../core/records/table_change.ts";
import { shownKeyBytesMax } from "../../../core/limits.ts";
import { ChangeReader } from "./changes/change_reader.ts";
import {
  MalformedChange,
  type Operation,
  type RowReader,
} from "./changes/rows.ts";
import { idOf } from "./migrations/descriptions.ts";
import {
  mirrorStop,
  type Misfit,
  misfitWords,
  recopyCommand,
  tableLabel,
  TableWait,
} from "./stops.ts";

export class ChangeCursor extends ChangeReader {
  index = 0;
  #lastIndexes: Map<SourceTable, number> | undefined;

  /** `timeoutMs` is the time for the batch, or 0 for no limit. */
  constructor(batch: BatchView, readonly timeoutMs: number) {
    super(batch);
  }

  /** Stops the mirror if record `i` has lost its position or its table. */
  moveTo(i: number): this {
    if (this.read(this.index = i)) return this;
    throw mirrorStop(
      `The mirror stops at a record of the type ${
        JSON.stringify(this.batch.recordType(i))
      }, which lacks the metadata "conveyor.position" or "conveyor.table". ` +
        "Let each service before the mirror keep the metadata",
    );
  }

  /** Goes to the index of the next record, without reading it. */
  advance(): void {
    this.index++;
  }

  /** The tables that have records from the cursor on. The first call costs a pass over the batch. */
  *tablesAhead(): Generator<SourceTable> {
    if (!this.#lastIndexes) {
      const reader = new ChangeReader(this.batch);
      this.#lastIndexes = new Map();
      for (let i = 0; i < this.batch.count && reader.read(i); i++) {
        this.#lastIndexes.set(reader.table, i);
      }
    }
    for (const [table, last] of this.#lastIndexes) {
      if (last >= this.index) yield table;
    }
  }

  /** The first record of each table from the cursor on, until the origin changes. The reader moves on. */
  *startsAhead(): Generator<ChangeReader> {
    const next = new ChangeReader(this.batch), seen = new Set<unknown>();
    for (let i = this.index; i < this.batch.count && next.read(i); i++) {
      const { table, notice } = next;
      if (seen.has(table) || notice?.kind === "commit") continue;
      if (table.origin !== this.table.origin) return;
      const id = idOf(table);
      if (!seen.has(id)) yield next;
      seen.add(table).add(id);
    }
  }

  /** True if record `i` and the next one are changes of one transaction. */
  goesOnAfter(i: number): boolean {
    if (i < 0 || i + 1 >= this.batch.count) return false;
    const reader = new ChangeReader(this.batch);
    const [own, next] = [i, i + 1].map((n) =>
      reader.read(n) && reader.isOpen && reader.notice?.kind !== "table" &&
      reader.position.slice(0, commitDigits)
    );
    return own !== false && own === next;
  }

  /** Reads the payload. Stops the mirror if it is no change. */
  operation(reader: RowReader): Operation {
    try {
      return reader.read(this.index);
    } catch (error) {
      throw this.blame(error);
    }
  }

  /** Turns a MalformedChange into the refusal of this record. Other errors stay as they are. */
  blame(error: unknown): unknown {
    return error instanceof MalformedChange
      ? this.refusal(
        `${error.message}. Mend the function or service that made it`,
      )
      : error;
  }

  /** The error that stops the mirror at this record. `reason` ends with the way out. */
  refusal(reason: string): ConveyorError {
    return mirrorStop(
      `The mirror stops at a change of table ${
        tableLabel(this.table)
      }${this.#withKey()}: ${reason}`,
    );
  }

  /** The same if only this table must wait. A new copy then also brings a row that was mended at the source. */
  wait(reason: string, pipelineId: string): TableWait {
    const { table } = this, command = recopyCommand(pipelineId, table);
    return new TableWait(
      table,
      `the target refuses a change${this.#withKey()}. If you mend the source, run "${command}". The server says: ${reason}`,
      this.refusal(reason).message,
    );
  }

  /** For a value that a type of the user's choice would change. */
  misfit(
    { column, type, text, wayOut }: Misfit,
    pipelineId: string,
  ): TableWait {
    const { table } = this, isCut = text.length > shownKeyBytesMax;
    const value = isCut ? `${text.slice(0, shownKeyBytesMax)}…` : text;
    return new TableWait(
      table,
      `${misfitWords(column, type)}, which cannot keep the value ${
        JSON.stringify(value)
      } of the row${this.#withKey()}. If you mend the source, run "${
        recopyCommand(pipelineId, table)
      }". ${wayOut}`,
    );
  }

  #withKey(): string {
    const key = this.batch.key(this.index);
    const shown = new TextDecoder().decode(key.subarray(0, shownKeyBytesMax)) +
      (key.length > shownKeyBytesMax ? "…" : "");
    return shown && ` with the key ${shown}`;
  }
}
