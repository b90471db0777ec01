/** Writes the records of changes, with the payload of the `postgres` source. A row allocates nothing. */
import {
  BatchBuilder,
  metadataName,
  sharedFields,
} from "../../../core/records/batch_builder.ts";
import {
  append,
  ByteWriter,
  constant,
  viewOf,
} from "../../../core/records/byte_writer.ts";
import {
  changeEntry,
  noticePayload,
} from "../../../core/records/table_change.ts";
import type {
  ReadRecords,
  StageContext,
  TableName,
} from "../../shared/contract/contract.ts";
import { digest } from "../../shared/contract/digest.ts";
import { keyUpdateFields } from "../../shared/source/key_updates.ts";
import { sourceKey } from "../../shared/source/source_key.ts";
import { Bytes, DamagedBinlog } from "../binlog/bytes.ts";
import { writeJson } from "../binlog/json_value.ts";
import { type Cells, hasChanged, type Rows, sqlNull } from "../binlog/rows.ts";
import { ChangedValues, replaceZeroBytes } from "../changed_values.ts";
import { typeNames } from "../type_names.ts";
import type { ChangeObserver } from "./observer.ts";
import {
  headOf,
  type RecordHead,
  type StreamColumn,
  type StreamTable,
} from "./stream_table.ts";
import type { Transaction } from "./transactions.ts";

/** Records and payload bytes that a source yields at a time. More go into its next event. */
const mysqlEventRecords = 2_500;
const mysqlEventBytes = 1024 * 1024;

const gtidName = viewOf(metadataName("mysql.gtid"));
const letterN = 110;
const afterLabel = constant(',"after":');

export class ChangeRecords {
  readonly #observer: ChangeObserver | undefined;
  readonly #watchedKey = new ByteWriter();
  /** For an observer, the columns of the last row whose `null` is a JSON value. */
  readonly #jsonNulls: string[] = [];
  #batch: BatchBuilder | undefined;
  /** For each record, its transaction and its number in it. */
  #transactions: Transaction[] = [];
  #numbers: number[] = [];
  /** What the records of one transaction share. */
  readonly #keyHead = new ByteWriter();
  readonly #gtid = new ByteWriter();
  #sharedOf: Transaction | undefined;
  /** The bytes of `#keyHead` that all transactions share. */
  readonly #stageBytes: number;
  readonly #changed: ChangedValues;

  constructor(stage: StageContext, observer?: ChangeObserver) {
    this.#observer = observer;
    this.#stageBytes = this.#keyHead.raw(sourceKey(stage, "0/mysql:")).length;
    this.#changed = new ChangedValues(stage);
  }

  get isFull(): boolean {
    const batch = this.#batch;
    return batch !== undefined &&
      (batch.count >= mysqlEventRecords ||
        batch.payload.length >= mysqlEventBytes);
  }

  /** The records since the last call, if there are any. */
  take(): ReadRecords | undefined {
    const batch = this.#batch,
      transactions = this.#transactions,
      numbers = this.#numbers;
    if (!batch?.count) return undefined;
    this.#batch = undefined;
    this.#transactions = [];
    this.#numbers = [];
    this.#changed.report();
    return {
      kind: "records",
      batch,
      cursorAfter: (i) => transactions[i]!.cursorAfter(numbers[i]!),
    };
  }

  /** Adds the row that `rows` has just found. */
  row(
    transaction: Transaction,
    table: StreamTable,
    rows: Rows,
    before: Cells,
    after: Cells,
  ): void {
    const { key, payload } = this.#batch ??= new BatchBuilder();
    const { op } = rows,
      head = table.heads[op],
      { columns, keyColumns } = table;
    append(payload, head.payload);
    if (op === "insert") payload.text("null");
    else this.#write(payload, table, columns, rows, before);
    append(payload, afterLabel);
    const nulls = this.#jsonNulls;
    if (nulls.length > 0) nulls.length = 0;
    if (op === "delete") payload.text("null");
    else this.#write(payload, table, columns, rows, after, before);
    if (nulls.length > 0) {
      payload.text(`,"json_nulls":${JSON.stringify(nulls)}`);
    }
    payload.text("}");
    if (keyColumns.length > 0) {
      this.#write(
        key,
        table,
        keyColumns,
        rows,
        op === "delete" ? before : after,
      );
    }
    if (op === "update" && hasChanged(rows.view, keyColumns, before, after)) {
      const write = (out: ByteWriter, cells: Cells) =>
        this.#write(out, table, keyColumns, rows, cells);
      this.#batch.fields.raw(keyUpdateFields(before, after, write));
    }
    const watcher = this.#observer?.keyWatcher(table);
    if (watcher) {
      for (
        const cells of op === "update"
          ? [before, after]
          : [op === "delete" ? before : after]
      ) {
        this.#watchedKey.length = 0;
        this.#write(this.#watchedKey, table, keyColumns, rows, cells);
        watcher(this.#watchedKey.written);
      }
    }
    this.#end(transaction, head, table);
  }

  truncate(transaction: Transaction, table: TableName): void {
    const head = headOf(table, "truncate");
    append((this.#batch ??= new BatchBuilder()).payload, head.payload).text(
      'null,"after":null}',
    );
    this.#end(transaction, head);
  }

  /** The cursor behind a notice lies before its row, so a later read repeats all notices of that row. */
  notice(transaction: Transaction, table: TableName, text: string): void {
    const { payload, fields } = this.#batch ??= new BatchBuilder();
    const name = `${table.schema}.${table.name}`;
    payload.text(noticePayload(name));
    fields.raw(sharedFields({ metadata: { [changeEntry.notice]: text } }));
    this.#end(
      transaction,
      headOf(table, "notice"),
      table,
      `/${digest([name, text]).slice(0, 16)}`,
    );
    this.#numbers[this.#numbers.length - 1]!--;
  }

  /** `keyEnd` tells the records of one row apart. */
  #end(
    transaction: Transaction,
    head: RecordHead,
    table?: TableName,
    keyEnd?: string,
  ): void {
    const batch = this.#batch!, keyHead = this.#keyHead, gtid = this.#gtid;
    const { micros } = transaction, seconds = Math.floor(micros / 1e6);
    if (this.#sharedOf !== transaction) {
      this.#sharedOf = transaction;
      gtid.length = 0;
      gtid.text(transaction.gtid);
      keyHead.length = this.#stageBytes;
      // A reset binlog uses a GTID again, but not its time.
      keyHead.range(gtid.view, 0, gtid.length).text("@").decimal(micros).text(
        ":",
      );
    }
    batch.idempotencyKey.range(keyHead.view, 0, keyHead.length).decimal(
      transaction.rows,
    );
    if (keyEnd) batch.idempotencyKey.text(keyEnd);
    const { fields } = batch, entry = append(fields, head.type).open(0x2a);
    const value = append(fields, gtidName).open(0x12);
    fields.range(gtid.view, 0, gtid.length).close(value).close(entry);
    batch.eventTime(seconds, (micros - seconds * 1e6) * 1_000 | 0);
    if (table) this.#observer?.finish(batch, table, transaction);
    batch.end();
    this.#transactions.push(transaction);
    this.#numbers.push(transaction.lastRecord = transaction.rows);
  }

  /** With `old`, a JSON column can have edits of its value there. */
  #write(
    out: ByteWriter,
    table: StreamTable,
    columns: readonly StreamColumn[],
    { view, edited }: Rows,
    cells: Cells,
    old?: Cells,
  ): void {
    out.text("{");
    for (let i = 0; i < columns.length; i++) {
      const { index, label, write, name, type } = columns[i]!;
      const start = cells[2 * index]!, end = cells[2 * index + 1]!;
      const at = out.range(label, i === 0 ? 1 : 0, label.byteLength).length;
      let isChanged = false;
      if (start === sqlNull) out.text("null");
      else if (old && edited?.includes(index)) {
        if (old[2 * index] === sqlNull) {
          throw new DamagedBinlog("NULL has JSON edits");
        }
        writeJson(
          out,
          new Bytes(view, old[2 * index], old[2 * index + 1]),
          new Bytes(view, start, end),
        );
      } else if (write(out, view, start, end) === false) {
        out.text("null");
        isChanged = true;
      }
      if (this.#observer && start !== sqlNull) {
        const isJson = type === typeNames.json;
        if (isJson && out.bytes[at] === letterN) this.#jsonNulls.push(name);
        if (isJson || type === typeNames.text) {
          isChanged = replaceZeroBytes(out, at);
        }
      }
      if (isChanged && columns === table.columns) {
        this.#changed.add(table, columns[i]!);
      }
    }
    out.text("}");
  }
}
