/**
 * What one write of a mirror knows about its target, so that the notices of a batch need no query each. A place
 * is read together with those of the next tables. It shows the statements of the open transaction as done.
 */
import postgres from "postgres";
import type { SourceType } from "../../../../data/table_change.ts";
import { mirrorTablesAtOnce } from "../../../../mirror/limits.ts";
import { nameKey } from "../../../../mirror/migrations/descriptions.ts";
import type { TableName } from "../../../contract.ts";
import { databaseIdOf } from "../database.ts";
import type { Place } from "./place.ts";
import { sqlNameOf } from "./sql_names.ts";
import type { PostgresTarget } from "./target.ts";
import { missingTypes } from "./target_types.ts";
import type { TypeGoal } from "./type_plan.ts";

export class KnownPlaces {
  readonly #target: PostgresTarget;
  readonly #tablesAhead: () => Iterable<TableName>;
  /** By the name at the target, which two tables of the source may both want. */
  readonly #places = new Map<string, Place>();
  readonly #written = new Set<string>();
  readonly #types = new Set<string>();
  #databaseId: string | undefined;
  /** The most tables of the next read. It shrinks if reads are in vain, as in a batch of migrations. */
  #reach = mirrorTablesAtOnce;

  constructor(target: PostgresTarget, tablesAhead: () => Iterable<TableName>) {
    this.#target = target;
    this.#tablesAhead = tablesAhead;
  }

  async get(source: TableName): Promise<Place> {
    const key = sqlNameOf(this.#target.nameOf(source));
    if (!this.#places.has(key)) await this.#read(source);
    return { ...this.#places.get(key)!, source };
  }

  set(place: Place): void {
    this.#places.set(sqlNameOf(place.name), place);
  }

  forget({ name }: Place): void {
    this.#places.delete(sqlNameOf(name));
  }

  /** Any table or type may have changed. */
  clear(): void {
    if (this.#places.size > 0) this.#reach = 1;
    this.#places.clear();
    this.#types.clear();
  }

  noteWrite({ name }: Place): void {
    this.#written.add(sqlNameOf(name));
  }

  /** False if the table may have rows. */
  isEmpty({ name, bytes }: Place): boolean {
    return bytes === 0 && !this.#written.has(sqlNameOf(name));
  }

  /** The types to create. Undefined if another one must change. From now on all count as fit, until `clear`. */
  async missingTypes(
    types: readonly SourceType[],
    goal: TypeGoal,
  ): Promise<SourceType[] | undefined> {
    const keyOf = (type: SourceType): string => goal + JSON.stringify(type);
    const unknown = types.filter((type) => !this.#types.has(keyOf(type)));
    for (const type of unknown) this.#types.add(keyOf(type));
    return await missingTypes(this.#target.sql, unknown, goal);
  }

  async databaseId(): Promise<string> {
    return this.#databaseId ??= await databaseIdOf(this.#target.sql);
  }

  async #read(source: TableName): Promise<void> {
    const target = this.#target, tables = new Map([[nameKey(source), source]]);
    for (const table of this.#tablesAhead()) {
      if (tables.size >= this.#reach) break;
      if (this.#lacks(table)) tables.set(nameKey(table), table);
    }
    this.#reach = Math.min(4 * this.#reach, mirrorTablesAtOnce);
    const places = await target.placesOf([...tables.values()])
      .catch((error) => {
        // A lock or a missing right of a later table must not hold up this one.
        const isOfServer = error instanceof postgres.PostgresError;
        if (!isOfServer || tables.size === 1) throw error;
        this.#reach = 1;
        return target.placesOf([source]);
      });
    for (const place of places) this.set(place);
  }

  #lacks(table: TableName): boolean {
    try {
      return !this.#places.has(sqlNameOf(this.#target.nameOf(table)));
    } catch {
      // The table has no valid name. That stops the mirror at its first record.
      return false;
    }
  }
}
