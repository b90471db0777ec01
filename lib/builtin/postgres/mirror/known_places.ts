/**
 * What one write of a mirror knows about its target, so that the notices of a batch need no query each. A place
 * is read together with those of the next tables. It shows the statements of the open transaction as done.
 */
import type { SourceType } from "../../../data/table_change.ts";
import { mirrorTablesAtOnce } from "../../../mirror/limits.ts";
import type { TableName } from "../../../connector/contract.ts";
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
    const key = this.#keyOf(source);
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
    const tables = new Map([[this.#keyOf(source), source]]);
    for (const table of this.#tablesAhead()) {
      if (tables.size >= this.#reach) break;
      const key = this.#keyOf(table);
      if (!this.#places.has(key)) tables.set(key, table);
    }
    this.#reach = Math.min(4 * this.#reach, mirrorTablesAtOnce);
    const places = await this.#target.placesOf([...tables.values()]);
    for (const place of places) this.set(place);
  }

  #keyOf(source: TableName): string {
    return sqlNameOf(this.#target.nameOf(source));
  }
}
