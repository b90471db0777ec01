/**
 * The drafts of `replace`. A run holds a named lock on a connection of its own, and makes the swap there. DDL
 * commits, so a table gets its new columns before the transaction that gives it the new rows. If the table is
 * missing, or a type changes, the draft is renamed.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import { pause } from "../../../base/pause.ts";
import { isSameType } from "../../shared/column_types/data_type.ts";
import type { Draft } from "../../shared/contract/contract.ts";
import {
  draftPrefix,
  type Drafts,
  lostDraft,
  newDraftName,
  type OpenDraft,
  type OpenDrafts,
  otherRun,
} from "../../shared/sql/replace/draft_writer.ts";
import { copiedMark } from "../../shared/sql/definitions/copied_table.ts";
import type { TableOptions } from "../../shared/sql/options.ts";
import { FormerTypes } from "../../shared/sql/replace/former_types.ts";
import { reportEmptied, watchValues } from "../../shared/sql/replace/swap.ts";
import { notEmpty } from "../../shared/sql/replace/swap_steps.ts";
import { textType } from "../../shared/sql/table_change.ts";
import { Connection, quoted, withConnection } from "../connection.ts";
import type { SinkOptions } from "../definition.ts";
import {
  isServerError,
  isTemporary,
  serverFault,
  serverOf,
  wordsOf,
} from "../faults.ts";
import { strictSettings } from "../pool.ts";
import { CreatedTable } from "./created_table.ts";
import { followSource } from "./declared_types.ts";
import {
  checkChildren,
  checkForeignKeys,
  refuseChildren,
} from "./foreign_keys.ts";
import { stringOf } from "./literals.ts";
import {
  dropOrRestore,
  hasPrivilege,
  placeOf,
  renameObstacle,
  restoreBlank,
  type TablePlace,
  untype,
} from "./renames.ts";
import { definitionIn, nameOf, readCatalog } from "./table.ts";

/** Time for which a run with `replace` may be silent, and the pause between its signs of life. Then the server frees its lock, and the run fails. */
const mysqlDraftIdleMs = 60_000;
const mysqlDraftBeatMs = 2_000;

export const drafts: Drafts<SinkOptions> = {
  withRows: (tables) =>
    withConnection(
      tables[0]!,
      async (connection) => {
        for (const each of tables) {
          if (await hasRows(connection, each)) return each;
        }
      },
      {},
      true,
    ),
  check: (tables) =>
    withConnection(
      tables[0]!,
      async (connection) => {
        for (const each of tables) await checkDraft(connection, each, tables);
      },
      {},
      true,
    ),
  async open(tables, { log }, prepare) {
    const drafts = new MySqlDrafts(tables[0]!, log);
    await drafts.open(tables, prepare).catch(async (error) => {
      await drafts.close();
      throw serverFault(tables[0]!, error);
    });
    return drafts;
  },
};

/** How a table gets its new rows: by a script in the transaction, or by a part of RENAME TABLE. */
interface Swap {
  readonly target: string;
  readonly oldColumns: readonly string[];
  readonly script?: string;
  readonly rename?: string;
  /** The name that the rename gives to the old table. */
  readonly old?: string;
  /** Set if the script leaves out the checks of foreign keys that the table has. */
  readonly unchecked?: TablePlace | false;
}

async function hasRows(
  connection: Connection,
  options: SinkOptions,
): Promise<boolean> {
  const catalog = await readCatalog(connection, options);
  return !!catalog &&
    (await connection.query(`select 1 from ${catalog.name} limit 1`)).length >
      0;
}

async function checkDraft(
  connection: Connection,
  options: SinkOptions & TableOptions,
  all: readonly SinkOptions[],
): Promise<void> {
  const trial = `create table ${
    quoted(placeOf(options).database, newDraftName(""))
  } (n int)`;
  await connection.query(`prepare trial from ${stringOf(trial)}`);
  const catalog = await readCatalog(connection, options);
  if (!catalog || !options.replace) return;
  await connection.query(`delete from ${catalog.name} where false`);
  await refuseChildren(connection, options, all, true);
}

class MySqlDrafts implements OpenDrafts {
  readonly drafts: OpenDraft[] = [];
  readonly #connection: Connection;
  readonly #beating = new AbortController();
  /** The drafts that may exist. */
  readonly #names: string[] = [];
  #lost: ConveyorError | undefined;

  constructor(readonly options: SinkOptions & TableOptions, readonly log: Log) {
    this.#connection = new Connection(options, {
      ...strictSettings,
      wait_timeout: mysqlDraftIdleMs / 1_000,
    }, true);
  }

  async open(
    tables: readonly SinkOptions[],
    prepare?: () => Promise<void>,
  ): Promise<void> {
    await this.#connection.ready();
    void this.#beat();
    for (const options of tables) await this.#lock(options);
    await prepare?.();
    for (const options of tables) {
      if (options.replace && !this.options.copied) {
        await refuseChildren(this.#connection, options, tables, false);
      }
      this.drafts.push(await this.#make(options));
    }
  }

  async #lock(options: SinkOptions): Promise<void> {
    const { database, name } = placeOf(options);
    const lock = draftPrefix(quoted(database, name));
    const held = await this.#connection.lists(`select get_lock('${lock}', 0)`);
    if (Number(held) !== 1) throw otherRun(options.table);
  }

  async #make(options: SinkOptions): Promise<OpenDraft> {
    const connection = this.#connection,
      { database, name: bare } = placeOf(options);
    const table = quoted(database, bare), prefix = draftPrefix(table);
    for (
      const [name] of await connection.lists<string[]>(
        `show tables from ${quoted(database)} like '${prefix}%'`,
      )
    ) {
      await connection.query(
        `set foreign_key_checks = 0; drop table if exists ${
          quoted(database, name!)
        }; set foreign_key_checks = 1`,
      );
    }
    const name = `${quoted(database)}.${newDraftName(table)}`;
    const draft = { name, keepsEachRow: true, formerTypes: new FormerTypes() };
    this.#names.push(name);
    const catalog = await readCatalog(connection, options);
    if (!catalog) return { ...draft, wasMissing: true };
    await connection.query(`create table ${name} like ${table}`);
    await followSource(connection, options, name, catalog, this.log);
    draft.formerTypes.add(catalog.columns);
    if (!options.infer_types) return draft;
    return {
      ...draft,
      madeFrom: await untype(
        connection,
        options,
        placeOf(options),
        draft,
        catalog,
      ),
    };
  }

  requireHeld(): void {
    if (this.#lost) throw this.#lost;
  }

  async count(): Promise<readonly number[]> {
    const [counts] = await this.#connection.lists<string[]>(
      `select ${this.#names.map((name) => `(select count(*) from ${name})`)}`,
    )
      .catch((error) => Promise.reject(this.#fault(error)));
    return counts!.map(Number);
  }

  readonly swap = async (all: readonly Draft[]): Promise<boolean> => {
    const connection = this.#connection;
    const swaps: Swap[] = [];
    let emptied;
    try {
      for (const draft of all) swaps.push(await this.#prepare(draft));
      emptied = await watchValues(
        new Map(swaps.map(({ target, oldColumns }) => [target, oldColumns])),
        (sql) => connection.query(sql),
        quoted,
      );
      await connection.query(
        ["begin", ...swaps.flatMap(({ script }) => script ?? [])].join(";"),
      );
      for (const { unchecked } of swaps) {
        if (unchecked) await checkForeignKeys(connection, unchecked);
      }
      await checkChildren(
        connection,
        all.filter((it) => this.options.copied && !it.isNew).map(({ table }) =>
          placeOf({ ...this.options, table })
        ),
      );
    } catch (error) {
      await connection.query("rollback").catch(() => {});
      if ([1205, 1213].includes(Object(error).errno)) return false;
      throw this.#fault(error);
    }
    const renames = swaps.flatMap(({ rename }) => rename ?? []);
    try {
      await connection.query(
        renames.length > 0 ? `commit; rename table ${renames}` : "commit",
      );
    } catch (error) {
      const isLocked = Object(error).errno === 1205;
      if (isLocked && renames.length === swaps.length) return false;
      throw new ConveyorError(
        Code.Unknown,
        `${serverOf(this.options)} did not confirm the commit: ${
          wordsOf(error)
        }`,
      );
    }
    for (const { target, old } of swaps) {
      if (old) await dropOrRestore(connection, target, old, swaps.length);
    }
    await emptied().then((found) => reportEmptied(found, this.log), () => {});
    return true;
  };

  async close(): Promise<void> {
    this.#beating.abort();
    this.#connection.close();
    // If this fails, the next run drops the draft.
    await withConnection(
      this.options,
      (each) =>
        each.query(
          `drop table if exists ${
            this.#names.map((name) => `${name}, ${name}_old`)
          }`,
        ),
      { foreign_key_checks: 0 },
    ).catch(() => {});
  }

  /** Gives a table the columns of its draft, unless the draft will take its name. */
  async #prepare(
    { table, name, create, isNew, madeFrom, lostColumns }: Draft,
  ): Promise<Swap> {
    const connection = this.#connection,
      options = { ...this.options, table },
      target = nameOf(options),
      place = placeOf(options);
    const store = new CreatedTable(connection, options);
    const after = await new CreatedTable(connection, {
      ...options,
      table: name,
    }).read();
    let before = await store.read();
    if (!before && after && create) {
      if (await hasPrivilege(connection, place, "ALTER")) {
        return { target, oldColumns: [], rename: `${name} to ${target}` };
      }
      await connection.query(`create table ${target} like ${name}`);
      before = await store.read();
    }
    if (!before || !after) {
      throw lostDraft(`the table ${target} or its draft is gone`);
    }
    if (isNew && await hasRows(connection, options)) throw notEmpty(target);
    const { copied = [], others = [] } = Object.groupBy(
      after.columns.filter(({ name }) =>
        create && !before.names.includes(name)
      ),
      ({ comment }) => comment.startsWith(copiedMark) ? "copied" : "others",
    );
    const added = others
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
    const blank = after.columns.filter(({ name, chosen }) =>
      chosen?.type.kind === "null" &&
      before.columns.some((old) => old.name === name && !old.isText)
    ).map(({ name }) => name);
    const widened = before.columns.flatMap(
      ({ name, comment, chosen: from }) => {
        const now = after.columns.find((each) => each.name === name);
        return from && now?.chosen && now.comment !== comment &&
            now.chosen.type.kind !== "null"
          ? [{ name, from, ...now.chosen }]
          : [];
      },
    );
    const oldColumns = before.columns.map(({ name }) => name)
      .filter((name) => !lostColumns?.includes(name));
    const followed = after.columns.filter(({ name, comment }) =>
      before.columns.some((old) =>
        old.name === name && old.comment.startsWith(copiedMark) &&
        old.comment !== comment
      )
    ).map(({ name }) => name);
    if (
      madeFrom &&
      (followed.length > 0 ||
        widened.some(({ from, type }) => !isSameType(from.type, type)))
    ) {
      if (
        before.version !== madeFrom ||
        await renameObstacle(connection, place, madeFrom)
      ) {
        throw lostDraft(`the table ${target} has changed during the run`);
      }
      await restoreBlank(
        connection,
        { ...options, table: name },
        before,
        after,
      );
      return {
        target,
        oldColumns,
        old: `${name}_old`,
        rename: `${target} to ${name}_old, ${name} to ${target}`,
      };
    }
    for (const column of followed) {
      // If the old rows refuse the type, the column gets it after the swap.
      await connection.query(
        `alter table ${target} modify ${quoted(column)} ${
          definitionIn(after, column)
        }`,
      )
        .catch((error) => {
          if (!isServerError(error) || isTemporary(error)) throw error;
        });
    }
    if (copied.length > 0) {
      const clauses = copied.map(({ name }) =>
        `add ${quoted(name)} ${definitionIn(after, name)}`
      );
      await connection.query(`alter table ${target} ${clauses}`);
    }
    if (added.length + widened.length > 0) {
      await store.change({ isTyped: before.isTyped, added, widened });
      await store.read();
    }
    const names = after.columns.map(({ name }) => quoted(name));
    const values = after.columns.map(({ name }) =>
      blank.includes(name) ? `nullif(${quoted(name)}, '')` : quoted(name)
    );
    // The check sees only some foreign keys. Another one must not cascade into its table.
    const removal = isNew
      ? ""
      : `set foreign_key_checks = 0; delete from ${target};`;
    const unchecked = (this.drafts.length > 1 || !!this.options.copied) &&
      before.version.includes("FOREIGN KEY") && place;
    const script = `${removal} set foreign_key_checks = ${
      Number(!unchecked)
    }; insert into ${target} (${names}) select ${values} from ${name}`;
    return { target, oldColumns, script, unchecked };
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
