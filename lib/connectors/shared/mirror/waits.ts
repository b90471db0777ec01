/**
 * The tables whose changes a mirror skips, while the others go on. A wait ends only with a new copy. From time
 * to time the source is asked for the table's notice, at which the engine tries the table again.
 */
import { messageOf } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import type { StageContext, TableName } from "../contract/contract.ts";
import { digest } from "../contract/digest.ts";
import { nameKey } from "../placeholders/table_patterns.ts";
import type { SourceTable } from "../../../core/records/table_change.ts";
import { usualWaits } from "../../../core/records/table_waits.ts";
import { type StoredWait, waitsName } from "./copy_report.ts";
import { idOf } from "./migrations/descriptions.ts";
import { tableLabel } from "./stops.ts";

/** The first pause and the longest one before a mirror tries a table again that waits. */
const mirrorRetryFirstMs = 1_000;
const mirrorRetryMsMax = 30_000;

/** The name of the text in a mirror's memory that has the last confirmed `hold` of this table. */
export function confirmationName(table: TableName): string {
  return `confirmed-${digest([nameKey(table)]).slice(0, 16)}`;
}

export interface NewWait {
  readonly table: Pick<SourceTable, "id" | "schema" | "name" | "origin">;
  readonly position: string;
  /** Without a reason, the table waits only for its copy. */
  readonly reason?: string;
  readonly hold?: string | undefined;
}

export class Waits {
  readonly #stage: StageContext;
  readonly #closing = new AbortController();
  #all = new Map<string, StoredWait>();
  #hasEnded = false;
  /** True if a wait was added since the source was last asked. */
  #isNew = false;
  #asking: Promise<void> | undefined;

  constructor(stage: StageContext) {
    this.#stage = stage;
  }

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  get(id: string): StoredWait | undefined {
    return this.#all.get(id);
  }

  /** The waits for new names. */
  get held(): readonly StoredWait[] {
    return [...this.#all.values()].filter(({ hold }) => hold);
  }

  /** A gap gives a table another id, so its name counts too. */
  heldAs(table: SourceTable): StoredWait | undefined {
    const own = this.get(idOf(table));
    return own?.hold
      ? own
      : this.held.find((it) => nameKey(it) === nameKey(table));
  }

  /** The wait that keeps the changes of this table out. A later table of its name can have taken over a hold. */
  of(table: SourceTable): StoredWait | undefined {
    return this.heldAs(table) ?? this.get(idOf(table));
  }

  async load(): Promise<void> {
    if (!this.#stage.memory) return;
    const stored = await this.#stored();
    this.#all = new Map(stored.map((wait) => [idOf(wait), wait]));
    if (!this.isEmpty) this.#asking ??= this.#keepAsking();
  }

  async isConfirmed(wait: StoredWait): Promise<boolean> {
    return await this.#stage.memory?.load(confirmationName(wait)) === wait.hold;
  }

  async add(...waits: readonly NewWait[]): Promise<void> {
    for (const wait of waits) this.#set(wait);
    await this.#save();
    this.#isNew = true;
    this.#asking ??= this.#keepAsking();
  }

  /** The copy of the table is announced. It also ends the wait of a table that had its name. */
  end({ id, schema, name }: SourceTable): void {
    for (const [key, wait] of this.#all) {
      if (
        !(id && wait.id === id) &&
        (wait.schema !== schema || wait.name !== name)
      ) continue;
      this.#all.delete(key);
      this.#hasEnded = true;
    }
  }

  /** The target has what was written so far. */
  async keep(): Promise<void> {
    if (this.#hasEnded) await this.#save();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#asking;
  }

  #set({ table, position, reason, hold }: NewWait): void {
    const { id, schema, name, origin } = table;
    const waitsFor = reason ? `a fix: ${reason}` : usualWaits.copy;
    if (reason && this.get(idOf(table))?.waitsFor !== waitsFor) {
      this.#stage.log.error(
        `Table ${tableLabel(table)} waits, and the others go on: ${reason}`,
      );
    }
    for (const earlier of hold ? this.held : []) {
      if (nameKey(earlier) === nameKey(table)) this.#all.delete(idOf(earlier));
    }
    this.#all.set(idOf(table), {
      id,
      schema,
      name,
      origin,
      position,
      waitsFor,
      isBlocked: Boolean(reason),
      hold,
    });
  }

  async #stored(): Promise<readonly StoredWait[]> {
    return JSON.parse(await this.#stage.memory?.load(waitsName) ?? "[]");
  }

  async #save(): Promise<void> {
    this.#hasEnded = false;
    await this.#stage.memory?.save(
      waitsName,
      JSON.stringify([...this.#all.values()]),
    );
  }

  /** Ends when the source has none of the tables. Another router may have ended the waits. */
  async #keepAsking(): Promise<void> {
    const { signal } = this.#closing, { log } = this.#stage;
    for (
      let waitMs = mirrorRetryFirstMs, isOpen = true;
      isOpen || this.#isNew;
    ) {
      await pause(waitMs, signal);
      if (signal.aborted) return;
      waitMs = Math.min(2 * waitMs, mirrorRetryMsMax);
      this.#isNew = false;
      try {
        let staying = 0;
        for (const table of await this.#stored()) {
          if (await this.#ask(table)) staying++;
        }
        isOpen = staying > 0;
      } catch (error) {
        log.debug("Cannot ask the source for a table", {
          reason: messageOf(error),
        });
      }
    }
    this.#asking = undefined;
  }

  /** Asks for the table's notice, unless only an operator can help. False if the source lacks the table. */
  async #ask(table: StoredWait): Promise<boolean> {
    if (table.hold && !await this.isConfirmed(table)) return true;
    const wanted = { tables: [], table, keys: [] };
    const found = await this.#stage.feed?.recopy(wanted) ?? [];
    return found.length > 0;
  }
}
