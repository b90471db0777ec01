/**
 * Knows when a query may read a chunk. A commit is in the WAL before queries see it, and with a slow
 * synchronous standby long before. A chunk from that time would undo a change that has passed.
 */
import type { Sql } from "../database.ts";

/** True if it sees the transaction. The id has 32 bits, as in the stream. */
export type Snapshot = (xid: number) => boolean;

export function snapshotOf(text: string): Snapshot {
  const [, xmax, ...ids] = text.match(/\d+/g)!
    .map((id) => Number(BigInt.asUintN(32, BigInt(id))));
  const running = new Set(ids);
  return (xid) => (xid - xmax! | 0) < 0 && !running.has(xid);
}

export class Visibility {
  /** The last transaction that has begun in the stream. */
  open = 0;
  readonly #sql: Sql;
  /** The transactions that have passed, and that the last snapshot did not see. */
  #passed: number[] = [];
  /** The last snapshot. */
  #sees: Snapshot = () => false;
  /** The writers before this id must end. Undefined until the next question. */
  #horizon: string | undefined;
  #isPastHorizon = false;

  constructor(sql: Sql) {
    this.#sql = sql;
  }

  /** Notes a transaction of the stream. */
  pass(xid: number): void {
    this.open = xid;
    if (!this.#sees(xid)) this.#passed.push(xid);
  }

  /** The open transaction has only a marker, so no query needs to see it. */
  excuse(): void {
    if (this.#passed.at(-1) === this.open) this.#passed.pop();
  }

  /** Returns a transaction that has passed and that queries cannot see yet. */
  async hidden(): Promise<number | undefined> {
    if (this.#passed.length === 0) return undefined;
    const [row] = await this.#sql`select pg_current_snapshot()::text as text`;
    this.#sees = snapshotOf(row!.text);
    this.#passed = this.#passed.filter((xid) => !this.#sees(xid));
    return this.#passed[0];
  }

  /** A writer that runs now may have changed a table before it was published. */
  awaitWriters(): void {
    this.#horizon = undefined;
    this.#isPastHorizon = false;
  }

  /**
   * Returns a writer that has run since the start or since `awaitWriters`. An earlier read of the slot
   * may have passed its commit.
   */
  async earlierWriter(): Promise<string | undefined> {
    if (this.#isPastHorizon) return undefined;
    const sql = this.#sql;
    this.#horizon ??= (await sql`select pg_current_xact_id()::text as id`)[0]!
      .id as string;
    const [row] = await sql`
      select pg_snapshot_xmin(pg_current_snapshot())::text as id`;
    this.#isPastHorizon = BigInt(row!.id) > BigInt(this.#horizon);
    return this.#isPastHorizon ? undefined : row!.id;
  }
}
