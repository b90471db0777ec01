/** Takes a snapshot of some tables, decides how each is read, and lets further connections join it. */
import { identifier } from "../../shared/sql/clauses.ts";
import type {
  ChosenTable,
  ListedTable,
} from "../../shared/sql/query/dialect.ts";
import type { QueryOptions } from "../../shared/sql/query/options.ts";
import type { DataType } from "../../shared/column_types/data_type.ts";
import { typeNamed } from "../../shared/column_types/postgres_types.ts";
import type { ServerOptions } from "../definition.ts";
import { postgresLockTimeoutMs } from "../limits.ts";
import { connectionsOf } from "../pool.ts";
import { type Joiner, PartReader } from "./part_reader.ts";
import { type Change, ResultRows, typeNamesOf } from "./result_rows.ts";
import { type ResultColumn, ResultStream } from "./result_stream.ts";
import {
  type Heap,
  heapsInOrder,
  partsOf,
  shareSql,
  type Sizes,
  sizesSql,
  type TableRead,
} from "./table_parts.ts";
import type { PostgresTable } from "./tables.ts";
import { nextRow, rowsOf, setUp } from "./transaction.ts";
import { watchSilence } from "./watch.ts";

/** Size of a table from which a snapshot sends it as blocks. Smaller tables share events of records. */
const postgresBlockTableBytes = 128 * 1024;
/** Size of the large tables of a snapshot from which it uses further connections. For less, a login costs too much. */
const postgresSharedSnapshotBytes = 8 * 1024 * 1024;
/** Bytes of ranges that a connection has received before their turn. With more, it stops reading its socket. */
const postgresRangeAheadBytes = 2 * 1024 * 1024;

type Table = PostgresTable & ChosenTable;

const opening = [
  "begin isolation level repeatable read, read only",
  "set local row_security = off",
];

export class Snapshot {
  /** Both are known after `start`. */
  tables: readonly (TableRead & { readonly rows: ResultRows })[] = [];
  parts: PartReader | undefined;
  readonly #options: ServerOptions & QueryOptions;
  readonly #stream: ResultStream;
  #chosen: readonly (Table & { readonly results: ResultRows })[] = [];
  #sizes: Sizes | undefined;

  constructor(options: ServerOptions & QueryOptions, stream: ResultStream) {
    this.#options = options;
    this.#stream = stream;
  }

  /**
   * A table that is truncated or rewritten after a snapshot looks empty in it. So the locks that each SELECT
   * takes come first. The number of round trips does not depend on the number of tables.
   */
  async begin(
    tables: readonly Table[],
    onPid: (pid: string) => void,
    onChange: (column: string, change: Change, table: ListedTable) => void,
  ): Promise<readonly DataType[]> {
    const stream = this.#stream;
    const locked = tables.filter((it) => it.canLock).map((it) => it.from);
    const first = [
      ...opening,
      ...locked.length > 0 ? [`lock ${locked} in access share mode`] : [],
    ];
    await stream.send(
      ...first,
      setUp,
      ...tables.map(({ from }) => `select * from ${from} limit 0`),
    );
    for (const _ of first) await nextRow(stream);
    onPid((await nextRow(stream))[0]!);
    const columns: (readonly ResultColumn[])[] = [];
    for (const _ of tables) {
      await nextRow(stream);
      columns.push(stream.columns);
    }
    const [names, sizes] = (await rowsOf(stream, [
      typeNamesOf(columns.flat()),
      sizesSql(tables.map(({ id }) => id)),
    ])).map(([json]) => JSON.parse(json!));
    const types = names.map(typeNamed);
    this.#sizes = sizes;
    this.#chosen = tables.map((table, n) => ({
      ...table,
      results: new ResultRows(
        columns[n]!,
        types.splice(0, columns[n]!.length),
        this.#options,
        (column, change) => onChange(column, change, table),
      ),
    }));
    return this.#chosen.map(({ results }) => results.type);
  }

  async start(mayBeLines: readonly boolean[]): Promise<void> {
    const sizes = this.#sizes!, { name, count, heaps } = await this.#share();
    this.tables = this.#chosen.map(({ from: own, without, results }, n) => {
      const isSmall =
        (sizes.tables[n]!.bytes ?? Infinity) < postgresBlockTableBytes;
      const isCopy = mayBeLines[n]! && !isSmall;
      const values = results
        .selected(
          (name) => `q.${identifier(name)}`,
          isCopy ? sizes : undefined,
        );
      const others = withoutRowsOf(without as readonly PostgresTable[]);
      const select = (from = own, ...conditions: readonly string[]) =>
        `select ${values} from ${from} as q where ${
          [...conditions, others].join(" and ")
        }`;
      return {
        select,
        isSmall,
        isCopy,
        heaps: heaps.get(n) ?? [],
        rows: results,
      };
    });
    if (count > 0) this.#stream.readAhead(postgresRangeAheadBytes);
    const joiners = Array<Joiner>(count).fill(() => this.#join(name));
    this.parts = new PartReader(this.#stream, partsOf(this.tables), joiners);
  }

  /** The name of the snapshot, the number of further connections, and the heaps of the tables that they read. */
  async #share(): Promise<
    { name: string; count: number; heaps: Map<number, readonly Heap[]> }
  > {
    const { tables, canShare } = this.#sizes!;
    const alone = { name: "", count: 0, heaps: new Map() };
    const wanted = connectionsOf(this.#options) - 1;
    const large = [...tables.keys()]
      .filter((n) => (tables[n]!.bytes ?? 0) >= postgresBlockTableBytes);
    const bytes = large.reduce((sum, n) => sum + tables[n]!.bytes!, 0);
    if (!canShare || !wanted || bytes < postgresSharedSnapshotBytes) {
      return alone;
    }
    const [shared, ...plans] = await rowsOf(this.#stream, [
      shareSql,
      ...large.map((n) =>
        `explain (format json, verbose) select * from ${this.#chosen[n]!.from}`
      ),
    ]);
    const [name, room] = shared!.map((json) => JSON.parse(json!));
    const heaps = new Map(
      large.map((n, i) => [n, heapsInOrder(plans[i]![0]!, tables[n]!)]),
    );
    return room > 0 && heaps.values().some(({ length }) => length > 0)
      ? { name, count: Math.min(wanted, room), heaps }
      : alone;
  }

  /**
   * A migration may wait for the first connection, and a further one would wait behind it for ever. So that takes all
   * its locks before it gets a range, and gives up if it cannot.
   */
  #join(name: string): ReturnType<Joiner> {
    const stream = new ResultStream(this.#options);
    let pid = "0";
    stream.readAhead(postgresRangeAheadBytes);
    void watchSilence(this.#options, stream, () => pid);
    const first = [...opening, `set transaction snapshot '${name}'`];
    const joined = rowsOf(stream, [
      ...first,
      setUp,
      `set local lock_timeout = ${postgresLockTimeoutMs}`,
      ...this.tables.flatMap(({ select, heaps }) =>
        heaps.map(({ from }) =>
          `${select(`only ${from}`, "q.ctid >= '(0,0)'")} limit 0`
        )
      ),
      "set local lock_timeout to default",
    ]);
    return [stream, joined.then((rows) => pid = rows[first.length]![0]!)];
  }
}

/** The condition that leaves out the rows of these tables, and of all that inherit from them. */
function withoutRowsOf(tables: readonly PostgresTable[]): string {
  return tables.length === 0 ? "true" : `q.tableoid not in (
    with recursive heirs (id) as (
      select unnest('{${tables.map(({ id }) => id)}}'::oid[])
      union select inhrelid from pg_inherits join heirs on inhparent = id)
    table heirs)`;
}
