/**
 * Writes a batch of blocks in steps, in the order of its rows. A step goes as lines if the table takes them as they
 * are. Otherwise it goes as records, so only records change tables, get warnings and become dead letters.
 *
 *   rows 1 to 4,000        records   the table is missing, and they create it
 *   rows to 40,000         lines     the database commits the rows to 22,000, and refuses the next 9,000
 *   rows to 31,000         records   row 25,017 becomes a dead letter
 *   rows to 40,000         lines
 *
 * A sink parses the rows of a block if its stage has `columns`, or if a row changes the table's columns, gets a
 * warning, or is refused. For PostgreSQL, it also does if an array is nested, contains NULL or a control character,
 * or has other values than texts, numbers, booleans, UUIDs or enums.
 */
import { systemClock } from "../../../base/clock.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { Block } from "../../../core/records/blocks/block.ts";
import { typedColumns } from "../column_types/block_types.ts";
import type { DataType } from "../column_types/data_type.ts";
import { nameOfType } from "../column_types/postgres_types.ts";
import type { SessionCall } from "../connection/session_writer.ts";
import { columnsFor } from "./block_columns.ts";
import type { FieldWarnings } from "./field_warnings.ts";
import { OutOfTime } from "./halves.ts";
import type { Column, StoredColumn, Table } from "./table.ts";
import type { TableKeeper } from "./table_keeper.ts";

/** Bytes of the lines of blocks that a sink writes at a time. More go into its next transactions. */
const blockStepBytesMax = 8 * 1024 * 1024;
/** Bytes of lines from which a sink begins to write blocks as they are. Fewer go as records, which need fewer round trips. */
export const blockStepBytesMin = 256 * 1024;
/** Rows that go as records to create a table whose types are declared. The others go as lines. */
export const declaringRowsMax = 100;
/** Rows that go as records after a database has refused lines. The number doubles with each refusal, up to this. */
const blockPauseRowsMax = 1_000_000;

export interface Lines<C extends StoredColumn> {
  readonly table: Table<C>;
  /** The column for each cell of a line. */
  readonly columns: readonly Column<C>[];
  readonly blocks: readonly Block[];
}

export interface LinesCall extends Omit<SessionCall, "written" | "refuse"> {
  /** Reports that the next rows are durable. */
  committed(rows: number): void;
}

export interface LineWriter<C extends StoredColumn> {
  /** True if the source declares the type of each column, so that no row has a say in it. */
  readonly knowsTypes?: boolean;
  /** The type whose values a column stores unchanged. */
  typeOf(column: C): DataType;
  /** False if the database would not read these lines as it reads their records. */
  reads?(lines: Lines<C>): boolean;
  /** Commits the first rows, or all. Resolves with the number of next rows that the database has refused. */
  write(lines: Lines<C>, call: LinesCall): Promise<number>;
}

type RecordWriter = (batch: BatchView, call: SessionCall) => Promise<void>;

export class BlockWrites<C extends StoredColumn> {
  #hasWritten = false;
  #bytesMin = blockStepBytesMin;
  /** The rows that must still go as records after a refusal, and their number at that refusal. */
  #pauseLeft = 0;
  #pause = 0;

  constructor(
    private readonly keeper: TableKeeper<C>,
    private readonly warnings: FieldWarnings,
    private readonly lineWriter: LineWriter<C>,
    private readonly writeRecords: RecordWriter,
  ) {}

  /** After `endMs` of the monotonic clock, it leaves further steps to the next call. */
  async write(
    batch: BatchView,
    call: SessionCall,
    endMs = systemClock.monotonicMs() + call.timeoutMs / 2,
  ): Promise<void> {
    if (!batch.blocks?.length) {
      return await this.writeRecords(batch.inPlace, call);
    }
    let at = 0;
    const done = (rows: number): void => {
      const from = at;
      call.written(Array(rows).keys().map((i) => from + i));
      at += rows;
    };
    while (at < batch.count) {
      if (at > 0 && systemClock.monotonicMs() > endMs) throw new OutOfTime();
      const rest = batch.slice(at, batch.count).blocks!;
      const [step] = cut(rest, blockStepBytesMax);
      const isLarge = bytesIn(step) >= this.#bytesMin;
      const lines = isLarge && !this.#pauseLeft && this.#leadingLines(step);
      if (lines) {
        this.#bytesMin = 0;
        const refused = await this.lineWriter.write(lines, {
          ...call,
          committed: done,
        });
        this.#pauseLeft = this.#pause = refused &&
          Math.min(Math.max(refused, 2 * this.#pause), blockPauseRowsMax);
      } else {
        const rows = this.#pauseLeft
          ? Math.min(this.#pauseLeft, rowsIn(step))
          : rowsIn(isLarge ? this.#leadingRecords(step) : step);
        await this.writeRecords(batch.slice(at, at + rows), from(at, call));
        this.#pauseLeft = Math.max(0, this.#pauseLeft - rows);
        done(rows);
      }
      this.#hasWritten = this.keeper.hasRows = true;
    }
  }

  #linesOf(block: Block): Lines<C> | undefined {
    const { keeper: { table }, lineWriter: writer } = this;
    const columns = table && columnsFor(block, table, writer.typeOf);
    if (!columns || columns.some((it) => this.warnings.watches(it))) return;
    const lines = { table, columns, blocks: [block] };
    return writer.reads?.(lines) === false ? undefined : lines;
  }

  #leadingLines(step: readonly Block[]): Lines<C> | undefined {
    const first = this.#linesOf(step[0]!);
    if (!first) return undefined;
    const end = step.findIndex((block, n) => {
      const { columns = [] } = (n === 0 ? first : this.#linesOf(block)) ?? {};
      return columns.length !== first.columns.length ||
        columns.some((it, k) => it !== first.columns[k]);
    });
    return { ...first, blocks: end < 0 ? step : step.slice(0, end) };
  }

  /** The first records give columns their types. So they include each type of the step, and no column is widened. */
  #leadingRecords(step: readonly Block[]): readonly Block[] {
    const types = this.#hasWritten ? undefined : step.map(typesOf);
    const end = types
      ? types.findLastIndex((it, n) => types.indexOf(it) === n) + 1
      : step.findIndex((block, n) => n > 0 && this.#linesOf(block));
    const isWorth = end > 0 && bytesIn(step.slice(end)) >= this.#bytesMin;
    if (!isWorth) return step;
    return types && end === 1 && this.lineWriter.knowsTypes
      ? [step[0]!.slice(0, declaringRowsMax)]
      : step.slice(0, end);
  }
}

function typesOf({ shape }: Block): string {
  return typedColumns(shape).map(({ name, type }) => [
    name,
    type.kind === "null" || nameOfType(type),
    type.kind === "number" && type.isDouble,
  ]).join();
}

/** The call for the records from `start` on. */
function from(start: number, call: SessionCall): SessionCall {
  return {
    ...call,
    written: (indexes) =>
      call.written(Iterator.from(indexes).map((i) => start + i)),
    refuse: (i, refusal) => call.refuse(start + i, refusal),
  };
}

export function rowsIn(blocks: readonly Block[]): number {
  return blocks.reduce((sum, { count }) => sum + count, 0);
}

export function bytesIn(blocks: readonly Block[]): number {
  return blocks.reduce((sum, { lines }) => sum + lines.length, 0);
}

/** At most `max` parts of about the same size, with at least `bytesMin` if there are several. */
export function partsOf(
  blocks: readonly Block[],
  max: number,
  bytesMin: number,
): readonly (readonly Block[])[] {
  const bytes = bytesIn(blocks), parts = [];
  const count = Math.min(max, Math.floor(bytes / bytesMin)) || 1;
  for (let part; blocks.length > 0; parts.push(part)) {
    [part, blocks] = cut(blocks, Math.ceil(bytes / count));
  }
  return parts;
}

/** The rows that begin within the first `bytes` of the lines, and the others. */
export function cut(
  blocks: readonly Block[],
  bytes: number,
): [readonly Block[], readonly Block[]] {
  for (const [n, block] of blocks.entries()) {
    const { borders, count, lines } = block, end = borders[0]! + bytes;
    if ((bytes -= lines.length) > 0) continue;
    const row = borders.findIndex((border) => border >= end);
    return [
      [...blocks.slice(0, n), block.slice(0, row)],
      [...row < count ? [block.slice(row, count)] : [], ...blocks.slice(n + 1)],
    ];
  }
  return [blocks, []];
}
