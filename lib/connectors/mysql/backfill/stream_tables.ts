/** Follows the changes of a source with `existing_rows`. It gives each its position and its table, and shows it to the copier. */
import type { Log } from "../../../base/log.ts";
import type { BatchBuilder } from "../../../core/records/batch_builder.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import type { ChangeMarks } from "../../shared/mirror/backfill/change_marks.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import type { GtidSet } from "../binlog/gtid_set.ts";
import type { Cells } from "../binlog/rows.ts";
import type { TableMap } from "../binlog/table_map.ts";
import type { Words } from "../binlog/words.ts";
import { isDate } from "../changed_values.ts";
import type {
  ChangeObserver,
  NoticeWriter,
  RowWatcher,
} from "../changes/observer.ts";
import type { StreamTable } from "../changes/stream_table.ts";
import type { Transaction } from "../changes/transactions.ts";
import { admit } from "./admission.ts";
import type { MySqlCopier, MySqlForms } from "./copier.ts";
import type { Rules } from "./copy_state.ts";
import { type DescribedTable, describeTable } from "./described_table.ts";
import { commitOf } from "./positions.ts";
import { UnloggedRows } from "./unlogged_rows.ts";

interface Sent {
  readonly described: DescribedTable;
  readonly filter: RowWatcher | undefined;
}

export class StreamTables implements ChangeObserver {
  readonly #copier: MySqlCopier;
  readonly #rules: Rules;
  readonly #marks: ChangeMarks<MySqlForms>;
  readonly #sent = new WeakMap<TableName, Sent>();
  readonly #unlogged: UnloggedRows;

  constructor(
    copier: MySqlCopier,
    rules: Rules,
    readonly server: number,
    marks: ChangeMarks<MySqlForms>,
    log: Log,
  ) {
    this.#marks = marks;
    this.#unlogged = new UnloggedRows(copier, rules, log);
    this.#copier = copier;
    this.#rules = rules;
  }

  describe(table: StreamTable): StreamTable | undefined {
    if (table.key.length === 0 && this.#rules.takesKeyless) return undefined;
    const copier = this.#copier,
      { state, sent } = admit(copier.state, table, this.#rules);
    copier.state = state;
    if (!sent) return undefined;
    const described = describeTable(state, sent);
    this.#sent.set(sent, {
      described,
      filter: zeroKeyFilter(sent, () => copier.noteZeroKey(sent.id)),
    });
    return sent;
  }

  keyWatcher(table: StreamTable): ((key: Uint8Array) => void) | undefined {
    const chunk = this.#copier.chunkOf(this.#sent.get(table)!.described.id);
    return chunk && ((key) => chunk.drop(key));
  }

  rowWatcher(table: TableMap, add?: NoticeWriter): RowWatcher | undefined {
    return this.#unlogged.watcher(table, (tables, notice) => {
      const all = tables.map((it) => this.#copier.describe(it));
      const last = tables.at(-1)!, described = all.at(-1)!;
      for (const each of all) this.#marks.tables.set(each.text, each);
      this.#sent.set(last, { described, filter: undefined });
      add!(last, JSON.stringify(notice));
    });
  }

  rowFilter(table: StreamTable): RowWatcher | undefined {
    return this.#sent.get(table)!.filter;
  }

  finish(
    batch: BatchBuilder,
    table: TableName,
    { start, rows: nth }: Transaction,
  ): void {
    const { described } = this.#sent.get(table)!;
    const { state } = this.#copier, commit = commitOf(state, start.number);
    this.#marks.mark(batch, described, state, commit, nth);
  }

  statement(words: Words, { start }: Transaction): void {
    this.#copier.statement(words, `${start.number}`);
  }

  pausesAt(done: GtidSet): boolean {
    return this.#copier.pausesAt(done);
  }
}

function zeroKeyFilter(
  { keyColumns }: StreamTable,
  onFound: () => void,
): RowWatcher | undefined {
  const dates = keyColumns.filter(isDate), out = new ByteWriter();
  const isZero = (view: DataView, cells: Cells): boolean =>
    dates.some(({ index, write }) =>
      write(out, view, cells[2 * index]!, cells[2 * index + 1]!) === false
    );
  return dates.length === 0 ? undefined : ({ op, view }, before, after) => {
    out.length = 0;
    const isFound = op !== "insert" && isZero(view, before) ||
      op !== "delete" && isZero(view, after);
    if (isFound) onFound();
    return isFound;
  };
}
