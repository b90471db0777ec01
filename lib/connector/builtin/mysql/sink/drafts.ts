/**
 * The drafts of `replace`. A run holds a named lock on a connection of its own, and makes the swap there. DDL
 * commits, so a table gets its new columns before the transaction that gives it the new rows.
 */
import { Code, ConveyorError } from "../../../../base/errors.ts";
import { pause } from "../../../../base/pause.ts";
import type { Draft } from "../../../contract.ts";
import {
  draftPrefix,
  type Drafts,
  lostDraft,
  newDraftName,
  type OpenDraft,
  otherRun,
} from "../../../sql/replace/draft_writer.ts";
import { tableMisfit } from "../../../sql/table.ts";
import { textType } from "../../../sql/table_change.ts";
import { Connection, quoted, withConnection } from "../connection.ts";
import type { SinkOptions } from "../definition.ts";
import { isServerError, serverFault, serverOf, wordsOf } from "../faults.ts";
import { mysqlDraftBeatMs, mysqlDraftIdleMs } from "../limits.ts";
import { loginPlanOf } from "../login_plan.ts";
import { strictSettings } from "../pool.ts";
import { CreatedTable } from "./created_table.ts";
import { stringOf } from "./literals.ts";
import { nameOf, readCatalog } from "./table.ts";
import { partsOf } from "./table_names.ts";

export const drafts: Drafts<SinkOptions> = {
  check: (options) =>
    withConnection(options, (each) => checkDraft(each, options), {}, true),
  async open(options) {
    const draft = new MySqlDraft(options);
    await draft.open().catch(async (error) => {
      await draft.close();
      throw serverFault(options, error);
    });
    return draft;
  },
};

async function checkDraft(
  connection: Connection,
  options: SinkOptions,
): Promise<void> {
  const trial = `create table ${
    quoted(databaseOf(options), newDraftName(""))
  } (n int)`;
  await connection.query(`prepare trial from ${stringOf(trial)}`);
  const catalog = await readCatalog(connection, options);
  if (!catalog) return;
  await connection.query(`delete from ${catalog.name} where false`);
  const [other] = await connection.lists<string[]>(
    `select table_name from information_schema.referential_constraints
        where unique_constraint_schema = ? and referenced_table_name = ?`,
    [databaseOf(options), partsOf(options.table).at(-1)],
  );
  if (!other) return;
  throw tableMisfit(
    options,
    `"replace" needs a table that no foreign key refers to, and ${
      quoted(other[0]!)
    } does`,
  );
}

function databaseOf({ url, table }: SinkOptions): string {
  return partsOf(table).at(-2) ?? loginPlanOf(url).database ?? "";
}

class MySqlDraft implements OpenDraft {
  readonly name: string;
  readonly keepsEachRow = true;
  readonly #connection: Connection;
  readonly #beating = new AbortController();
  /** The table with its database. */
  readonly #table: string;
  #lost: ConveyorError | undefined;

  constructor(readonly options: SinkOptions) {
    const database = databaseOf(options);
    this.#table = quoted(database, partsOf(options.table).at(-1)!);
    this.name = `${quoted(database)}.${newDraftName(this.#table)}`;
    this.#connection = new Connection(options, {
      ...strictSettings,
      wait_timeout: mysqlDraftIdleMs / 1_000,
    }, true);
  }

  async open(): Promise<void> {
    const connection = this.#connection, { options } = this;
    const prefix = draftPrefix(this.#table), database = databaseOf(options);
    await connection.ready();
    if (
      Number(await connection.lists(`select get_lock('${prefix}', 0)`)) !== 1
    ) throw otherRun(options.table);
    void this.#beat();
    for (
      const [name] of await connection.lists<string[]>(
        `show tables from ${quoted(database)} like '${prefix}%'`,
      )
    ) {
      await connection.query(`drop table if exists ${quoted(database, name!)}`);
    }
    if (await readCatalog(connection, options)) {
      await connection.query(`create table ${this.name} like ${this.#table}`);
    }
  }

  requireHeld(): void {
    if (this.#lost) throw this.#lost;
  }

  async count(): Promise<number> {
    const rows = await this.#connection.lists(
      `select count(*) from ${this.name}`,
    )
      .catch((error) => Promise.reject(this.#fault(error)));
    return Number(rows);
  }

  readonly swap = async (all: readonly Draft[]): Promise<boolean> => {
    const connection = this.#connection;
    try {
      const scripts = [];
      for (const draft of all) scripts.push(await this.#prepare(draft));
      await connection.query(`begin; ${scripts.join(";")}`);
    } catch (error) {
      await connection.query("rollback").catch(() => {});
      if ([1205, 1213].includes(Object(error).errno)) return false;
      throw this.#fault(error);
    }
    await connection.query("commit").catch((error) => {
      throw new ConveyorError(
        Code.Unknown,
        `${serverOf(this.options)} did not confirm the commit: ${
          wordsOf(error)
        }`,
      );
    });
    return true;
  };

  async close(): Promise<void> {
    this.#beating.abort();
    this.#connection.close();
    // If this fails, the next run drops the draft.
    await withConnection(
      this.options,
      (each) => each.query(`drop table if exists ${this.name}`),
    ).catch(() => {});
  }

  /** Gives a table the columns of its draft. Returns the statements that give it the rows. */
  async #prepare({ table, name, create }: Draft): Promise<string> {
    const connection = this.#connection,
      options = { ...this.options, table },
      target = nameOf(options);
    if (create) {
      await connection.query(
        `create table if not exists ${target} like ${name}`,
      );
    }
    const store = new CreatedTable(connection, options);
    const before = await store.read(),
      after = await new CreatedTable(connection, { ...options, table: name })
        .read();
    if (!before || !after) {
      throw lostDraft(`the table ${target} or its draft is gone`);
    }
    const added = after.columns.filter(({ name }) =>
      create && !before.names.includes(name)
    )
      .map(({ name, chosen, type }) => ({
        ...{ name, field: name },
        ...chosen ??
          {
            type: type.startsWith("decimal")
              ? { kind: "bigDecimal" } as const
              : type === "tinyint(1)"
              ? { kind: "boolean" } as const
              : textType,
          },
      }));
    const widened = before.columns.flatMap(
      ({ name, comment, chosen: from }) => {
        const now = after.columns.find((each) => each.name === name);
        return from && now?.chosen && now.comment !== comment
          ? [{ name, from, ...now.chosen }]
          : [];
      },
    );
    if (added.length + widened.length > 0) {
      await store.change({ isTyped: before.isTyped, added, widened });
      await store.read();
    }
    const names = after.columns.map(({ name }) => quoted(name));
    // The check sees only some foreign keys. Another one must not cascade into its table.
    return `set foreign_key_checks = 0; delete from ${target}; set foreign_key_checks = 1;
      insert into ${target} (${names}) select ${names} from ${name}`;
  }

  async #beat(): Promise<void> {
    const { signal } = this.#beating;
    try {
      for (; !signal.aborted; await pause(mysqlDraftBeatMs, signal)) {
        await this.#connection.query("do 1");
      }
    } catch (error) {
      this.#lost = this.#fault(error);
    }
  }

  #fault(error: unknown): ConveyorError {
    if (error instanceof ConveyorError) return error;
    if (!isServerError(error)) {
      return lostDraft(
        `${serverOf(this.options)} has failed (${wordsOf(error)})`,
      );
    }
    return /^(21|22|23|45)/.test(error.sqlState)
      ? new ConveyorError(
        Code.Aborted,
        `MySQL refused the new rows: ${wordsOf(error)}`,
      )
      : serverFault(this.options, error);
  }
}
