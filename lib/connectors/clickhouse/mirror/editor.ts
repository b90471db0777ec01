/**
 * Changes the tables of a ClickHouse mirror. Each statement has one command and waits for its mutation,
 * because the server can lose values if a rename meets another change.
 */
import type { SourceColumn } from "../../../core/records/table_change.ts";
import { mirrorStop } from "../../shared/mirror/stops.ts";
import type { Claim } from "../../shared/mirror/versions/store.ts";
import type { StoreEditor } from "../../shared/mirror/versions/store_editor.ts";
import {
  fitCondition,
  holderOf,
  identifier,
  innerType,
  literal,
  modification,
  typeOf,
  typesToTry,
  versionColumn,
  widerType,
  withColumn,
} from "./layout.ts";
import type { ClickHouseStore } from "./store.ts";

export class ClickHouseEditor implements StoreEditor {
  readonly #store: ClickHouseStore;

  constructor(store: ClickHouseStore) {
    this.#store = store;
  }

  setClaim(target: string, claim: Claim): Promise<void> {
    const comment = literal(JSON.stringify(claim));
    return this.#alter(target, `COMMENT COLUMN ${versionColumn} ${comment}`);
  }

  async columnsOf(target: string): Promise<readonly string[] | undefined> {
    const found = await this.#store.describe(target);
    return found.size > 0 ? [...found.keys()] : undefined;
  }

  hasValues(target: string, column: string): Promise<boolean> {
    return this.#hasRow(target, `${identifier(column)} IS NOT NULL`);
  }

  async renameColumn(target: string, from: string, to: string): Promise<void> {
    const { isKey, type } = (await this.#store.describe(target)).get(from)!;
    if (isKey) return await this.changeKey(target, from, to, type);
    await this.#alter(
      target,
      `RENAME COLUMN ${identifier(from)} TO ${identifier(to)}`,
    );
  }

  async fill(
    target: string,
    column: SourceColumn,
    text: string,
  ): Promise<void> {
    const name = identifier(column[0]),
      own = typeOf(column, false, this.#store.keepsText);
    const found = (await this.#store.describe(target)).get(column[0]);
    // Only a table that waits for its first rows has a new column in its key.
    if (found?.isKey) return;
    const type = holderOf(own)!(text) ? own : widerType(own, column, [text]);
    if (found) await this.#convert(target, column[0], found.type, type);
    else await this.#alter(target, `ADD COLUMN ${name} Nullable(${type})`);
    // The server reads a float exactly only in the cast of a query.
    const value = type.startsWith("Float")
      ? `reinterpretAsFloat64(unhex('${
        new Uint8Array(Float64Array.of(Number(text)).buffer).toHex()
      }'))`
      : literal(text);
    await this.#alter(
      target,
      `UPDATE ${name} = CAST(${value}, ${literal(type)}) WHERE 1`,
    );
  }

  /** Also reaches the old versions of rows. */
  async empty(target: string, column: string): Promise<void> {
    const { type } = (await this.#store.describe(target)).get(column)!;
    const none = `defaultValueOfTypeName(${literal(type)})`;
    await this.#alter(target, `UPDATE ${identifier(column)} = ${none} WHERE 1`);
  }

  async retype(
    target: string,
    column: SourceColumn,
    moment: "before copy" | "after copy",
  ): Promise<void> {
    const found = (await this.#store.describe(target)).get(column[0]);
    if (!found?.type.startsWith("Nullable") || found.isKey) return;
    const name = identifier(column[0]), inner = innerType(found.type);
    for (const type of typesToTry(column, this.#store.keepsText)) {
      // A mutation may misread the last digit of a float, and no copy would correct that.
      const isInexact = type.startsWith("Float") && moment === "after copy";
      if (type === inner || isInexact || !holderOf(inner)) return;
      const misfit = `${name} IS NOT NULL AND NOT ${fitCondition(name, type)}`;
      if (await this.#hasRow(target, misfit)) continue;
      // Old versions of rows may not fit. `FINAL` hides them, but the conversion would fail there.
      await this.#alter(target, `UPDATE ${name} = NULL WHERE ${misfit}`);
      return await this.#convert(target, column[0], found.type, type);
    }
  }

  move(from: string, to: string): Promise<void> {
    const [old, now] = [from, to].map((each) => this.#store.sqlNameOf(each));
    return this.#store.change(`RENAME TABLE ${old} TO ${now}`);
  }

  async prepare(target: string, next: string): Promise<void> {
    const engine = await this.#store.tableFact(target, "engine");
    if (engine.startsWith("Replicated")) {
      throw mirrorStop(
        "the key needs a new table, and the mirror cannot create one on each replica. " +
          "Create an empty table with the new key, and swap the two with EXCHANGE TABLES",
      );
    }
    await this.#drop(next);
  }

  async swap(target: string, next: string, aside: string): Promise<void> {
    await this.#exchange(target, next);
    await this.move(next, aside);
  }

  /** The server cannot alter a column of the key, so all rows move to a new table with the same definition. */
  async changeKey(
    target: string,
    from: string,
    to: string,
    type: string,
  ): Promise<void> {
    const store = this.#store, next = `${target}_conveyor_next`;
    const found = await store.describe(target);
    const names = [...found].filter(([, { isComputed }]) => !isComputed)
      .map(([name]) => name);
    const definition = withColumn(
      await store.tableFact(target, "create_table_query"),
      [from, found.get(from)!.type],
      [to, type],
    );
    await this.#drop(next);
    await store.change(`CREATE TABLE ${store.sqlNameOf(next)} ${definition}`);
    await store.server.insert(
      `INSERT INTO ${store.sqlNameOf(next)} (${
        names.map((name) => identifier(name === from ? to : name))
      }) SELECT ${names.map(identifier)} FROM ${
        store.sqlNameOf(target)
      } SETTINGS final = 0, max_partitions_per_insert_block = 0`,
      await store.tableFact(target, "engine"),
    );
    await this.#exchange(target, next);
    await this.#drop(next);
    await store.describe(target);
  }

  /** Not each type has a cast to each other one, but all have one to a text and back. */
  async #convert(
    target: string,
    name: string,
    found: string,
    type: string,
  ): Promise<void> {
    if (innerType(found) === type) return;
    for (const each of new Set(["String", type])) {
      await this.#alter(target, modification(name, found, each));
    }
  }

  #exchange(one: string, other: string): Promise<void> {
    const [a, b] = [one, other].map((each) => this.#store.sqlNameOf(each));
    return this.#store.change(`EXCHANGE TABLES ${a} AND ${b}`);
  }

  #drop(target: string): Promise<void> {
    const table = this.#store.sqlNameOf(target);
    return this.#store.change(`DROP TABLE IF EXISTS ${table} SYNC`);
  }

  #alter(target: string, command: string): Promise<void> {
    const table = this.#store.sqlNameOf(target);
    return this.#store.change(`ALTER TABLE ${table} ${command}`);
  }

  async #hasRow(target: string, condition: string): Promise<boolean> {
    const table = this.#store.sqlNameOf(target);
    const rows = await this.#store.server.rows(
      `SELECT '' FROM ${table} FINAL WHERE ${condition} LIMIT 1`,
    );
    return rows!.length > 0;
  }
}
