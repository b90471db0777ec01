/**
 * A function finds values by their names, so it does not mask them under a new name. Each name that the mirror does
 * not have is new, because an added column or table can be filled from a masked one. The guard lets such a table
 * wait until an operator confirms its names.
 *
 *   the notice of customers has (id, contact), and its description (id, email)    the table waits, with a new `hold`
 *   a retry, a restart, a gap, an edit                                            the wait keeps its hold
 *   conveyor recopy shop public.customers                                         the router stores the hold as confirmed
 *   the next notice has the names of the hold                                     it passes, and the copy ends the wait
 */
import { shellWord } from "../../../base/option_words.ts";
import type {
  SourceTable,
  TableNotice,
} from "../../../core/records/table_change.ts";
import type { TableName } from "../contract/contract.ts";
import { digest } from "../contract/digest.ts";
import { nameKey } from "../placeholders/table_patterns.ts";
import type { ChangeReader } from "./changes/change_reader.ts";
import type { ChangeCursor } from "./cursor.ts";
import { type Descriptions, idOf } from "./migrations/descriptions.ts";
import { newNameIn } from "./migrations/new_names.ts";
import { descriptionOf } from "./migrations/steps.ts";
import type { MirrorSession } from "./session.ts";
import { TableWait } from "./stops.ts";
import type { NewWait } from "./waits.ts";

export class NameWait extends TableWait {
  constructor(table: TableName, reason: string, readonly hold: string) {
    super(table, reason);
  }
}

export class NameGuard {
  readonly #session: MirrorSession;
  readonly #descriptions: Descriptions;
  #firstTables: Promise<readonly string[] | undefined> | undefined;
  #isDirect: Promise<boolean> | undefined;
  #hasWaits = false;

  constructor(session: MirrorSession, descriptions: Descriptions) {
    this.#session = session;
    this.#descriptions = descriptions;
  }

  /** The new tables of one batch share the answers of the router. */
  beginBatch(): void {
    this.#firstTables = this.#isDirect = undefined;
  }

  /** Returns the error to throw if the table of this notice must wait. */
  async waitAt(
    table: SourceTable,
    notice: TableNotice,
  ): Promise<NameWait | undefined> {
    const { waits, stage } = this.#session;
    const held = waits.heldAs(table);
    const newName = await this.#newNameOf(table, notice);
    if (!held && !newName) return undefined;
    if (!held && await (this.#isDirect ??= stage.feed?.isDirect()) !== false) {
      return undefined;
    }
    const names = digest([nameKey(table), ...table.columns.map(([it]) => it)])
      .slice(0, 16);
    const isSame = held?.hold?.startsWith(names) === true;
    if (isSame && await waits.isConfirmed(held)) return undefined;
    const cause = newName ?? "the table or one of its columns has a new name";
    const command = `conveyor recopy ${shellWord(stage.pipelineId)} ${
      shellWord(`${table.schema}.${table.name}`)
    }`;
    return new NameWait(
      table,
      `${cause}. A function or a service that does not know this name would let the values pass. ` +
        `Update it first, if it must hide them. Then, to confirm the name and copy the table, run: ${command}`,
      isSame ? held.hold! : `${names}/${crypto.randomUUID()}`,
    );
  }

  /**
   * The waits of the tables behind the cursor whose first record is a notice. One migration can change hundreds of
   * tables, and the batch would run again for each.
   */
  async waitsAhead(
    changes: ChangeCursor,
    isDue: (next: ChangeReader) => Promise<boolean>,
  ): Promise<NewWait[]> {
    const found: NewWait[] = [];
    const byName = Map.groupBy(changes.tablesAhead(), nameKey);
    for (const next of changes.startsAhead()) {
      const { table, notice, position } = next, id = idOf(table);
      if (id === idOf(changes.table)) continue;
      // The wait would also keep out the changes of another table of this name.
      if (byName.get(nameKey(table))!.some((it) => idOf(it) !== id)) continue;
      if (notice?.kind !== "table" || !await isDue(next)) continue;
      const { reason, hold } = await this.waitAt(table, notice) ?? {};
      if (reason) found.push({ table, position, reason, hold });
    }
    return found;
  }

  /**
   * A name has one hold. If a renamed table loses its hold to one of these waits, it must still wait for a copy. It
   * has missed changes, and can get its old name back, which is not new.
   */
  async displacedBy(added: readonly NewWait[]): Promise<NewWait[]> {
    const takers = new Map(
      added.filter(({ hold }) => hold)
        .map(({ table }) => [nameKey(table), idOf(table)]),
    );
    const found: NewWait[] = [];
    for (const wait of this.#session.waits.held) {
      const id = idOf(wait);
      if ((takers.get(nameKey(wait)) ?? id) === id) continue;
      const own = await this.#descriptions.get(id, wait.origin);
      if (!own || nameKey(own.description) === nameKey(wait)) continue;
      found.push({ table: wait, position: wait.position });
    }
    return found;
  }

  /** The test for the tables that wait for a confirmation. Undefined if there is none. */
  async unconfirmed(): Promise<((table: SourceTable) => boolean) | undefined> {
    const { waits } = this.#session;
    if (!this.#hasWaits || !waits.isEmpty) await waits.load();
    this.#hasWaits = true;
    const ids = new Set<string>();
    for (const wait of waits.held) {
      if (!await waits.isConfirmed(wait)) ids.add(idOf(wait));
    }
    if (ids.size === 0) return undefined;
    const isHeld = (table: SourceTable) =>
      ids.has(idOf(waits.heldAs(table) ?? table));
    // A batch has many records of each table.
    const known = new Map<SourceTable, boolean>();
    return (table) => known.getOrInsertComputed(table, isHeld);
  }

  /** A table has no identity that outlives a gap, or with `renames: copy`. Then only its name is left. */
  async #newNameOf(
    table: SourceTable,
    notice: TableNotice,
  ): Promise<string | undefined> {
    const own = await this.#descriptions.get(idOf(table), table.origin);
    const last = own ?? await this.#descriptions.lastHolderOf(table);
    if (last) {
      const hasIds = own !== undefined && table.id !== undefined;
      return newNameIn(last.description, descriptionOf(table, notice), hasIds);
    }
    return await this.#isFirst(table) ? undefined : "the table is new";
  }

  /** True for a table that the source had when the mirror began. A later table can take the name of such a table. */
  async #isFirst(table: TableName): Promise<boolean> {
    if (await this.#descriptions.wasHeld(table)) return false;
    this.#firstTables ??= this.#session.stage.feed?.firstTables?.();
    const first = await this.#firstTables;
    return first?.includes(`${table.schema}.${table.name}`) ?? true;
  }
}
