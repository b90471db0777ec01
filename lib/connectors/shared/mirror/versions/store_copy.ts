/** The copy of one table in a `MirrorStore`. Its claim says who owns it, and turns positions into versions. */
import { systemClock } from "../../../../base/clock.ts";
import { Code, hasCode, messageOf } from "../../../../base/errors.ts";
import { noteLeftOutData } from "../../../../base/left_out_data.ts";
import type { TableName } from "../../contract/contract.ts";
import {
  positionText,
  type RowSet,
  type SourceTable,
  type TableNotice,
} from "../../../../core/records/table_change.ts";
import { withFields } from "../changes/rows.ts";
import type { ChangeCursor } from "../cursor.ts";
import { idOf } from "../migrations/descriptions.ts";
import { claimWords } from "../claim_words.ts";
import { misfitWords, tableLabel, TableWait } from "../stops.ts";
import type { TableCopy, TableWriter } from "../target.ts";
import { isGapAhead } from "../target_lead.ts";
import { isClaimOf } from "./claims.ts";
import { removeRows } from "./row_removal.ts";
import type { Claim, StoreTable } from "./store.ts";
import type { StoreTarget } from "./store_driver.ts";
import { StoreWriter } from "./store_writer.ts";
import { shellWord } from "../../../../base/option_words.ts";

/** After this time, a mirror checks again that a target is its own and has all columns. */
const mirrorTargetAgeMs = 10_000;
/** The versions of a new origin start this much WAL above the old ones, so that a late write loses. */
const mirrorOriginGapBytes = 2 ** 38;

export class StoreCopy implements TableCopy, StoreTable {
  /** Gets the changes. While a table with a new key is built, that is not the place that readers know. */
  target: string;
  /** The source's table with the fields that a function has added. Set once the target fits it. */
  source!: SourceTable;
  columns: readonly string[] = [];
  readonly #parent: StoreTarget;
  readonly #table: TableName;
  readonly #foundMs = systemClock.monotonicMs();
  #claim: Claim | undefined;
  #next: Claim["next"];

  /** `next` is the claim of the table that is being built. */
  constructor(
    parent: StoreTarget,
    table: TableName,
    claim: Claim | undefined,
    next: Claim | undefined,
  ) {
    this.#parent = parent;
    this.#table = table;
    this.#next = claim?.next;
    this.target = claim?.next?.target ?? parent.store.targetOf(table);
    // If someone has removed the new table, it has no rows of any origin.
    this.#claim = claim?.next
      ? {
        ...next ?? { ...claim, origin: "" },
        source: claim.source,
        next: undefined,
      }
      : claim;
  }

  get isOwn(): boolean {
    return isClaimOf(this.#claim, this.#parent.session.name, this.#table);
  }

  get chosen(): Claim["chosen"] {
    return this.#claim?.chosen;
  }

  get raise(): Claim["raise"] {
    return this.#claim?.raise;
  }

  get isStale(): boolean {
    return systemClock.monotonicMs() - this.#foundMs >= mirrorTargetAgeMs;
  }

  get claimedBy(): string | undefined {
    return this.#claim?.mirror;
  }

  get otherOwner(): string | undefined {
    if (!this.#claim || this.isOwn) return undefined;
    const { mirror, source: [schema, name] } = this.#claim;
    const { noun } = this.#parent.store;
    const own = this.#parent.session.name;
    const words = claimWords(own, mirror, tableLabel({ schema, name }));
    return `Cannot mirror table ${
      tableLabel(this.#table)
    } to the ${this.#label}: ${words} there. Change the option "${noun}". If that copy has ended, remove the ${noun}`;
  }

  async foreignRows(): Promise<string | undefined> {
    const { store } = this.#parent;
    if (this.#claim || await store.highestVersion(this.target) === undefined) {
      return undefined;
    }
    return `The ${this.#label} has rows that this mirror did not write, and a copy would remove them. ` +
      `Empty it, change the option "${store.noun}", or set replace_rows: true`;
  }

  /** Before a source's first gap, only a forgotten gap can put the target above a new copy. The claim shows that. */
  async reached({ table, notice, position }: ChangeCursor): Promise<string> {
    const claim = this.#claim;
    if (claim?.origin !== table.origin || !claim.hasCopy) return "";
    const needsRows = notice?.kind === "copy" &&
      (claim.since === undefined || isGapAhead(position, ""));
    return needsRows ? await this.highestPosition(table) : claim.since ?? "";
  }

  /** Reads the versions of all rows. */
  async highestPosition({ origin }: SourceTable): Promise<string> {
    const claim = this.#claim;
    if (claim?.origin !== origin) return "";
    const { store, session } = this.#parent;
    const version = await session.takeTime(
      `reading the versions of the ${this.#label}`,
      store.highestVersion(this.target),
    ) ?? 0n;
    const position = greater(version - BigInt(claim.offset), 0n);
    return positionText(position >> 32n, Number(position & 0xffff_ffffn));
  }

  /** A new copy makes up for lost changes. */
  async loss(
    { table, notice, isCopied }: ChangeCursor,
  ): Promise<string | undefined> {
    const claim = this.#claim;
    if (
      claim?.origin !== table.origin ||
      notice?.kind === "table" && !claim.hasCopy
    ) {
      return `The ${this.#label} is missing, or has not got the rows that the source has copied`;
    }
    if (notice?.kind === "copy") return undefined;
    const { marks, session: { stage } } = this.#parent;
    if (!await marks.isIntact(table, this.target, isCopied)) {
      return `The ${this.#label} has lost changes, as after a restore`;
    }
    // A copy has no source until its first use, and is found again when it is stale.
    if (!this.#next && await marks.isReplaced(this.target, !this.source)) {
      stage.log.warn(
        `The ${this.#label} was replaced, and may lack changes. Run: conveyor verify ${
          shellWord(stage.pipelineId)
        } --repair`,
      );
      noteLeftOutData(stage.log, "replaced_target", { target: this.target });
    }
    return undefined;
  }

  async fit(changes: ChangeCursor, { hasCopy }: TableNotice): Promise<void> {
    const { table } = changes, claim = this.#claim;
    await this.#fit(
      table,
      claim?.origin === table.origin ? claim : await this.#newClaim(changes),
    );
    if (!hasCopy) this.#parent.marks.forget(table);
    else this.#requireMended(table);
    // The table waits until the swap works, so no copy is made in vain.
    if (this.#claim!.isBuilt) await this.#slowly(this.#swapIn(table));
  }

  async beginCopy({ table, position }: ChangeCursor): Promise<void> {
    const { store, marks } = this.#parent;
    const { since = position, raise = 0 } = this.#claim!;
    const needsRaise = store.sharesVersion?.(position);
    marks.forget(table);
    await this.#fit(table, {
      ...this.#claim!,
      ...needsRaise && { raise: raise + 1 },
      hasCopy: true,
      since: isGapAhead(position, since) ? position : since,
      awaitsCopy: undefined,
    });
  }

  async sweep(
    changes: ChangeCursor,
    since: string,
    kept: readonly RowSet[] = [],
  ): Promise<void> {
    await this.removeOld(changes, since, kept);
    const { retyped, awaitsCopy } = this.#claim!;
    if (awaitsCopy || !retyped && !this.#next) return;
    await this.#slowly(this.#finishMigration(changes.table));
  }

  async removeOld(
    { table, index, position }: ChangeCursor,
    since: string,
    kept: readonly RowSet[] = [],
  ): Promise<void> {
    const parent = this.#parent, { store, marks, session } = parent;
    if (!this.source) await this.#fit(table, this.#claim!);
    parent.reach(index, position, true);
    if (kept.some((rows) => rows.length === 0)) return;
    const version = this.versionAt(since);
    // The rows of a partition from before a new key are in the table that was set aside.
    const oldOutside = kept.filter((rows) =>
      rows.every(({ column }) => table.key.includes(column))
    );
    await session.takeTime(
      `removing old rows of table ${tableLabel(table)}`,
      oldOutside.length > 0
        ? removeRows(parent, this, version, { oldOutside })
        : store.removeBelow(this, version)
          .then((mark) => marks.wrote(table, mark)),
    );
  }

  async open(changes: ChangeCursor): Promise<TableWriter> {
    if (!this.source) await this.#fit(changes.table, this.#claim!);
    return new StoreWriter(this.#parent, this, changes);
  }

  addField(table: SourceTable, name: string): Promise<void> {
    const claim = this.#claim!;
    return this.#fit(table, {
      ...claim,
      fields: [...claim.fields ?? [], name],
    });
  }

  versionAt(position: string): bigint {
    return BigInt(`0x${position}`) + BigInt(this.#claim!.offset);
  }

  get #label(): string {
    return `${this.#parent.store.noun} ${JSON.stringify(this.target)}`;
  }

  /** While the type stays, a copy would end at the same value. */
  #requireMended(table: SourceTable): void {
    const { waitsFor = "" } = this.#parent.session.waits.get(idOf(table)) ?? {};
    for (const [name, type] of this.chosen ?? []) {
      const at = waitsFor.indexOf(misfitWords(name, type));
      if (at >= 0) throw new TableWait(table, waitsFor.slice(at));
    }
  }

  #slowly(work: Promise<void>): Promise<void> {
    return this.#parent.session.takeTime(`migrating the ${this.#label}`, work);
  }

  /** Gives the columns their new types, or swaps the new table in. */
  async #finishMigration(table: SourceTable): Promise<void> {
    const { store, marks, session } = this.#parent, editor = store.editor!;
    const claim = this.#claim!;
    await marks.forgetNow(table);
    for (const column of table.columns) {
      if (!claim.retyped?.includes(column[0])) continue;
      await editor.retype(this.target, column, "after copy").catch((error) => {
        if (hasCode(error, Code.Unavailable)) throw error;
        session.stage.log.warn("Column of a mirror keeps a wider type", {
          table: tableLabel(table),
          column: column[0],
          reason: messageOf(error),
        });
      });
    }
    const done = { ...claim, retyped: undefined, step: undefined };
    await this.#fit(table, { ...done, isBuilt: this.#next && true });
    if (this.#next) await this.#swapIn(table);
  }

  /** After a crash, only the end of the claim can be left to do. */
  async #swapIn(table: SourceTable): Promise<void> {
    const { store, marks } = this.#parent, editor = store.editor!;
    const place = store.targetOf(table), next = this.#next;
    if (next) {
      await marks.forgetNow(table);
      await editor.commit?.();
      await editor.swap(place, next.target, next.aside).catch((error) => {
        if (hasCode(error, Code.Unavailable)) throw error;
        throw new TableWait(
          table,
          `${
            messageOf(error)
          }. Mend that, and the mirror swaps the ${this.#label} in`,
        );
      });
      this.#parent.reportAside({ [store.noun]: place, now: next.aside });
      this.target = place;
      this.#next = undefined;
    }
    await this.#fit(table, { ...this.#claim!, isBuilt: undefined });
  }

  /** The versions of a new origin lie above all that the target has or has had. */
  async #newClaim({ table, position }: ChangeCursor): Promise<Claim> {
    const { store, session } = this.#parent, old = this.#claim;
    const lastDelete = old &&
      await store.deletes?.position(session.name, old.origin);
    const highest = greater(
      await store.highestVersion(this.target) ?? 0n,
      lastDelete ? this.versionAt(lastDelete) : 0n,
    );
    // The last 32 bits count inside a transaction, and stay as they are.
    const bytes = (highest >> 32n) + BigInt(mirrorOriginGapBytes) -
      BigInt(`0x${position.slice(0, 16)}`);
    return {
      mirror: session.name,
      source: [table.schema, table.name],
      origin: table.origin,
      offset: `${greater(bytes, 0n) << 32n}`,
      hasCopy: false,
      fields: old?.fields,
      retyped: old?.retyped,
      awaitsCopy: old?.awaitsCopy,
      asides: old?.asides,
      chosen: old ? old.chosen : store.otherTypes?.(this.target, table),
    };
  }

  async #fit(table: SourceTable, given: Claim): Promise<void> {
    const fields = given.fields?.filter((field) =>
      !table.columns.some(([name]) => name === field)
    );
    const source = withFields(table, fields ?? []),
      key = table.key.map((name) =>
        table.columns.find((it) => it[0] === name)!
      ),
      { store } = this.#parent;
    const types = given.chosen?.length
      ? store.otherTypes!(this.target, table)
      : [];
    const chosen = types.filter((it) =>
      given.chosen!.some((each) => `${each}` === `${it}`)
    );
    const claim = {
      ...given,
      fields,
      key,
      chosen: chosen.length > 0 ? chosen : undefined,
    };
    const others = await store.fit(this.target, source, claim);
    this.#claim = claim;
    this.source = source;
    this.columns = [...source.columns.map(([name]) => name), ...others];
  }
}

function greater(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}
