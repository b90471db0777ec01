/**
 * Reads the source's rows for `verify`, as a copy would send them. The server has no version of a row, and a row that
 * comes and goes can look the same at each look. So the inspector counts the writes of each key in the binlog.
 */
import { abortable } from "../../../base/abortable.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import {
  copyBacklog,
  type Key,
  progressOf,
} from "../../shared/mirror/backfill/progress.ts";
import { inspectedBatch } from "../../shared/mirror/backfill/records.ts";
import {
  copyStepTimeoutMs,
  inspectionNamesMax,
  inspectionPageRows,
} from "../../shared/mirror/limits.ts";
import { tableLabel } from "../../shared/mirror/stops.ts";
import { answerOf } from "../../shared/connection/session_writer.ts";
import type {
  StageContext,
  TableName,
} from "../../shared/contract/contract.ts";
import type {
  Backlog,
  InspectedTable,
  LackedKeys,
  PageEnd,
  PageStart,
  SourceInspector,
  SourceRows,
  StoredCursor,
  TableKeys,
} from "../../shared/contract/inspection.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import { GtidSet } from "../binlog/gtid_set.ts";
import { cursorIn } from "../changes/cursor.ts";
import { Connection } from "../connection.ts";
import { serverFault, serverOf } from "../faults.ts";
import type { SourceOptions } from "../source_definition.ts";
import { follow, type Followed } from "./admission.ts";
import { type CatalogTable, readCatalog } from "./catalog.ts";
import type { Chunk } from "./chunk.ts";
import { ChunkReader, keyTexts } from "./chunk_reader.ts";
import type { KnownTable } from "./copier.ts";
import type { CopyState } from "./copy_state.ts";
import { describeTable } from "./described_table.ts";
import { logEnd, Visibility } from "./log_marks.ts";
import { hasRequests } from "./requests.ts";
import { rulesOf, type ServerRules } from "./rules.ts";
import { queueStale } from "./stale_tables.ts";
import { WriteCounts } from "./write_counts.ts";

const noTable = { schema: "", name: "" };

export class MySqlSourceInspector implements SourceInspector {
  readonly #options: SourceOptions;
  readonly #stage: StageContext;
  readonly #storedCursor: StoredCursor;
  readonly #db: Connection;
  readonly #visibility: Visibility;
  readonly #reader: ChunkReader;
  readonly #writes: WriteCounts;
  readonly #closing = new AbortController();
  #rules: Promise<ServerRules> | undefined;
  /** The count of `rounds` when the pipeline was first seen behind the last mark. */
  #round: number | undefined;
  /** `backlog` reads it. */
  #followed!: Followed<CatalogTable>;

  constructor(
    options: SourceOptions,
    stage: StageContext,
    storedCursor: StoredCursor,
  ) {
    this.#options = options;
    this.#stage = stage;
    this.#storedCursor = storedCursor;
    this.#db = new Connection(options, {}, true);
    this.#visibility = new Visibility(this.#db);
    this.#reader = new ChunkReader(this.#db, options, inspectionPageRows);
    this.#writes = new WriteCounts(
      this.#db,
      options,
      stage,
      this.#closing.signal,
    );
  }

  mark({ writers }: { readonly writers: boolean }): Promise<string> {
    this.#round = undefined;
    return this.#answer(async () => `${await logEnd(this.#db, writers)}`);
  }

  backlog(mark: string): Promise<Backlog | undefined> {
    return this.#answer(async (rules) => {
      const cursor = await this.#storedCursor() ?? "",
        end = GtidSet.parse(mark);
      const state = progressOf<CopyState>(cursor),
        wait = (waitsFor: string) => ({ waitsFor, progress: waitsFor });
      if (!state || !cursorIn(cursor)?.done.covers(end)) {
        return {
          waitsFor: "the pipeline to write the earlier changes",
          progress: cursor,
          needsAcks: true,
        };
      }
      if (!await this.#visibility.sees(end)) {
        return wait("a replica to confirm a transaction");
      }
      // The source may not have noticed a migration yet.
      const { tables } = await readCatalog(this.#db, rules);
      const { rounds = 0, stale } = state,
        isLater = rounds > (this.#round ??= rounds);
      // A busy table without a key is always stale. One copy behind the mark is enough.
      const due = stale?.filter((id) =>
        !isLater || !tables.get(nameKey(state.tables[id] ?? noTable))?.keyless
      );
      const { state: next } = this.#followed = follow(
        queueStale({ ...state, stale: due }),
        [...tables.values()],
        () => false,
        rules,
        1,
      );
      const altered = Object.values(state.tables).find(({ shape }) =>
        shape === undefined
      );
      return copyBacklog(next, (id) => next.tables[id]) ??
        (altered &&
          wait(`the migration of ${altered.schema}.${altered.name}`)) ??
        (await hasRequests(this.#stage.memory, state)
          ? wait("the source to take a request")
          : undefined);
    });
  }

  tables(): Promise<readonly InspectedTable[]> {
    const { state, settled } = this.#followed;
    return Promise.resolve(
      settled.map((it) => ({
        ...JSON.parse(describeTable(state, it).text),
        rowsEstimated: it.rows,
      })),
    );
  }

  leftOut(): Promise<Readonly<Record<string, string>>> {
    return Promise.resolve(Object.fromEntries(this.#followed.leftOut));
  }

  notMirrored(): Promise<readonly string[]> {
    return this.#answer(async ({ isSelected }) => {
      const { settled } = this.#followed;
      const found = await this.#db.lists<[string, string, string]>(
        `select * from (
          select case table_type when 'VIEW' then 'views' when 'SEQUENCE' then 'values of sequences' else 'tables' end kind,
            table_schema db, table_name name from information_schema.tables
          union all select 'functions', routine_schema, routine_name from information_schema.routines
          union all select 'triggers', trigger_schema, trigger_name from information_schema.triggers
        ) things where db in (?) order by 1, 2, 3`,
        [["", ...new Set(settled.map(({ schema }) => schema))]],
      );
      const things = [
        ...settled.flatMap((it) =>
          it.excluded.map((
            name,
          ) => ["excluded columns", it.schema, it.name, name])
        ),
        ...found.filter(([kind, schema, name]) =>
          kind !== "tables" || !isSelected({ schema, name })
        ),
      ];
      return Array.from(
        Map.groupBy(things, ([kind]) => kind),
        ([kind, all]) => {
          const names = all.slice(0, inspectionNamesMax).map((it) =>
            it.slice(1).join(".")
          );
          return `${kind}: ${names.join(", ")}${
            all.length > names.length
              ? ` and ${all.length - names.length} more`
              : ""
          }`;
        },
      );
    });
  }

  /** Its versions differ from those of `lookUp`, so a verdict rests on three looks with counts. */
  scan(from: readonly PageStart[]): Promise<(SourceRows & PageEnd)[]> {
    return this.#answer(async () => {
      const wanted = from.map(({ table, after }) => ({
        known: this.#known(table),
        of: { after: after ? JSON.parse(after) : undefined },
      }));
      const pages = await this.#reader.ranges(wanted);
      return pages.map(({ chunk, last, isLast }, n) => ({
        ...this.#rows(wanted[n]!.known, chunk, () => 1),
        next: isLast ? undefined : JSON.stringify(last),
      }));
    });
  }

  lookUp({ table, keys }: TableKeys): Promise<SourceRows> {
    return this.#answer(async () => {
      const known = this.#known(table);
      await this.#writes.start();
      const chunk = await this.#reader.keys(
        known,
        keys.map((key) => keyTexts(known, key)!),
      );
      await this.#writes.reach(await logEnd(this.#db));
      return this.#rows(
        known,
        chunk,
        (i) =>
          2 + this.#writes.of(known, known.keyless ? "{}" : chunk.keyAt(i)),
      );
    });
  }

  lacks({ table, keys }: TableKeys): Promise<LackedKeys> {
    return this.#answer(async () => {
      const known = this.#known(table),
        texts = keys.map((key) => keyTexts(known, key));
      const columns = known.columns.filter(({ name }) =>
        known.key.includes(name)
      );
      const { open = [], impossible = [] } = Object.groupBy(
        keys.keys(),
        (i) => texts[i] ? "open" : "impossible",
      );
      const absent: number[] = [];
      while (open.length > 0) {
        const chunk = await this.#reader.keys(
          { ...known, columns },
          open.map((i) => texts[i] as Key),
        );
        absent.push(
          ...open.splice(0, chunk.count).filter((_, n) =>
            chunk.moveTo(n) === "absent"
          ),
        );
      }
      return { absent, impossible };
    });
  }

  close(): Promise<void> {
    this.#closing.abort();
    this.#db.close();
    this.#reader.close();
    return Promise.resolve();
  }

  #known(table: TableName): KnownTable {
    const known = this.#followed.settled.find((it) =>
      nameKey(it) === nameKey(table)
    );
    if (known) return known;
    throw new ConveyorError(
      Code.Unavailable,
      `Table ${tableLabel(table)} has left the source meanwhile: verify again`,
    );
  }

  #rows(
    table: KnownTable,
    chunk: Chunk,
    versionOf: (i: number) => number,
  ): SourceRows {
    return {
      batch: inspectedBatch(
        this.#stage,
        describeTable(this.#followed.state, table),
        chunk,
        {},
      ),
      versions: Uint32Array.from(
        { length: chunk.count },
        (_, i) => chunk.moveTo(i) === "absent" ? 0 : versionOf(i),
      ),
    };
  }

  #answer<T>(work: (rules: ServerRules) => Promise<T>): Promise<T> {
    const options = this.#options, db = this.#db;
    this.#rules ??= db.ready().then(() => rulesOf(db, options, this.#stage));
    return answerOf(
      serverOf(options),
      copyStepTimeoutMs,
      abortable(this.#rules.then(work), this.#closing.signal),
    )
      .catch((error) => {
        throw serverFault(options, error);
      });
  }
}
