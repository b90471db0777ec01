/** The copy of one table in a `MirrorStore`. Its claim says who owns it, and turns positions into versions. */
import { systemClock } from "../../base/clock.ts";
import type { TableName } from "../../connector/contract.ts";
import type { SourceTable, TableNotice } from "../../data/table_change.ts";
import { withFields } from "../changes/rows.ts";
import type { ChangeCursor } from "../cursor.ts";
import { mirrorOriginGapBytes, mirrorTargetAgeMs } from "../limits.ts";
import { tableLabel } from "../stops.ts";
import type { TableCopy, TableWriter } from "../target.ts";
import type { Claim, StoreTable } from "./store.ts";
import type { StoreTarget } from "./store_driver.ts";
import { StoreWriter } from "./store_writer.ts";

export class StoreCopy implements TableCopy, StoreTable {
  readonly target: string;
  /** The source's table with the fields that a function has added. Set once the target fits it. */
  source!: SourceTable;
  columns: readonly string[] = [];
  readonly #parent: StoreTarget;
  readonly #table: TableName;
  readonly #foundMs = systemClock.monotonicMs();
  #claim: Claim | undefined;

  constructor(parent: StoreTarget, table: TableName, claim: Claim | undefined) {
    this.#parent = parent;
    this.#table = table;
    this.#claim = claim;
    this.target = parent.store.targetOf(table);
  }

  get isOwn(): boolean {
    const claim = this.#claim, { schema, name } = this.#table;
    return claim?.mirror === this.#parent.session.name &&
      claim.source[0] === schema && claim.source[1] === name;
  }

  get isStale(): boolean {
    return systemClock.monotonicMs() - this.#foundMs >= mirrorTargetAgeMs;
  }

  get otherOwner(): string | undefined {
    if (!this.#claim || this.isOwn) return undefined;
    const { mirror, source: [schema, name] } = this.#claim;
    const { noun } = this.#parent.store;
    return `Cannot mirror table ${
      tableLabel(this.#table)
    } to the ${this.#label}: stage ${mirror} keeps the copy of ${
      tableLabel({ schema, name })
    } there. Change the option "${noun}". If that copy has ended, remove the ${noun}`;
  }

  async foreignRows(): Promise<string | undefined> {
    const { store } = this.#parent;
    if (this.#claim || await store.highestVersion(this.target) === undefined) {
      return undefined;
    }
    return `The ${this.#label} has rows that this mirror did not write, and a copy would remove them. ` +
      `Empty it, change the option "${store.noun}", or set replace_rows: true`;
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
    return notice?.kind === "copy" ||
        await this.#parent.marks.isIntact(table, isCopied)
      ? undefined
      : `The ${this.#label} has lost changes, as after a restore`;
  }

  async fit(changes: ChangeCursor, { hasCopy }: TableNotice): Promise<void> {
    const { table } = changes, claim = this.#claim;
    await this.#fit(
      table,
      claim?.origin === table.origin ? claim : await this.#newClaim(changes),
    );
    if (!hasCopy) this.#parent.marks.forget(table);
  }

  beginCopy({ table }: ChangeCursor): Promise<void> {
    this.#parent.marks.forget(table);
    return this.#fit(table, { ...this.#claim!, hasCopy: true });
  }

  async sweep({ table, position }: ChangeCursor, since: string): Promise<void> {
    const { store, marks, session } = this.#parent;
    if (!this.source) await this.#fit(table, this.#claim!);
    this.#parent.reach(position, true);
    const mark = await session.takeTime(
      `removing old rows of table ${tableLabel(table)}`,
      store.removeBelow(this, this.versionAt(since)),
    );
    marks.wrote(table, mark);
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
    };
  }

  async #fit(table: SourceTable, given: Claim): Promise<void> {
    const fields = given.fields?.filter((field) =>
      !table.columns.some(([name]) => name === field)
    );
    const source = withFields(table, fields ?? []),
      claim = { ...given, fields };
    const others = await this.#parent.store.fit(this.target, source, claim);
    this.#claim = claim;
    this.source = source;
    this.columns = [...source.columns.map(([name]) => name), ...others];
  }
}

function greater(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}
