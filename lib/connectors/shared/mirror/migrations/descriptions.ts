/** What the copy of each table has, as the cluster remembers it. Each table has its own text. */
import type { StageMemory, TableName } from "../../contract/contract.ts";
import { digest } from "../../contract/digest.ts";
import { nameKey } from "../../placeholders/table_patterns.ts";
import type {
  SourceTable,
  TableNotice,
} from "../../../../core/records/table_change.ts";
import { mirrorTablesAtOnce } from "../limits.ts";
import type { Description, MigrationStep } from "./steps.ts";

/** Under this name, the memory of a stage gives a digest of all its entries. */
export const descriptionsDigestName = "descriptions";
/** Begins the name of each entry. */
export const entryPrefix = "table-";

/** The stored form. Later versions must read it. */
export interface Entry {
  readonly id: string;
  readonly origin: string;
  /** The target has all changes before this position. Repeats of them may have an earlier description. */
  readonly at: string;
  /** Holds once the `open` migration is done. */
  readonly description: Description;
  readonly open?: OpenMigration | undefined;
  /** True if another table has taken over the copy, also as its partition. */
  readonly isReplaced?: true;
}

export interface OpenMigration {
  readonly table: SourceTable;
  readonly notice: TableNotice;
  /** The first step may be done in part. */
  readonly steps: readonly MigrationStep[];
  readonly needsCopy: boolean;
  /** The id of the table that had this name. */
  readonly displaced?: string | undefined;
}

export class Descriptions {
  readonly #memory: StageMemory | undefined;
  readonly #texts = new Map<string, unknown>();
  /** The first entries of new tables, by their ids, until `keep` stores them. */
  readonly #unkept = new Map<string, Entry>();

  constructor(memory: StageMemory | undefined) {
    this.#memory = memory;
  }

  /** Another router may have written. */
  forget(): void {
    if (this.#memory) this.#texts.clear();
  }

  async get(id: string, origin: string): Promise<Entry | undefined> {
    const entry = await this.#load<Entry>(entryName(id));
    return entry?.origin === origin ? entry : undefined;
  }

  /** Loads together what `get` and `holderOf` need for these tables. */
  loadAll(tables: Iterable<SourceTable>): Promise<void> {
    return inGroups([...tables], async (table) => {
      if (await this.get(idOf(table), table.origin)) return;
      await this.holderOf(table, table.origin);
    });
  }

  /** Gives a new table its first entry and its name. Only `keep` stores them. */
  add(entry: Entry): void {
    this.#unkept.set(entry.id, entry);
    this.#texts.set(entryName(entry.id), entry)
      .set(holderName(entry.description), entry.id);
  }

  /** The position before which the target has all changes of the table. */
  async reachedOf(id: string, origin: string): Promise<string> {
    return !this.#unkept.has(id) && (await this.get(id, origin))?.at || "";
  }

  /** The target has what was written so far, or skips it. With `only`, that holds just for this table. */
  async keep(only?: string): Promise<void> {
    const entries = [...this.#unkept.values()];
    await inGroups(
      entries.filter(({ id }) => id === (only ?? id)),
      async (entry) => {
        await this.#save(holderName(entry.description), entry.id);
        await this.set(entry);
        this.#unkept.delete(entry.id);
      },
    );
  }

  set(entry: Entry): Promise<void> {
    return this.#save(entryName(entry.id), entry);
  }

  /** The table whose copy has this name. */
  async holderOf(table: TableName, origin: string): Promise<Entry | undefined> {
    const entry = await this.lastHolderOf(table);
    return entry?.origin === origin ? entry : undefined;
  }

  /** The same for any origin. */
  async lastHolderOf(table: TableName): Promise<Entry | undefined> {
    const id = await this.#load<string>(holderName(table));
    if (id === undefined) return undefined;
    const entry = await this.#load<Entry>(entryName(id));
    return entry && !entry.isReplaced &&
        nameKey(entry.description) === nameKey(table)
      ? entry
      : undefined;
  }

  /** True if any table has ever had this name. A kill can leave the name of a new table without its entry. */
  async wasHeld(table: TableName): Promise<boolean> {
    const id = await this.#load<string>(holderName(table));
    return id !== undefined && await this.#load(entryName(id)) !== undefined;
  }

  hold(table: SourceTable): Promise<void> {
    return this.#save(holderName(table), idOf(table));
  }

  async #load<T>(name: string): Promise<T | undefined> {
    if (!this.#texts.has(name)) {
      const text = await this.#memory?.load(storedName(name));
      this.#texts.set(name, text ? JSON.parse(text) : undefined);
    }
    return this.#texts.get(name) as T | undefined;
  }

  async #save(name: string, value: unknown): Promise<void> {
    await this.#memory?.save(storedName(name), JSON.stringify(value));
    this.#texts.set(name, value);
  }
}

/** Stays as long as the table is the same. */
export function idOf(table: TableName & Pick<SourceTable, "id">): string {
  return table.id ?? nameKey(table);
}

async function inGroups<T>(
  all: readonly T[],
  work: (each: T) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < all.length; at += mirrorTablesAtOnce) {
    await Promise.all(all.slice(at, at + mirrorTablesAtOnce).map(work));
  }
}

function holderName(table: TableName): string {
  return `name-${nameKey(table)}`;
}

function entryName(id: string): string {
  return entryPrefix + id;
}

/** The memory gets a digest of the part after the prefix. */
function storedName(name: string): string {
  const at = name.indexOf("-") + 1;
  return name.slice(0, at) + digest([name.slice(at)]).slice(0, 16);
}
