/** Notices that a `MirrorStore` has lost writes, by the mark of each table's last write. */
import { systemClock } from "../../../../base/clock.ts";
import type { TableName } from "../../contract/contract.ts";
import type { History } from "../history.ts";
import type { MirrorStore } from "./store.ts";

/** After this time without a write to a table, a mirror checks that the target still has the last one. */
const mirrorIdleMs = 1_000;

/** Belongs to one session, which ends at an error. */
export class Marks {
  readonly #store: MirrorStore;
  readonly #history: History;
  /** When each target was last known to have all its writes. */
  readonly #intactMs = new Map<string, number>();
  /** The marks of the present batch. A transaction can still take its writes back. */
  readonly #written = new Map<string, readonly [TableName, bigint]>();
  readonly #identities = new Map<string, string | undefined>();

  constructor(store: MirrorStore, history: History) {
    this.#store = store;
    this.#history = history;
  }

  /** A restore makes a write fail, or falls into a pause. A copied row may be the repair of a lost one. */
  async isIntact(
    table: TableName,
    target: string,
    isCopied: boolean,
  ): Promise<boolean> {
    const store = this.#store;
    const nowMs = systemClock.monotonicMs(),
      intactMs = this.#intactMs.get(target);
    const isDue = intactMs === undefined ||
      !isCopied && nowMs - intactMs > mirrorIdleMs;
    const mark = isDue && this.#history.markOf(table);
    const isIntact = !mark || await store.hasMark(target, BigInt(mark));
    if (isIntact) this.#intactMs.set(target, nowMs);
    else this.#intactMs.delete(target);
    return isIntact;
  }

  /**
   * True if another table has taken the target's name. Later writes give it a mark, so it can look intact. Unless
   * `isDue`, this only learns an unknown identity.
   */
  async isReplaced(target: string, isDue: boolean): Promise<boolean> {
    const known = this.#identities.get(target);
    if (known !== undefined && !isDue) return false;
    const now = await this.#store.identityOf?.(target);
    this.#identities.set(target, now);
    return known !== undefined && known !== now;
  }

  /** The mirror itself may replace the target of this table. */
  allowReplacement(table: TableName): void {
    this.#identities.delete(this.#store.targetOf(table));
  }

  wrote(table: TableName, mark: bigint): void {
    const target = this.#store.targetOf(table);
    const highest = this.#written.get(target)?.[1] ??
      BigInt(this.#history.markOf(table) ?? 0);
    if (mark > highest) this.#written.set(target, [table, mark]);
  }

  /** All rows of the table follow, so its target may have lost any. */
  forget(table: TableName): void {
    this.allowReplacement(table);
    this.#written.delete(this.#store.targetOf(table));
    this.#history.mark(table, undefined);
  }

  /** Resolves when no router expects a mark of these tables. */
  async forgetNow(...tables: readonly TableName[]): Promise<void> {
    for (const table of tables) this.forget(table);
    await this.#history.save();
  }

  /** The batch is durable. */
  keep(): void {
    for (const [table, mark] of this.#written.values()) {
      this.#history.mark(table, `${mark}`);
    }
    this.#written.clear();
  }
}
