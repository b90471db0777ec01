/**
 * One transaction that changes the definition of a mirrored table. It lists all that it takes away in
 * `conveyor.set_aside`, so that no data and no definition is lost.
 */
import postgres from "postgres";
import type { Log } from "../../../base/log.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { isTemporary, type Queries, wordsOf } from "../database.ts";
import type { Claim } from "./ledger.ts";
import type { TableState } from "./table_state.ts";
import { sqlNameOf, stemOf } from "./sql_names.ts";
import {
  readTarget,
  sourceTriggers,
  type TargetTable,
} from "./target_table.ts";

/** A row of `conveyor.set_aside`. */
export interface SetAside {
  /** "rows" and "table" name a table that has data. The other kinds name an object that was dropped. */
  readonly kind: string;
  readonly name: string;
  readonly reason: string;
  /** The statements that create the object again. */
  readonly definition?: string | null;
}

export const missingRight = "42501";
const ofOwnTable = /^(create table |(alter|drop) table "?conveyor"?\.)/;

export class Alteration {
  /** The statements that a person could run in place of the mirror. Undefined once one has moved rows. */
  advice: string[] | undefined = [];
  /** For the log, after the commit. */
  warnings: string[] = [];
  #statements: string[] = [];

  /** `state` is stored at the commit. */
  constructor(
    readonly sql: Queries,
    readonly name: TableName,
    readonly claim: Claim,
    public state: TableState,
  ) {}

  get sqlName(): string {
    return sqlNameOf(this.name);
  }

  /** The table as it is now. It must exist. */
  async table(): Promise<TargetTable> {
    return (await readTarget(this.sql, this.sqlName))!;
  }

  async run(text: string): Promise<void> {
    this.advice?.push(text);
    if (!ofOwnTable.test(text)) this.#statements.push(text);
    await this.sql.unsafe(text).simple();
  }

  /** For the time after the commit. */
  report(log: Log): void {
    const level = this.state.isAdopted ? "warn" : "info";
    for (const statement of this.#statements) {
      log[level]("Altered the target", { table: this.sqlName, statement });
    }
    for (const warning of this.warnings) log.warn(warning);
  }

  /** Runs a statement that deletes or writes rows, and returns their number. A person's run would fire foreign keys. */
  async write(text: string): Promise<number> {
    this.advice = undefined;
    const { sql, state } = this;
    const table = state.triggers.length > 0 &&
      await readTarget(sql, this.sqlName);
    const muted = table && table.isOwned ? sourceTriggers(table, state) : [];
    for (const { off } of muted) await sql.unsafe(off);
    const { count } = await sql.unsafe(text).simple();
    for (const { on } of muted) await sql.unsafe(on);
    return count;
  }

  /** Returns the server's refusal, if there is one. All of the work is then undone, and always with "undo". */
  async attempt(
    work: string | (() => Promise<unknown>),
    ending: "keep" | "undo" = "keep",
  ): Promise<postgres.PostgresError | undefined> {
    const { sql, state } = this;
    const advice = this.advice?.slice(), warnings = this.warnings.slice();
    const statements = this.#statements.length;
    let refusal: postgres.PostgresError | undefined;
    await sql`savepoint attempt`;
    try {
      await (typeof work === "string" ? this.run(work) : work());
      if (ending === "keep") return void await sql`release attempt`;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      refusal = error;
    }
    await sql`rollback to attempt; release attempt`.simple();
    Object.assign(this, { state, advice, warnings });
    this.#statements.length = statements;
    return refusal;
  }

  async setAside(entry: SetAside): Promise<void> {
    const { kind, name, reason, definition = null } = entry;
    await this.sql`
      insert into conveyor.set_aside (table_id, kind, name, reason, definition)
      values (${this.claim.id}, ${kind}, ${name}, ${reason}, ${definition})`;
    // A replaced type goes with its last column.
    if (kind === "type") return;
    this.warnings.push(
      `Set aside the ${kind} ${name} at the target: ${reason}. See conveyor.set_aside there`,
    );
  }

  /** Creates dropped objects again where that works by now. An object can wait for another table's new type. */
  async restore(scope: "of this table" | "of all tables"): Promise<void> {
    const { sql, claim } = this;
    const entries = await sql<{ id: number; definition: string }[]>`
      select s.id, definition from conveyor.set_aside s join conveyor.mirror_tables t on t.id = table_id
      where definition is not null and kind not in ('default', 'generated column') and mirror = ${claim.mirror}
        and (table_id = ${claim.id} or ${scope === "of all tables"})
      order by s.id`;
    for (const { id, definition } of entries) {
      if (await this.attempt(definition)) continue;
      await sql`delete from conveyor.set_aside where id = ${id}`;
    }
  }

  /** Gives a table and its partitions other names, in the schema `conveyor` if their indexes can have their names there. */
  async moveAside(table: TableName, reason: string): Promise<void> {
    const parents = await this.#leaveParents(table);
    const partitions = await this.sql<TableName[]>`
      select nspname as schema, relname as name from pg_partition_tree(to_regclass(${
        sqlNameOf(table)
      }))
      join pg_class c on c.oid = relid join pg_namespace n on n.oid = relnamespace
      where level > 0 and nspname <> 'conveyor'`;
    const renamed: TableName[] = [];
    for (const each of [table, ...partitions]) {
      const free = { ...each, name: await this.freeName(each) };
      await this.renameTable(each, free);
      renamed.push(free);
    }
    const stays = await this.attempt(
      renamed.map((each) =>
        `alter table ${sqlNameOf(each)} set schema conveyor`
      ).join("; "),
    );
    const { schema, name } = renamed[0]!;
    await this.setAside({
      kind: "table",
      name: sqlNameOf({ schema: stays ? schema : "conveyor", name }),
      reason: parents.length === 0
        ? reason
        : `${reason}. ${sqlNameOf(table)} no longer inherits from ${
          parents.join(", ")
        }`,
    });
  }

  /** Queries of the tables from which this one inherits would show its old rows. Returns their names. */
  async #leaveParents(table: TableName): Promise<string[]> {
    const child = sqlNameOf(table);
    const parents = await this.sql<TableName[]>`
      select nspname as schema, relname as name from pg_inherits
      join pg_class c on c.oid = inhparent join pg_namespace n on n.oid = relnamespace
      where inhrelid = to_regclass(${child}) and relkind <> 'p' order by inhseqno`;
    const names = parents.map(sqlNameOf);
    for (const name of names) {
      await this.run(`alter table ${child} no inherit ${name}`);
    }
    return names;
  }

  /** A name such as `orders_old_1` that no table or type has, in this schema and in `conveyor`. */
  async freeName({ schema, name }: TableName): Promise<string> {
    for (let n = 1;; n++) {
      const free = `${stemOf(name)}_old_${n}`;
      if (
        !await this.isTaken({ schema, name: free }) &&
        !await this.isTaken({ schema: "conveyor", name: free })
      ) return free;
    }
  }

  async isTaken({ schema, name }: TableName): Promise<boolean> {
    const rows = await this.sql`
      select from pg_namespace n where nspname = ${schema} and (
        exists(select from pg_class where relnamespace = n.oid and relname = ${name}) or
        exists(select from pg_type where typnamespace = n.oid and typname = ${name}))`;
    return rows.length > 0;
  }

  /** `if not exists` would need the right to create one. */
  async requireSchema(schema: string): Promise<void> {
    const [found] = await this
      .sql`select from pg_namespace where nspname = ${schema}`;
    if (!found) await this.run(`create schema ${identifier(schema)}`);
  }

  async renameTable(from: TableName, to: TableName): Promise<void> {
    const rename = (table: TableName, name: string) =>
      this.run(`alter table ${sqlNameOf(table)} rename to ${identifier(name)}`);
    let { name } = from;
    if (from.schema !== to.schema) {
      await this.requireSchema(to.schema);
      if (name !== to.name && await this.isTaken({ ...to, name })) {
        await rename(from, name = await this.freeName({ ...to, name }));
      }
      await this.run(
        `alter table ${sqlNameOf({ ...from, name })} set schema ${
          identifier(to.schema)
        }`,
      );
    }
    if (name !== to.name) await rename({ ...to, name }, to.name);
  }
}

/** True if the server would refuse the statement again. */
export function isRefusal(error: unknown): error is postgres.PostgresError {
  return error instanceof postgres.PostgresError &&
    error.severity !== "FATAL" && !isTemporary(error);
}

/** The detail of a failed check has the whole row, which a viewer of the status must not see. */
export function shownWords(error: postgres.PostgresError): string {
  const { code, message } = error;
  const words = code === "23505" || !code.startsWith("2")
    ? wordsOf(error)
    : `${message} (SQLSTATE ${code})`;
  return words.replace(/\.$/, "");
}
