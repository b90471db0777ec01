/**
 * A function finds values by their names, so it no longer masks them after a rename. The guard lets such a table
 * wait until an operator confirms its new names.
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
import type { StoredWait } from "./copy_report.ts";
import { type Descriptions, idOf } from "./migrations/descriptions.ts";
import { renameIn } from "./migrations/new_names.ts";
import { descriptionOf } from "./migrations/steps.ts";
import { listed } from "./name_list.ts";
import type { MirrorSession } from "./session.ts";
import { TableWait } from "./stops.ts";

/** The name of the text in a mirror's memory that has the last confirmed `hold` of this table. */
export function confirmationName(table: TableName): string {
  return `confirmed-${digest([nameKey(table)]).slice(0, 16)}`;
}

export class NameWait extends TableWait {
  constructor(table: TableName, reason: string, readonly hold: string) {
    super(table, reason);
  }
}

export class NameGuard {
  readonly #session: MirrorSession;
  readonly #descriptions: Descriptions;
  #goneTables: Promise<readonly string[]> | undefined;
  #hasWaits = false;

  constructor(session: MirrorSession, descriptions: Descriptions) {
    this.#session = session;
    this.#descriptions = descriptions;
  }

  /** The new tables of one batch share an answer of the router. */
  beginBatch(): void {
    this.#goneTables = undefined;
  }

  /** Returns the error to throw if the table of this notice must wait. */
  async waitAt(
    table: SourceTable,
    notice: TableNotice,
  ): Promise<NameWait | undefined> {
    const { waits, stage } = this.#session;
    const held = waits.heldAs(table);
    const rename = await this.#renameOf(table, notice);
    if (!held && !rename) return undefined;
    if (!held && await stage.feed?.isDirect() !== false) return undefined;
    const names = digest([nameKey(table), ...table.columns.map(([it]) => it)])
      .slice(0, 16);
    const isSame = held?.hold?.startsWith(names) === true;
    if (isSame && await this.#isConfirmed(held)) return undefined;
    const cause = rename ?? "the table or one of its columns has a new name";
    const command = `conveyor recopy ${shellWord(stage.pipelineId)} ${
      shellWord(`${table.schema}.${table.name}`)
    }`;
    return new NameWait(
      table,
      `${cause}. A function or a service that looks for the old name would let the values pass. ` +
        `Update it first. Then, to confirm the name and copy the table, run: ${command}`,
      isSame ? held.hold! : `${names}/${crypto.randomUUID()}`,
    );
  }

  /** The ids of the tables that wait for a confirmation. */
  async unconfirmedIds(): Promise<ReadonlySet<string>> {
    const { waits } = this.#session;
    if (!this.#hasWaits || !waits.isEmpty) await waits.load();
    this.#hasWaits = true;
    const ids = new Set<string>();
    for (const wait of waits.held) {
      if (!await this.#isConfirmed(wait)) ids.add(idOf(wait));
    }
    return ids;
  }

  async #isConfirmed(wait: StoredWait): Promise<boolean> {
    const { memory } = this.#session.stage;
    return await memory?.load(confirmationName(wait)) === wait.hold;
  }

  /** A table has no identity that outlives a gap, or with `renames: copy`. Then only its name is left. */
  async #renameOf(
    table: SourceTable,
    notice: TableNotice,
  ): Promise<string | undefined> {
    const own = await this.#descriptions.get(idOf(table), table.origin);
    const last = own ?? await this.#descriptions.lastHolderOf(table);
    if (last) {
      const hasIds = own !== undefined && table.id !== undefined;
      return renameIn(last.description, descriptionOf(table, notice), hasIds);
    }
    this.#goneTables ??= this.#session.stage.feed?.goneTables?.();
    const gone = await this.#goneTables ?? [];
    if (gone.length === 0) return undefined;
    return `the table may be ${listed(gone)} under a new name`;
  }
}
