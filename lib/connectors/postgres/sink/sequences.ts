/**
 * Moves the sequence of a column past the ids that rows have brought. Otherwise the application's next insert could
 * draw one of them. A sequence never moves back, and keeps its step.
 *
 *   next number   step   largest id   next number afterwards
 *   1             1      501          502
 *   900           1      501          900
 *   1             2      4            5
 */
import { textIn } from "../../../../proto/text_cache.ts";
import { type Block, BlockCells } from "../../../core/records/blocks/block.ts";
import type { TablePart } from "../../shared/sql/shared_connections.ts";
import { misfit, type Queries } from "../database.ts";
import type { ColumnSequence } from "../table_columns.ts";
import type { PostgresColumn } from "./table.ts";

/** `id` is SQL for the id that the sequence must pass, or for NULL. */
export interface Move {
  readonly sequence: ColumnSequence;
  readonly id: string;
}

type Part = TablePart<PostgresColumn>;

export function movesOf(parts: readonly Part[]): Move[] {
  return parts.flatMap(movesOfPart);
}

/** True if only some rows have a value for a column with a sequence. */
export function drawsIds({ rows: { table, cells }, indexes }: Part): boolean {
  return table.columns.some((column) =>
    column.sequence &&
    indexes.some((i) => cells.has(column, i) !== cells.has(column, indexes[0]!))
  );
}

function movesOfPart(
  { rows: { table, cells }, indexes }: Part,
): readonly Move[] {
  return table.columns.flatMap((column) => {
    if (!column.sequence) return [];
    const last = new LastId(column.sequence);
    for (const i of indexes) {
      const cell = cells.cell(column, i), end = cells.ranges[cell + 1]!;
      if (end === 0 || cells.deletes?.has(i)) continue;
      const { view } = end < 0 ? cells.made : cells.batch;
      last.add(view, cells.ranges[cell]!, Math.abs(end));
    }
    return last.moves;
  });
}

/** `columns` has the column for each cell of a line. */
export function movesForLines(
  columns: readonly { readonly sequence: ColumnSequence | null }[],
  blocks: readonly Block[],
): readonly Move[] {
  return columns.flatMap(({ sequence }, n) => {
    if (!sequence) return [];
    const last = new LastId(sequence);
    for (const block of blocks) {
      const cells = new BlockCells(block);
      for (let row = 0; row < block.count; row++) {
        cells.moveTo(row);
        for (let k = 0; k < n; k++) cells.next();
        if (cells.next()) last.add(cells.view, cells.start, cells.end);
      }
    }
    return last.moves;
  });
}

/** The move for a column that has got the rows of a draft. All names are quoted for SQL. */
export function moveForDraft(
  sequence: ColumnSequence,
  column: string,
  table: string,
  draft: string,
): Move {
  const { min, max, step } = sequence;
  const id = `select ${+step > 0 ? "max" : "min"}(${column}) from ${table}
    where ${column} between ${min} and ${max} and exists(select from ${draft} where ${column} is not null)`;
  return { sequence, id };
}

/**
 * For an open transaction. Rejects with FailedPrecondition if the user may not make a move that is needed.
 * The lock keeps two writers from undoing each other's move. The rollback frees it, and does not undo `setval`.
 */
export async function moveSequences(
  sql: Queries,
  moves: readonly Move[],
): Promise<void> {
  await Promise.all(moves.map(async (move) => {
    const { name, oid } = move.sequence;
    const results = await sql.unsafe(
      `savepoint move; select pg_advisory_xact_lock('pg_class'::regclass::int, ${oid});
      ${moveSql(move)}; rollback to move; release move`,
    ).simple();
    if (!results.flat().some((row) => row.denied)) return;
    throw misfit(
      `The rows bring their own ids, so the sequence ${name} must move past them, and the user may not do that. Grant UPDATE ON SEQUENCE ${name}`,
    );
  }));
}

function moveSql({ sequence, id }: Move): string {
  const { oid, step, mayUpdate } = sequence;
  const isDenied = mayUpdate
    ? `setval((${oid})::oid, (next + div(id - next, ${step}) * ${step})::bigint) is null`
    : "true";
  return `select ${isDenied} as denied
    from (select id, ${
      nextSql(sequence)
    } as next from (select (${id})::numeric as id) given where id is not null offset 0) state
    where (id - next) * ${step} >= 0`;
}

/** The next number. Without SELECT, it can cost a number. Without any right, the sequence counts as behind. */
function nextSql(
  { name, oid, step, maySelect, mayUse, mayUpdate }: ColumnSequence,
): string {
  const drawn = `nextval((${oid})::oid)`;
  if (maySelect) {
    return `(select last_value::numeric + is_called::int * ${step} from ${name})`;
  }
  if (mayUse) {
    return `coalesce(pg_sequence_last_value((${oid})::oid)::numeric + ${step}, ${drawn})`;
  }
  return mayUpdate ? drawn : "id";
}

/** A double holds each integer with so many digits. */
const exactDigits = 15;

/** Finds the id that a sequence would reach last. It never reaches an id outside its bounds. */
class LastId {
  readonly #sequence: ColumnSequence;
  readonly #rises: boolean;
  readonly #bounds: readonly [min: bigint, max: bigint];
  /** The bounds for an id of up to `exactDigits`, which compare faster. */
  readonly #nearBounds: readonly [min: number, max: number];
  #last: number | bigint | undefined;

  constructor(sequence: ColumnSequence) {
    this.#sequence = sequence;
    this.#rises = +sequence.step > 0;
    this.#bounds = [BigInt(sequence.min), BigInt(sequence.max)];
    this.#nearBounds = [+sequence.min, +sequence.max];
  }

  get moves(): readonly Move[] {
    return this.#last === undefined
      ? []
      : [{ sequence: this.#sequence, id: `${this.#last}` }];
  }

  /** Takes a cell, or a value of JSON. */
  add(view: DataView, start: number, end: number): void {
    const id = integerIn(view, start, end), last = this.#last;
    if (id === undefined) return;
    const bounds = typeof id === "number" ? this.#nearBounds : this.#bounds;
    if (id < bounds[0] || id > bounds[1]) return;
    if (last === undefined || id > last === this.#rises) this.#last = id;
  }
}

function integerIn(
  view: DataView,
  start: number,
  end: number,
): number | bigint | undefined {
  let value = 0, at = start;
  for (; at < end; at++) {
    const digit = view.getUint8(at) - 48;
    if (digit < 0 || digit > 9) break;
    value = value * 10 + digit;
  }
  if (at === end && end - start <= exactDigits) return value;
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
  const digits = /^"?\s*\+?(-?\d+)/.exec(textIn(bytes, start, end))?.[1];
  return digits === undefined ? undefined : BigInt(digits);
}
