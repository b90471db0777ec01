/**
 * Sends the lines of blocks to COPY, and reads only their arrays. If no one can see the order of the rows,
 * several connections share them.
 *
 *   connection A   BEGIN  COPY part 1 ...........  COMMIT
 *   connection B   BEGIN  COPY part 2 ......  waits       COMMIT
 *   connection C     BEGIN  COPY part 3 ... refused  ROLLBACK          part 3 goes as records
 *   connection D       BEGIN  COPY part 4 ........  waits        ROLLBACK
 *
 * A connection takes a part only after its BEGIN. So no part waits for a connection that the pool, a pooler or the
 * server holds back. If parts 1 and 2 have the same key, they can wait for each other, which a short timeout ends.
 */
import { nextTurn } from "../../../base/pause.ts";
import type { Block } from "../../../core/records/blocks/block.ts";
import type { CellForm } from "../../../core/records/cell_json.ts";
import type { DataType } from "../../shared/column_types/data_type.ts";
import { typeNamed } from "../../shared/column_types/postgres_types.ts";
import type { Connections } from "../../shared/connection/pool.ts";
import {
  type Lines,
  type LinesCall,
  type LineWriter,
  partsOf,
  rowsIn,
} from "../../shared/sql/block_writes.ts";
import { namesOf } from "../../shared/sql/clauses.ts";
import type { TableOptions } from "../../shared/sql/options.ts";
import { TableChanged } from "../../shared/sql/table_keeper.ts";
import {
  isRefusal,
  postgresFamily,
  type Queries,
  type Sql,
} from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { connectionsOf, type PooledClient } from "../pool.ts";
import { copyIn } from "../wire/copy_in.ts";
import { linesFor } from "./array_cells.ts";
import { moveSequences, movesForLines } from "./sequences.ts";
import type { Column, PostgresColumn } from "./table.ts";
import { openingOf, versionOf } from "./transaction.ts";

/** Bytes of lines for each connection of a sink. Fewer lines use fewer connections. */
export const postgresPartBytesMin = 512 * 1024;
/** Time for which one of several connections waits for a lock, which another of them may have. Then one connection writes the next steps. */
const postgresPartLockTimeoutMs = 250;
const postgresAloneSteps = 4;

type Part = readonly Block[];

/** The first part that was not committed. */
interface Failed {
  readonly part: Part;
  readonly error: unknown;
  readonly isAtCommit: boolean;
}

export class LineCopy implements LineWriter<PostgresColumn> {
  #aloneSteps = 0;

  constructor(
    private readonly own: Sql,
    private readonly pool: Connections<PooledClient>,
    private readonly options: SinkOptions & TableOptions,
  ) {}

  /** The target may refuse a type that a user has defined. */
  get knowsTypes(): boolean {
    const source = this.options.copied?.definition;
    return source?.family === postgresFamily &&
      source.columns.every(({ own, types }) => own && !types?.length);
  }

  readonly typeOf = ({ valueType }: PostgresColumn): DataType =>
    typeNamed(valueType);

  /** With `on_conflict`, a COPY is a guess. If it fails, it has used up numbers of sequences. */
  reads(lines: Lines<PostgresColumn>): boolean {
    const fields = lines.blocks[0]!.shape.columns;
    return (lines.table.onConflict === "error" || !showsOrder(lines)) &&
      lines.columns.every((it, n) =>
        it.takesCopy && reads(it, fields[n]!.form)
      ) && lines.blocks.every((it) => linesFor(it, lines.columns));
  }

  async write(lines: Lines<PostgresColumn>, call: LinesCall): Promise<number> {
    const max = this.#connectionsFor(lines);
    const parts = partsOf(lines.blocks, max, postgresPartBytesMin);
    const failed = await this.#copy(lines, parts, call);
    if (!failed) return 0;
    const { part, error, isAtCommit } = failed;
    if (error instanceof TableChanged || isRefusal(error)) return rowsIn(part);
    if (isAtCommit || parts.length === 1) throw error;
    call.signal.throwIfAborted();
    this.#aloneSteps = postgresAloneSteps;
    return 0;
  }

  /** The rows of a file have an order, which only a key replaces. */
  #connectionsFor(lines: Lines<PostgresColumn>): number {
    const { options } = this;
    const isAlone = this.#aloneSteps-- > 0 || options.showsOrder ||
      options.isOfView ||
      showsOrder(lines) ||
      !options.copied && !lines.columns.some(({ isKey }) => isKey);
    return isAlone ? 1 : connectionsOf(options);
  }

  async #copy(
    lines: Lines<PostgresColumn>,
    parts: readonly Part[],
    call: LinesCall,
  ): Promise<Failed | undefined> {
    const lockMs = parts.length > 1 ? postgresPartLockTimeoutMs : undefined;
    const { timeoutMs } = call, left = [...parts];
    const isDraft = this.options.formerTypes !== undefined;
    const ending = new AbortController();
    let last: Promise<Failed | undefined> = Promise.resolve(undefined);
    const work = async (client: Sql): Promise<void> => {
      while (left.length > 0) {
        using sql = await client.reserve();
        await sql.batch([
          ...openingOf(sql, call, lockMs),
          // A crash of the server fails the run of a draft, and the commit of its swap waits for the disk.
          ...isDraft ? [sql`set local synchronous_commit = off`] : [],
        ]);
        const part = left.shift();
        if (!part) return void await sql`rollback`;
        if (await (last = commit(sql, lines, part, last, call))) {
          left.length = 0;
        }
      }
    };
    const signal = AbortSignal.any([call.signal, ending.signal]);
    const further = parts.slice(1).map(() =>
      this.pool.use(({ sql }) => work(sql), { timeoutMs, signal })
        .catch(() => {})
    );
    await work(this.own);
    const failed = await last;
    // The connections that had a part are back in the pool within this turn. The others still wait, and are cut.
    await Promise.race([Promise.all(further), nextTurn()]);
    ending.abort();
    return failed;
  }
}

/** Copies a part in the open transaction, and ends that after the part `before` it. */
async function commit(
  sql: Queries,
  { table, columns }: Lines<PostgresColumn>,
  part: Part,
  before: Promise<Failed | undefined>,
  call: LinesCall,
): Promise<Failed | undefined> {
  let isAtCommit = false;
  try {
    await copyIn(
      sql,
      `copy ${table.name} (${namesOf(columns)}) from stdin`,
      part.map((block) => linesFor(block, columns)!),
      // The transaction has the table's lock by now, so no change can follow the version.
      async () => {
        const [found] = await versionOf(sql, table);
        if (found!.version !== table.version) throw new TableChanged();
      },
    );
    await moveSequences(sql, movesForLines(columns, part));
    if (await before) throw new Error("An earlier part has failed");
    await call.checkLease?.();
    call.signal.throwIfAborted();
    isAtCommit = true;
    await sql`commit`;
    call.committed(rowsIn(part));
  } catch (error) {
    if (!isAtCommit) await sql`rollback`.catch(() => {});
    return await before ?? { part, error, isAtCommit };
  }
}

/** True if a trigger, a rule of the table or a default can give another result for another order of the rows. */
function showsOrder({ table, columns }: Lines<PostgresColumn>): boolean {
  return table.columns.some((it) =>
    it.showsOrder ||
    it.hasDefault && (it.defaultSql === null || it.hasVolatileDefault) &&
      !columns.includes(it)
  );
}

/** True if the column stores the same for the text of a cell as for its JSON. */
function reads(column: Column, form: CellForm): boolean {
  const { output, isText, keepsSpelling, input } = column;
  switch (form) {
    case "text":
      return !/^jsonb?_out$/.test(output);
    case "number":
      return isText || keepsSpelling || /^int\dout$/.test(output);
    case "boolean":
      return output === "boolout";
    case "timestamp":
      return /^timestamp(tz)?_out$/.test(output);
    case "json":
      return input === "json" || column.isArray;
  }
}
