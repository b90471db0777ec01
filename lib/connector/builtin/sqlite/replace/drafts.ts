/**
 * The drafts of `replace`. A draft is a table in the same file, because only `--allow-all` lets Deno attach
 * another one. A lock on a file beside the database keeps other runs out, and ends with its process.
 */
import { dirname } from "node:path";
import { Code, ConveyorError, messageOf } from "../../../../base/errors.ts";
import type { Draft, StageContext } from "../../../contract.ts";
import { grantedPath, realPath } from "../../../files/granted_path.ts";
import { identifier } from "../../../sql/clauses.ts";
import {
  draftPrefix,
  type Drafts,
  newDraftName,
  type OpenDraft,
  otherRun,
} from "../../../sql/replace/draft_writer.ts";
import { draftOption } from "../../../sql/replace/options.ts";
import { reportEmptied, swapRows } from "../../../sql/replace/swap.ts";
import { tableMisfit } from "../../../sql/table.ts";
import { Database, rowFault } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { connect } from "../sink.ts";
import { tableNaming } from "../table_names.ts";
import { resolvesConflicts } from "./draft_sql.ts";
import {
  becameTable,
  draftedTable,
  makeDraft,
  schemaEntry,
  widenForDraft,
} from "./tables.ts";

export const drafts: Drafts<SinkOptions> = {
  async hasRows({ path, table }, stage) {
    using database = new Database(path, stage, "write");
    return database.exists &&
      await database.read(() =>
        !!schemaEntry(database, table) &&
        database.all(`select 1 from ${identifier(table)} limit 1`).length > 0
      ).catch((error) => Promise.reject(database.fault(error)));
  },
  async check(options, stage) {
    using database = new Database(options.path, stage, "write");
    const entry = database.exists &&
      await database.read(() => schemaEntry(database, options.table))
        .catch((error) => Promise.reject(database.fault(error)));
    if (!entry || /^create table/i.test(entry.sql)) return;
    throw tableMisfit(
      options,
      `"${
        draftOption(options)
      }" needs a table, and this is a view or a virtual table`,
    );
  },
  async open(options, stage) {
    const draft = new SqliteDraft(options, stage);
    await draft.open();
    return draft;
  },
};

class SqliteDraft implements OpenDraft {
  readonly name: string;
  keepsEachRow = true;
  keptTypes: Map<string, string> = new Map();
  readonly #options: SinkOptions;
  readonly #stage: StageContext;
  readonly #database: Database;
  readonly #prefix: string;
  #unlock: (() => void) | undefined;

  constructor(options: SinkOptions, stage: StageContext) {
    const table = tableNaming.identity!(options.table);
    this.name = newDraftName(table);
    this.#prefix = draftPrefix(table);
    this.#options = options;
    this.#stage = stage;
    this.#database = connect(options, stage);
  }

  async open(): Promise<void> {
    const database = this.#database, { table, infer_types } = this.#options;
    try {
      this.#unlock = this.#lock();
      await database.write(() => {
        const left = database.all<{ name: string }>(
          "select name from sqlite_schema where type = 'table' and name glob ?",
          `${this.#prefix}*`,
        );
        for (const { name } of left) {
          database.exec(`drop table ${identifier(name)}`);
        }
        const entry = schemaEntry(database, table);
        this.keptTypes = new Map(
          entry && makeDraft(database, entry, this.name, infer_types),
        );
        this.keepsEachRow = !resolvesConflicts(entry?.sql ?? "");
      });
    } catch (error) {
      database.close();
      this.#unlock?.();
      throw database.fault(error);
    }
  }

  requireHeld(): void {}

  async count(): Promise<number> {
    const database = this.#database;
    const [found] = await database.read(() =>
      database.all<{ rows: bigint }>(
        `select count(*) as rows from ${this.name}`,
      )
    ).catch((error) => Promise.reject(database.fault(error)));
    return Number(found!.rows);
  }

  readonly swap = async (all: readonly Draft[]): Promise<boolean> => {
    const database = this.#database;
    try {
      for (const draft of all) {
        await widenForDraft(database, this.#options, draft);
      }
      const emptied = await database.write(async () => {
        database.exec("pragma defer_foreign_keys = on");
        const tables = all.filter((draft) => !becameTable(database, draft))
          .map((draft) => draftedTable(database, draft));
        const emptied = await swapRows(tables, (sql) => database.all(sql));
        for (const { draft } of tables) database.exec(`drop table ${draft}`);
        return emptied;
      });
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
      database.exec(`drop table if exists ${this.name}`)
    ).catch(() => {});
    database.close();
    this.#unlock?.();
  }

  /** Returns the function that ends the lock. */
  #lock(): () => void {
    const { path: file, table } = this.#options;
    const path = grantedPath(
      `${realPath(file)}${this.#prefix}lock`,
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
