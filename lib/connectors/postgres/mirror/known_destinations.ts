/**
 * What one write of a mirror knows about its target, so that the notices of a batch need no query each. A destination
 * is read together with those of the next tables. It shows the statements of the open transaction as done.
 */
import type { SourceType } from "../../../core/records/table_change.ts";
import { mirrorTablesAtOnce } from "../../shared/mirror/limits.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import { databaseIdOf } from "../database.ts";
import type { Destination } from "./destination.ts";
import { sqlNameOf } from "./sql_names.ts";
import type { PostgresTarget } from "./target.ts";
import { missingTypes } from "./target_types.ts";
import type { TypeGoal } from "./type_plan.ts";

export class KnownDestinations {
  readonly #target: PostgresTarget;
  readonly #tablesAhead: () => Iterable<TableName>;
  /** By the name at the target, which two tables of the source may both want. */
  readonly #destinations = new Map<string, Destination>();
  readonly #written = new Set<string>();
  readonly #types = new Set<string>();
  #databaseId: string | undefined;
  /** The most tables of the next read. It shrinks if reads are in vain, as in a batch of migrations. */
  #reach = mirrorTablesAtOnce;

  constructor(target: PostgresTarget, tablesAhead: () => Iterable<TableName>) {
    this.#target = target;
    this.#tablesAhead = tablesAhead;
  }

  async get(source: TableName): Promise<Destination> {
    const key = this.#keyOf(source);
    if (!this.#destinations.has(key)) await this.#read(source);
    return { ...this.#destinations.get(key)!, source };
  }

  set(destination: Destination): void {
    this.#destinations.set(sqlNameOf(destination.name), destination);
  }

  forget({ name }: Destination): void {
    this.#destinations.delete(sqlNameOf(name));
  }

  /** Any table or type may have changed. */
  clear(): void {
    if (this.#destinations.size > 0) this.#reach = 1;
    this.#destinations.clear();
    this.#types.clear();
  }

  noteWrite({ name }: Destination): void {
    this.#written.add(sqlNameOf(name));
  }

  /** False if the table may have rows. */
  isEmpty({ name, bytes }: Destination): boolean {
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
      if (!this.#destinations.has(key)) tables.set(key, table);
    }
    this.#reach = Math.min(4 * this.#reach, mirrorTablesAtOnce);
    const destinations = await this.#target.placesOf([...tables.values()]);
    for (const destination of destinations) this.set(destination);
  }

  #keyOf(source: TableName): string {
    return sqlNameOf(this.#target.nameOf(source));
  }
}
