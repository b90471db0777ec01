/**
 * Notes an omission if records have a field whose column the table has lost. The stage's memory keeps the columns
 * that its tables have had, so a restart or another router knows them too. No write waits for that memory.
 * The omission ends when the column is back, or when records no longer have the field.
 */
import { type Clock, systemClock } from "../base/clock.ts";
import { endOmission, noteOmission } from "../base/omission.ts";
import type { StageContext, StageMemory } from "../connector/contract.ts";
import { rememberedColumnsCharsMax, vanishedFieldMs } from "./limits.ts";
import type { Table } from "./table.ts";

export type SeenTable = Pick<
  Table,
  "name" | "names" | "matchesByName" | "unknownFields" | "aliasesOf"
>;

const noteName = "former-columns";
/** The tables of a stage share one note, so they change it in turn. */
const updates = new WeakMap<StageMemory, Promise<unknown>>();

/** For one table. It keeps all names in lower case, because a field also fits a column of another case. */
export class VanishedColumns {
  readonly #stage: StageContext;
  #table: SeenTable | undefined;
  #present: ReadonlySet<string> = new Set();
  #former: ReadonlySet<string> = new Set();
  /** The vanished columns that records have had values for. */
  readonly #missed = new Set<string>();
  /** The fields without a column in the last batch of `#table` that had some. */
  #unknown: readonly string[] = [];
  /** True if the next write must compare `#former` with the memory. */
  #isUpdateDue = false;
  #missedMs = -Infinity;
  /** The first write that came well after the last omission. Infinity once its end is noted. An earlier driver may have noted one. */
  #cleanMs: number | undefined;
  readonly #clock: Clock;

  constructor(stage: StageContext, clock: Clock = systemClock) {
    this.#clock = clock;
    this.#stage = stage;
  }

  /** Takes the table of each write, and the fields that had no column. */
  see(table: SeenTable, unknown: readonly string[] = []): void {
    if (this.#stage.run) return;
    if (table.unknownFields !== "warn") {
      // The driver of the previous version can note an omission after the edit.
      if (this.#cleanMs !== Infinity) this.#end(table.name);
      return;
    }
    if (table !== this.#table) this.#use(table);
    if (this.#isUpdateDue && table.matchesByName) this.#update(table.name);
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#missedMs + vanishedFieldMs) this.#cleanMs ??= nowMs;
    if (unknown.length > 0) {
      this.#unknown = unknown;
      this.#report(table.name);
    }
    if (nowMs - (this.#cleanMs ?? nowMs) >= vanishedFieldMs) {
      this.#end(table.name);
    }
  }

  #end(table: string): void {
    this.#missed.clear();
    this.#cleanMs = Infinity;
    endOmission(this.#stage.log, "vanished_column", table);
  }

  #use(table: SeenTable): void {
    const present = new Set(table.names.map((name) => name.toLowerCase()));
    this.#table = table;
    this.#present = present;
    this.#unknown = [];
    if (this.#missed.size > 0 && this.#missed.isSubsetOf(present)) {
      this.#end(table.name);
    }
    if (present.isSubsetOf(this.#former)) return;
    this.#former = this.#former.union(present);
    this.#isUpdateDue = true;
  }

  #update(table: string): void {
    const { log, memory } = this.#stage;
    this.#isUpdateDue = false;
    if (!memory) return;
    const update = Promise.resolve(updates.get(memory))
      .then(() => this.#remember(memory, table))
      .catch((error) => {
        this.#isUpdateDue = true;
        log.debug("Columns not remembered", { error });
      });
    updates.set(memory, update);
  }

  async #remember(memory: StageMemory, table: string): Promise<void> {
    const before = await memory.load(noteName);
    const tables = new Map<string, string[]>(JSON.parse(before || "[]"));
    this.#former = new Set(tables.get(table)).union(this.#former);
    this.#report(table);
    if (tables.has(table) && this.#former.isSubsetOf(this.#present)) {
      this.#end(table);
    }
    tables.set(table, [...this.#former]);
    const text = JSON.stringify([...tables]);
    if (text === before || text.length > rememberedColumnsCharsMax) return;
    await memory.save(noteName, text);
  }

  #report(table: string): void {
    const vanished = this.#unknown
      .flatMap((field) => [field, ...this.#table!.aliasesOf?.(field) ?? []])
      .map((name) => name.toLowerCase())
      .filter((name) => this.#former.has(name) && !this.#present.has(name));
    if (vanished.length === 0) return;
    this.#missedMs = this.#clock.monotonicMs();
    this.#cleanMs = undefined;
    for (const name of vanished) this.#missed.add(name);
    const fields = { table, columns: [...new Set(vanished)].join(", ") };
    noteOmission(this.#stage.log, "vanished_column", fields, table);
  }
}
