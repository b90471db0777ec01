/**
 * Finds the statements by which a selected table may change without events of rows. A change of another table
 * passes only if the catalog shows that no view, trigger or stored function takes part in it.
 */
import { tableLabel } from "../../shared/mirror/stops.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import { alterationOf } from "../binlog/alteration.ts";
import type { GtidSet } from "../binlog/gtid_set.ts";
import {
  cascadesIn,
  type Change,
  definedBy,
  movesRows,
} from "../binlog/statement.ts";
import type { Words } from "../binlog/words.ts";
import { type Connection, quoted, withConnection } from "../connection.ts";
import { isServerError, isTemporary } from "../faults.ts";
import type { SourceOptions } from "../source_definition.ts";
import { cascadeRule, cascadesOf, cascadeWords } from "./cascades.ts";
import { grantsOf } from "./grants.ts";
import { isOfServer, type Selection } from "./selection.ts";
import { executedOf } from "./server_log.ts";

/** The errors for a keyword or a function of the server that gets no arguments. */
const builtInErrors = [1064, 1582];

/** Each method returns the words of a gap, or undefined. */
export class UnloggedChanges {
  /** The tables and calls that have passed since the last migration. */
  readonly #harmless = new Set<string>();
  /** The tables that have passed, and the end of the binlog at the last look at the catalog. */
  readonly #trusted = new Set<string>();
  #lookedAt: GtidSet | undefined;

  constructor(
    readonly options: SourceOptions,
    readonly isSelected: Selection,
  ) {}

  async inChange(
    verb: string,
    { targets, calls }: Change,
  ): Promise<string | undefined> {
    const what =
      `A change was logged as the statement ${verb}, because the binlog_format of its session was not ROW`;
    if (targets.length === 0 || targets.some(this.isSelected)) return what;
    const tables = targets.filter((it) => !isOfServer(it));
    const keys = [...tables.map(nameKey), ...calls];
    if (keys.every((it) => this.#harmless.has(it))) return undefined;
    return await withConnection(this.options, async (db) => {
      const suspicion = await tableSuspicion(db, tables) ??
        await callSuspicion(db, calls);
      if (suspicion) return `${what}. ${suspicion}`;
      this.#lookedAt = await executedOf(db);
      for (const key of keys) this.#harmless.add(key);
      for (const table of tables) this.#trusted.add(nameKey(table));
    });
  }

  /** A source that is behind has seen the catalog of a later time. */
  beforeMigration(words: Words, passed: GtidSet): string | undefined {
    const trusted = this.#trusted;
    this.#harmless.clear();
    if (this.#lookedAt && passed.covers(this.#lookedAt)) trusted.clear();
    const hides = /^drop (trigger|view) /i.test(words.text) ||
      movesRows(words) && words.tables.some((it) => trusted.has(nameKey(it)));
    return hides && trusted.size > 0
      ? "An earlier change was logged as a statement, and may have used a trigger or a view that is gone now"
      : undefined;
  }

  /** A table gets a cascade by its definition, or brings one along under a new name. */
  async afterMigration(words: Words): Promise<string | undefined> {
    const { options, isSelected } = this, isNew = cascadesIn(words).length > 0;
    const tables = [
      ...isNew ? definedBy(words) : [],
      ...alterationOf(words).moves.map(([, to]) => to),
    ].filter(isSelected);
    if (options.cascades || tables.length === 0) return undefined;
    return await withConnection(options, async (db) => {
      for (const table of await cascadeRule(db, options) ? [] : tables) {
        if (isNew || (await cascadesOf(db, table))?.length) {
          return `A new foreign key ${cascadeWords(tableLabel(table), false)}`;
        }
      }
    });
  }
}

async function tableSuspicion(
  db: Connection,
  tables: readonly TableName[],
): Promise<string | undefined> {
  const grants = await grantsOf(db);
  for (const table of tables) {
    const { schema, name } = table, label = tableLabel(table);
    if (!grants.has("TRIGGER", table)) {
      return `The user cannot see whether ${label} has a trigger. ` +
        `To let such statements pass, run: GRANT TRIGGER ON ${
          quoted(schema, name)
        } TO ${grants.user};`;
    }
    const kinds = await db.lists(
      `select table_type from information_schema.tables where table_schema = ? and table_name = ? union all
      select 'TRIGGER' from information_schema.triggers where event_object_schema = ? and event_object_table = ?`,
      [schema, name, schema, name],
    );
    if (`${kinds}` !== "BASE TABLE") {
      return `It may have changed other tables, since ${label} has a trigger, is a view, or is gone`;
    }
  }
}

/** The catalog hides the functions that a user may not run. No stored function is in `information_schema`. */
async function callSuspicion(
  db: Connection,
  calls: readonly string[],
): Promise<string | undefined> {
  await db.query("use information_schema");
  for (const call of calls) {
    const isBuiltIn = !call.includes(".") &&
      await db.query("prepare trial from ?", [`select ${call}()`]).then(
        () => true,
        (error) => {
          if (!isServerError(error) || isTemporary(error)) throw error;
          return builtInErrors.includes(error.errno);
        },
      );
    if (!isBuiltIn) return `Its function ${call} may have changed other tables`;
  }
}
