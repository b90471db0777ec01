// Pure: no I/O, no clock, no randomness.
/** Chooses the rows of each query by the size of the rows before it, and lets small queries share a request. */
import { chunkBytes, copyGroupTables } from "../limits.ts";

/** Rows of a table's first chunk, and of any chunk. More go into the next. */
export const chunkFirstRows = 1_000;
const chunkRowsMax = 50_000;

interface Size {
  readonly limit: number;
  /** The part of a request that the answer is expected to take. */
  readonly share: number;
  /** True if the last answer had only rows that are worth lines. */
  readonly hasSmallRows?: boolean;
}

interface Answered extends Pick<Size, "hasSmallRows"> {
  readonly count: number;
  readonly bytes: number;
  readonly isCut: boolean;
}

/** Half of a request is enough for the first chunks of a group. */
const first: Size = { limit: chunkFirstRows, share: 0.5 / copyGroupTables };

export class ChunkSizes {
  readonly #rowsMax: number;
  /** Of the tables whose rows have not ended, the oldest first. */
  readonly #next = new Map<string, Size>();

  constructor(rowsMax: number = chunkRowsMax) {
    this.#rowsMax = rowsMax;
  }

  /** The rows to ask for, of as many of these tables as fit into one request. A large table is read alone. */
  limits(tables: readonly string[]): number[] {
    const sizes = tables.map((table) => this.#next.get(table) ?? first);
    let total = 0;
    return sizes.filter(({ share }, n) => (total += share) <= 1 || n === 0)
      .map(({ limit }) => limit);
  }

  /** False until an answer has had rows of the table. */
  hasSmallRows(table: string): boolean {
    return this.#next.get(table)?.hasSmallRows ?? false;
  }

  /** True if the next chunk of the table has its full size. */
  isLarge(table: string): boolean {
    return (this.#next.get(table) ?? first).share >= 1;
  }

  /** Notes the answer to a query for `limit` rows. Returns true if it has the table's last row. */
  note(
    table: string,
    limit: number,
    { count, bytes, isCut, hasSmallRows = false }: Answered,
  ): boolean {
    const next = this.#next, rowsMax = this.#rowsMax;
    next.delete(table);
    if (!isCut && count < limit) return true;
    const fitting = count * chunkBytes / bytes;
    const rows = Math.min(Math.ceil(fitting), 8 * limit, rowsMax);
    const share = rows / Math.min(fitting, rowsMax);
    next.set(table, { limit: rows, share, hasSmallRows });
    if (next.size > copyGroupTables) next.delete(next.keys().next().value!);
    return false;
  }

  /** The table's rows have ended. */
  forget(table: string): void {
    this.#next.delete(table);
  }
}
