/** Reads the source's rows for `verify`, as a copy would send them. Each query is a short transaction. */
import postgres from "postgres";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import { firstState } from "../../shared/mirror/backfill/progress.ts";
import { inspectedBatch } from "../../shared/mirror/backfill/records.ts";
import {
  chunkRetryMs,
  inspectionLockMs,
  inspectionPageRows,
} from "../../shared/mirror/limits.ts";
import { tableLabel } from "../../shared/mirror/stops.ts";
import { withoutSize } from "../../shared/column_types/postgres_types.ts";
import type {
  StageContext,
  TableName,
} from "../../shared/contract/contract.ts";
import type {
  Backlog,
  DigestAnswer,
  DigestRequest,
  InspectedTable,
  LackedKeys,
  PageEnd,
  PageStart,
  SourceInspector,
  SourceRows,
  StoredCursor,
  TableKeys,
} from "../../shared/contract/inspection.ts";
import {
  connect,
  disconnect,
  lockTimeout,
  serverFault,
  type Settings,
  type Sql,
  withDatabase,
} from "../database.ts";
import { slotOf, type SourceOptions } from "../definition.ts";
import { rowDigests } from "../row_digests.ts";
import type { PublicationPlan } from "../changes/publication.ts";
import { inspect } from "../changes/slot.ts";
import { Catalog, catalogSettings, type KnownTable } from "./catalog.ts";
import { bytesOf, Chunk, type Rows } from "./chunk.ts";
import { ChunkReader, rowsOf } from "./chunk_reader.ts";
import { type CopyState, stateOf } from "./copy_state.ts";
import {
  copiedRows,
  type DescribedTable,
  describeKnown,
} from "./described_table.ts";
import { backlogAt, writeMark } from "./marks.ts";
import { notMirrored } from "./not_mirrored.ts";

/** Follows the other columns of each query. It is NULL for an absent row. */
const versionColumn = { name: "xmin" } as KnownTable["columns"][number];
/** SQLSTATEs of a text that is no value of its type or domain. */
const ofValue = /^(22|23|42601)/;

export class PostgresSourceInspector implements SourceInspector {
  readonly #options: SourceOptions;
  readonly #stage: StageContext;
  readonly #storedCursor: StoredCursor;
  readonly #sql: Sql;
  readonly #catalog: Catalog;
  readonly #reader: ChunkReader;
  readonly #closing = new AbortController();
  #state: CopyState = firstState("");
  /** The last mark at which each matching table was published. */
  #publishedMark = "";

  /** `settings` decide the text of values. */
  constructor(
    options: SourceOptions,
    stage: StageContext,
    storedCursor: StoredCursor,
    settings: Settings,
  ) {
    this.#options = options;
    this.#stage = stage;
    this.#storedCursor = storedCursor;
    const sql = this.#sql = connect(options, {
      ...catalogSettings,
      // With a snapshot from before its lock, a query would miss the rows of a rewritten table.
      default_transaction_isolation: "read committed",
    });
    // The running source logs the tables that it leaves out.
    const log = { ...stage.log, error: stage.log.debug };
    this.#catalog = new Catalog(sql, options, slotOf(options, stage), {
      log,
      load: (name) => stage.memory?.load(name),
    });
    this.#reader = new ChunkReader(options, settings, {
      rowsMax: inspectionPageRows,
    });
  }

  mark({ writers }: { readonly writers: boolean }): Promise<string> {
    return this.#answer(writeMark(this.#sql, writers));
  }

  async backlog(mark: string): Promise<Backlog | undefined> {
    // The source takes some seconds to find a new table.
    if (this.#publishedMark !== mark) {
      const [table] = (await this.#plan()).added;
      if (table) {
        return { waitsFor: `the source to publish ${table}`, progress: table };
      }
      this.#publishedMark = mark;
    }
    const cursor = await this.#storedCursor();
    this.#state = stateOf(cursor) ?? this.#state;
    return await this.#answer(
      backlogAt(this.#sql, this.#catalog, mark, cursor),
    );
  }

  /** `backlog` has read the catalog. */
  tables(): Promise<readonly InspectedTable[]> {
    return Promise.resolve(Array.from(this.#catalog.tables.values(), (it) => ({
      ...JSON.parse(this.#describe(it).text),
      rowsEstimated: it.rows,
    })));
  }

  async leftOut(): Promise<Readonly<Record<string, string>>> {
    const { leftOut = [] } = await this.#plan();
    return Object.fromEntries([...leftOut, ...this.#catalog.leftOut]);
  }

  notMirrored(): Promise<readonly string[]> {
    const tables = [...this.#catalog.tables.values()];
    return this.#answer(notMirrored(this.#sql, tables));
  }

  scan(from: readonly PageStart[]): Promise<(SourceRows & PageEnd)[]> {
    return this.#read(from[0]!.table, async () => {
      const tables = from.map(({ table }) => this.#known(table));
      const pages = await this.#reader.ranges(from.map(({ after }, n) => ({
        known: queried(tables[n]!),
        of: { after: after ? JSON.parse(after) : undefined },
      })));
      return pages.map(({ parts, isLast }, n) => {
        const described = this.#describe(tables[n]!);
        const last = isLast ? undefined : new Chunk(parts, described).lastKey();
        const records = this.#records(described, parts);
        for (const each of parts) each.release();
        return { ...records, next: last && JSON.stringify(last) };
      });
    });
  }

  digests(request: DigestRequest): Promise<DigestAnswer> {
    return this.#read(request.table, async (known) => {
      const { key, columns } = JSON.parse(this.#describe(known).text);
      const { table } = request;
      // After a migration, the request may lack a column.
      if (
        JSON.stringify([key, columns]) !==
        JSON.stringify([table.key, table.columns])
      ) return undefined;
      return await rowDigests(this.#sql, {
        from: rowsOf(known),
        order: known.key.map((name) => ({
          name,
          type: known.columns.find((it) => it.name === name)!.typeName,
        })),
        schemas: known.keySchemas,
        nameOf: (name) => name,
      }, request);
    });
  }

  lookUp({ table, keys }: TableKeys): Promise<SourceRows> {
    return this.#read(table, async (known) => {
      const rows = await this.#reader.keys(queried(known), keys.map(bytesOf));
      return this.#records(this.#describe(known), [rows]);
    });
  }

  lacks({ table, keys }: TableKeys): Promise<LackedKeys> {
    return this.#read(table, async (known) => {
      const { key } = known;
      const columns = known.columns.filter(({ name }) => key.includes(name));
      const keysOnly = { ...known, columns }, layout = this.#describe(keysOnly);
      const absent: number[] = [], impossible: number[] = [];
      const ask = async (indexes: readonly number[]): Promise<void> => {
        if (indexes.length === 0) return;
        const rows = await this.#reader
          .keys(queried(keysOnly), indexes.map((i) => bytesOf(keys[i]!)))
          .catch((error) => {
            if (!ofValue.test(error.code)) throw error;
          });
        if (!rows) {
          if (indexes.length === 1) return void impossible.push(indexes[0]!);
          await ask(indexes.slice(0, indexes.length >> 1));
          return await ask(indexes.slice(indexes.length >> 1));
        }
        versionsOf(new Chunk([rows], layout)).forEach((version, n) => {
          if (version === 0) absent.push(indexes[n]!);
        });
        await ask(indexes.slice(rows.starts.length));
      };
      await ask([...keys.keys()]);
      return { absent, impossible };
    });
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all([disconnect(this.#sql), this.#reader.close()]);
  }

  /** The names in the options need the user's search path. */
  async #plan(): Promise<PublicationPlan> {
    const options = this.#options;
    const inspecting = (sql: Sql) => inspect(sql, options, this.#stage);
    return (await withDatabase(options, inspecting)).plan;
  }

  /** Waits for a lock, and reads the catalog again if the table was altered. */
  #read<T>(
    name: TableName,
    query: (table: KnownTable) => Promise<T>,
  ): Promise<T> {
    const { signal } = this.#closing;
    const endMs = systemClock.monotonicMs() + inspectionLockMs;
    const attempt = async (): Promise<T> => {
      signal.throwIfAborted();
      const known = this.#known(name);
      try {
        return await query(known);
      } catch (error) {
        if (!(error instanceof postgres.PostgresError)) throw error;
        if (systemClock.monotonicMs() >= endMs) throw error;
        await this.#catalog.refresh();
        if (error.code === lockTimeout) {
          await pause(chunkRetryMs, signal);
        } else if (this.#known(name).shape === known.shape) throw error;
        return await attempt();
      }
    };
    return this.#answer(attempt());
  }

  #known(table: TableName): KnownTable {
    const known = this.#catalog.tables.values().find(({ schema, name }) =>
      schema === table.schema && name === table.name
    );
    if (known) return known;
    throw new ConveyorError(
      Code.Unavailable,
      `Table ${tableLabel(table)} has left the source meanwhile: verify again`,
    );
  }

  #describe(table: KnownTable): DescribedTable {
    return describeKnown(table, this.#state, this.#catalog);
  }

  #records(table: DescribedTable, rows: readonly Rows[]): SourceRows {
    const chunk = new Chunk(rows, table);
    const batch = inspectedBatch(this.#stage, table, copiedRows(table, chunk), {
      "postgres.lsn": "0/0",
    });
    return { batch, versions: versionsOf(chunk) };
  }

  #answer<T>(work: Promise<T>): Promise<T> {
    return work.catch((error) => {
      throw serverFault(this.#options, error);
    });
  }
}

/** Adds the version. The types lose their sizes, because a cast would cut a longer key of the target. */
function queried(table: KnownTable): KnownTable {
  const columns = table.columns.map((column) => ({
    ...column,
    typeName: withoutSize(column.typeName),
  }));
  return { ...table, columns: [...columns, versionColumn] };
}

function versionsOf(chunk: Chunk): Uint32Array {
  const versions = new Uint32Array(chunk.count), { row } = chunk;
  for (let i = 0; i < chunk.count; i++) {
    const view = chunk.read(i)!, at = row[row.length - 1]!;
    if (chunk.isAbsent) continue;
    for (let k = 0; k < view.getInt32(at); k++) {
      versions[i] = versions[i]! * 10 + view.getUint8(at + 4 + k) - 0x30;
    }
  }
  return versions;
}
