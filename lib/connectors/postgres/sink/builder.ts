/** Gives copied tables their rules. Each script is one transaction with its own settings, so it works behind a pooler. */
import { identifier } from "../../shared/sql/clauses.ts";
import type {
  Builder,
  Target,
} from "../../shared/sql/definitions/completion.ts";
import { freeName } from "../../shared/sql/definitions/names.ts";
import {
  keyMark,
  keySql,
  partSql,
  type Rule,
  violationOf,
} from "../../shared/sql/definitions/rules.ts";
import type { TableEditor } from "../../shared/sql/upkeep/editor.ts";
import { sequencesOf } from "../counters.ts";
import {
  connect,
  disconnect,
  isRefusal,
  postgresFamily,
  serverFault,
  type Sql,
  wordsOf,
} from "../database.ts";
import { defaultSql } from "../default_sql.ts";
import type { SinkOptions } from "../definition.ts";
import { postgresSetupTimeoutMs } from "../limits.ts";
import { literal } from "../mirror/sql_names.ts";
import { locate } from "../replace/catalog.ts";
import { counterSql, indexStatement } from "../rule_sql.ts";
import { tableEditor } from "./editor.ts";

const settingsSql = `set local lock_timeout = ${postgresSetupTimeoutMs};
  select set_config(name, '0', true) from pg_settings where name in ('statement_timeout', 'transaction_timeout')`;

export function openBuilder(options: SinkOptions): Promise<Builder> {
  return Promise.resolve(new PostgresBuilder(options));
}

class PostgresBuilder implements Builder {
  readonly family = postgresFamily;
  readonly sharesNames = "index";
  readonly cutsLongValues = true;
  readonly editor: TableEditor;
  readonly #options: SinkOptions;
  readonly #sql: Sql;
  readonly #schemas = new Map<string, string>();
  readonly #names = new Map<string, Set<string>>();
  /** A rule that is tried again keeps the name of its sequence. */
  readonly #sequences = new Map<Rule, string>();

  constructor(options: SinkOptions) {
    this.#options = options;
    this.#sql = connect(options);
    this.editor = tableEditor(
      this.#sql,
      (statements) => this.#attempt(() => this.#run(statements)),
      (error) => Promise.reject(serverFault(options, error)),
    );
  }

  async namesBeside(table: string): Promise<Set<string>> {
    try {
      const schema = this.#schemas.get(table) ??
        (await locate(this.#sql, [table]))[0]!.schema!;
      this.#schemas.set(table, schema);
      const rows = this.#names.has(schema) ? [] : await this.#sql`
        select lower(relname) as name from pg_class where relnamespace = to_regnamespace(quote_ident(${schema}))`;
      return this.#names.getOrInsert(
        schema,
        new Set(rows.map((it) => it.name)),
      );
    } catch (error) {
      throw serverFault(this.#options, error);
    }
  }

  async add(
    place: Target,
    rules: readonly Rule[],
  ): Promise<string | undefined> {
    const { current: table, bareName } = place,
      clauses: string[] = [],
      statements: string[] = [];
    if (!place.source.created) {
      // If the query fails, the statements decide.
      const select = (sql: string) => this.#sql.unsafe(sql).catch(() => []);
      const reason = await violationOf(rules, table, select);
      if (reason) return reason;
    }
    for (const rule of rules) {
      const sql = identifier(rule.name);
      if (rule.kind === "index") {
        const columns = rule.parts.map(({ column }) => identifier(column));
        const parts = rule.parts.map((it, n) =>
          partSql(it, columns[n]!, it.isCut)
        );
        statements.push(
          indexStatement(table, rule.name, rule.isUnique, parts, columns),
        );
      } else if (rule.kind === "foreign key") {
        clauses.push(`ADD ${keySql(rule, rule.parent.current)}`);
        statements.push(
          `COMMENT ON CONSTRAINT ${sql} ON ${table} IS '${keyMark}'`,
        );
      } else if (rule.kind === "not null") {
        clauses.push(`ALTER ${sql} SET NOT NULL`);
      } else if (rule.kind === "default") {
        clauses.push(`ALTER ${sql} SET DEFAULT ${defaultSql(rule.column)}`);
      } else {
        // The server would name the sequence after the draft.
        const taken = await this.namesBeside(place.table);
        const wanted = { ...rule, name: `${bareName}_${rule.name}_seq` };
        const name = this.#sequences.getOrInsertComputed(
          rule,
          () => freeName(bareName, wanted, taken),
        );
        const sequence = `${identifier(this.#schemas.get(place.table)!)}.${
          identifier(name)
        }`;
        const column = { sql, type: rule.column.type ?? "numeric" };
        const made = counterSql(
          table,
          column,
          sequence,
          "",
          `SEQUENCE NAME ${sequence}`,
        );
        clauses.push(
          ...made.clause ? [`ALTER ${sql} SET NOT NULL`, made.clause] : [],
        );
        statements.push(...made.statements ?? []);
      }
    }
    if (clauses.length > 0) {
      statements.unshift(`ALTER TABLE ${table} ${clauses}`);
    }
    return await this.#attempt(() => this.#run(statements));
  }

  raiseCounters(tables: readonly Target[]): Promise<string | undefined> {
    const counted = tables.flatMap(({ current: target, source }) => [
      { target, next: undefined },
      ...source.definition.columns.filter(({ next }) => next)
        .map(({ name: column, next }) => ({ target, column, next })),
    ]);
    return this.#attempt(async () => {
      const behind = (await sequencesOf(this.#sql, counted, false)).filter((
        it,
      ) => it.isBehind);
      if (behind.length === 0) return;
      await this.#run(
        behind.map(({ name, value }) =>
          `select setval(${literal(name)}, ${value}, false)`
        ),
      );
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return disconnect(this.#sql);
  }

  #run(statements: readonly string[]): Promise<unknown> {
    return this.#sql.unsafe([settingsSql, ...statements].join(";")).simple();
  }

  async #attempt(work: () => Promise<unknown>): Promise<string | undefined> {
    try {
      await work();
    } catch (error) {
      if (isRefusal(error)) return wordsOf(error);
      throw serverFault(this.#options, error);
    }
  }
}
