/**
 * The drafts of `replace`. A draft is a table in the same file, because only `--allow-all` lets Deno attach
 * another one. A lock on a file beside the database keeps other runs out, and ends with its process.
 */
import { dirname } from "node:path";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import type { Draft, StageContext } from "../../shared/contract/contract.ts";
import { realPath } from "../../../base/real_path.ts";
import { grantedPath } from "../../shared/files/granted_path.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import {
  draftPrefix,
  type Drafts,
  newDraftName,
  type OpenDraft,
  type OpenDrafts,
  otherRun,
} from "../../shared/sql/replace/draft_writer.ts";
import { FormerTypes } from "../../shared/sql/replace/former_types.ts";
import { draftOption } from "../../shared/sql/replace/options.ts";
import { reportEmptied, swapRows } from "../../shared/sql/replace/swap.ts";
import { tableMisfit } from "../../shared/sql/table.ts";
import { Database, rowFault } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { connect } from "../sink.ts";
import { tableNaming } from "../table_names.ts";
import { resolvesConflicts } from "./draft_sql.ts";
import {
  becameTable,
  checkForeignKeys,
  draftedTable,
  makeDraft,
  schemaEntry,
  widenForDraft,
  withCopiedKeys,
} from "./tables.ts";

export const drafts: Drafts<SinkOptions> = {
  withRows: (tables, stage) =>
    firstOf(
      tables,
      stage,
      (database, table) =>
        !!schemaEntry(database, table) &&
        database.all(`select 1 from ${identifier(table)} limit 1`).length > 0,
    ),
  async check(tables, stage) {
    const view = await firstOf(tables, stage, (database, table) => {
      const entry = schemaEntry(database, table);
      return !!entry && !/^create table/i.test(entry.sql);
    });
    if (!view) return;
    throw tableMisfit(
      view,
      `"${
        draftOption(view)
      }" needs a table, and this is a view or a virtual table`,
    );
  },
  async open(tables, stage, prepare) {
    const drafts = new SqliteDrafts(tables[0]!, stage);
    await drafts.open(tables, prepare);
    return drafts;
  },
};

async function firstOf(
  tables: readonly SinkOptions[],
  stage: StageContext,
  test: (database: Database, table: string) => boolean,
): Promise<SinkOptions | undefined> {
  using database = new Database(tables[0]!.path, stage, "write");
  if (!database.exists) return undefined;
  return await database
    .read(() => tables.find(({ table }) => test(database, table)))
    .catch((error) => Promise.reject(database.fault(error)));
}

class SqliteDrafts implements OpenDrafts {
  drafts: readonly OpenDraft[] = [];
  readonly #options: SinkOptions;
  readonly #stage: StageContext;
  readonly #database: Database;
  readonly #locks = new DisposableStack();

  constructor(options: SinkOptions, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
    this.#database = connect(options, stage);
  }

  async open(
    tables: readonly SinkOptions[],
    prepare?: () => Promise<void>,
  ): Promise<void> {
    const database = this.#database;
    try {
      for (const { table } of tables) this.#locks.defer(this.#lock(table));
      await prepare?.();
      this.drafts = await database.write(() =>
        tables.map((options) => this.#make(options))
      );
    } catch (error) {
      database.close();
      this.#locks.dispose();
      throw database.fault(error);
    }
  }

  #make({ table, infer_types }: SinkOptions): OpenDraft {
    const database = this.#database, id = tableNaming.identity!(table);
    const left = database.all<{ name: string }>(
      "select name from sqlite_schema where type = 'table' and name glob ?",
      `${draftPrefix(id)}*`,
    );
    for (const { name } of left) {
      database.exec(`drop table ${identifier(name)}`);
    }
    const entry = schemaEntry(database, table), name = newDraftName(id);
    const formerTypes = new FormerTypes();
    if (entry) makeDraft(database, entry, name, infer_types, formerTypes);
    return {
      name,
      formerTypes,
      wasMissing: !entry,
      keepsEachRow: !resolvesConflicts(entry?.sql ?? ""),
    };
  }

  requireHeld(): void {}

  count(): Promise<readonly number[]> {
    const database = this.#database;
    return database.read(() =>
      this.drafts.map(({ name }) =>
        Number(
          database.all<{ rows: bigint }>(
            `select count(*) as rows from ${name}`,
          )[0]!.rows,
        )
      )
    ).catch((error) => Promise.reject(database.fault(error)));
  }

  readonly swap = async (all: readonly Draft[]): Promise<boolean> => {
    const database = this.#database;
    try {
      for (const draft of all) {
        await widenForDraft(database, this.#options, draft);
      }
      const lifted = await database.read(() => withCopiedKeys(database, all));
      const emptied = await database[lifted[0] ? "rebuild" : "write"](
        async () => {
          database.exec("pragma defer_foreign_keys = on");
          const tables = all.filter((draft) => !becameTable(database, draft))
            .map((draft) => draftedTable(database, draft, lifted));
          const emptied = await swapRows(tables, (sql) => database.all(sql));
          for (const { draft } of tables) database.exec(`drop table ${draft}`);
          if (lifted[0]) all.forEach((it) => checkForeignKeys(database, it));
          return emptied;
        },
      );
      reportEmptied(emptied, this.#stage.log);
      return true;
    } catch (error) {
      if (rowFault(error)) {
        throw new ConveyorError(
          Code.Aborted,
          `SQLite refused the new rows: ${messageOf(error)}`,
        );
      }
      const fault = database.fault(error);
      if (fault.code === Code.Unavailable) return false;
      throw fault;
    }
  };

  async close(): Promise<void> {
    const database = this.#database;
    // If this fails, the next run drops the draft.
    await database.write(() =>
      this.drafts.forEach(({ name }) =>
        database.exec(`drop table if exists ${name}`)
      )
    ).catch(() => {});
    database.close();
    this.#locks.dispose();
  }

  /** Returns the function that ends the lock. */
  #lock(table: string): () => void {
    const prefix = draftPrefix(tableNaming.identity!(table));
    const path = grantedPath(
      `${realPath(this.#options.path)}${prefix}lock`,
      this.#stage,
    );
    Deno.mkdirSync(dirname(path), { recursive: true });
    const mode = { write: true, create: true };
    const lock = Deno.openSync(path, mode);
    // The last holder may have removed the file since it was opened.
    if (lock.tryLockSync(true) && lock.statSync().nlink !== 0) {
      return () => {
        using _ = lock;
        Deno.removeSync(path);
      };
    }
    lock.close();
    throw otherRun(table);
  }
}
