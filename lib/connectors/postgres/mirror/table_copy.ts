/**
 * One table of the target. At the start of a copy, the keys of the rows that it has already go into a table
 * of old keys. Each write removes its key there. So the keys that are left at the end of the copy are those
 * of the rows that the source no longer has.
 */
import { claimWords } from "../../shared/mirror/claim_words.ts";
import type {
  RowSet,
  SourceColumn,
  SourceTable,
  TableNotice,
} from "../../../core/records/table_change.ts";
import { RowReader, withFields } from "../../shared/mirror/changes/rows.ts";
import type { ChangeCursor } from "../../shared/mirror/cursor.ts";
import { idOf } from "../../shared/mirror/migrations/descriptions.ts";
import { tableLabel, tableStop } from "../../shared/mirror/stops.ts";
import type { TableCopy, TableWriter } from "../../shared/mirror/target.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import type { Alteration } from "./alteration.ts";
import { addCascade } from "./cascades.ts";
import { convertingReader } from "./converted_rows.ts";
import { type Claim, claimUpdate, oldKeysOf, twinsUpdate } from "./ledger.ts";
import { saveOldRows } from "./old_rows.ts";
import { type Destination, isClaimedBy } from "./destination.ts";
import { beginRebuild, finishRebuild } from "./rebuild.ts";
import { isOfRow, refusedWork, unknownField } from "./refusals.ts";
import { unprovenChecks } from "./rules.ts";
import { sqlNameOf } from "./sql_names.ts";
import { fitTable } from "./table_fit.ts";
import { rowsSql } from "./table_plan.ts";
import { including } from "./table_state.ts";
import {
  sameKey,
  type TablePair,
  TableStatements,
} from "./table_statements.ts";
import type { PostgresTarget, Stop } from "./target.ts";
import {
  alone,
  columnOf,
  hasRows,
  keyIndexOf,
  sourceTriggers,
  type TargetColumn,
} from "./target_table.ts";
import { usableTable } from "./usable_names.ts";

/** Size of a table at a mirror's target up to which the start and the end of its copy share a transaction. */
const postgresSmallTableBytes = 1024 * 1024;

export class PostgresCopy implements TableCopy {
  readonly #target: PostgresTarget;
  readonly #destination: Destination;
  /** Undefined once a notice has changed the table or its claim. */
  #epoch: number | undefined;

  constructor(target: PostgresTarget, destination: Destination) {
    this.#target = target;
    this.#destination = destination;
    this.#epoch = target.epoch;
  }

  get isStale(): boolean {
    return this.#epoch !== this.#target.epoch;
  }

  get isOwn(): boolean {
    const destination = this.#destination;
    return Boolean(destination.table) &&
      isClaimedBy(destination, this.#target.session.name);
  }

  get claimedBy(): string | undefined {
    return this.#destination.claim?.mirror;
  }

  get otherOwner(): string | undefined {
    const destination = this.#destination, { claim, source } = destination;
    const own = this.#target.session.name;
    if (!claim || isClaimedBy(destination, own)) return undefined;
    return `Cannot mirror table ${tableLabel(source)} to ${claim.target}: ` +
      `${claimWords(own, claim.mirror, claim.source)} there. ` +
      'Change the option "table". If that copy has ended, run at the target: ' +
      `delete from conveyor.mirror_tables where id = ${claim.id}`;
  }

  async foreignRows(): Promise<string | undefined> {
    const { table, claim } = this.#destination;
    const target = this.#target;
    if (claim || !table || target.known.isEmpty(this.#destination)) {
      return undefined;
    }
    if (!await target.atNotice(hasRows(target.sql, table))) return undefined;
    return `Table ${table.sqlName} of the target has rows that this mirror did not write, and a copy would remove them. ` +
      'Empty the table, change the option "table", or set replace_rows: true';
  }

  /** A new copy makes up for lost changes. */
  loss({ table, notice }: ChangeCursor): string | undefined {
    const { claim, name, state, next } = this.#destination,
      sqlName = sqlNameOf(name);
    const isIntact = this.#destination.table && claim &&
      (state.rebuild !== "running" || next || notice?.kind === "copy") &&
      (notice?.kind === "copy" || !claim.lost_changes) &&
      (notice?.kind !== "table" || claim.origin === table.origin);
    if (isIntact) return undefined;
    return claim?.lost_changes
      ? `The target has lost changes of ${sqlName}, as after a restore or a failover`
      : `Table ${sqlName} is missing at the target, or has not got the rows that the source has copied`;
  }

  async check(): Promise<readonly string[]> {
    const { table, source } = this.#destination;
    await this.#target.requireNoTriggers(table);
    const broken = this.#target.brokenChecks(source);
    if (!table || broken.length === 0) return [];
    return (await unprovenChecks(this.#target.sql, table.sqlName))
      .filter((name) => broken.includes(name)).map((name) =>
        `Rows of the source break the constraint ${
          identifier(name)
        } of ${table.sqlName}, which is NOT VALID. ` +
        "The mirror drops it at the target when it refuses a row, and adds it again after the copy"
      );
  }

  async fit(
    changes: ChangeCursor,
    notice: TableNotice,
  ): Promise<void | "copy"> {
    const target = this.#target,
      destination = this.#destination,
      id = destination.claim?.id ?? 0;
    const waits = target.session.waits.get(idOf(changes.table)) !== undefined;
    const refusal = waits && target.refusals.get(id);
    this.#epoch = undefined;
    // The wait may end here, so the cursor must not go back to the changes that were skipped.
    if (waits) await target.transactions!.commit();
    if (refusal && notice.hasCopy && await refusal.holds(target, destination)) {
      throw refusal.wait;
    }
    target.refusals.delete(id);
    return await target.atNotice(
      fitTable(target, destination, changes, notice),
    );
  }

  async beginCopy(changes: ChangeCursor): Promise<void> {
    const source = usableTable(changes.table, this.#target.options),
      { position } = changes;
    const destination = this.#destination,
      table = destination.table!,
      claim = destination.claim!;
    const isRepeat = claim.origin === source.origin && position <= claim.since!;
    if (
      isRepeat &&
      (destination.state.rebuild !== "due" || position < claim.since!)
    ) {
      return;
    }
    const { known, transactions } = this.#target;
    const oldKeys = oldKeysOf(claim), key = source.key.map(identifier);
    const changeOf = (hasOld: boolean) => ({
      origin: source.origin,
      since: position,
      lost_changes: false,
      old_key: hasOld ? keyText(source) : null,
    });
    const textsOf = (hasOld: boolean): string[] => [
      `drop table if exists ${oldKeys}`,
      ...hasOld
        ? [
          `create table ${oldKeys} as select ${key} from ${alone(table)}`,
          `create index on ${oldKeys} (${key})`,
          `analyze ${oldKeys}`,
        ]
        : [],
      claimUpdate(claim, changeOf(hasOld)),
      ...destination.hasTwin ? [twinsUpdate(claim)] : [],
    ];
    const hasKey = keyIndexOf(table, source.key) !== undefined;
    if (
      hasKey && !destination.state.rebuild && this.#isSmall &&
      transactions!.takesNotices
    ) {
      const hasOld = !known.isEmpty(destination);
      return await this.#share(textsOf(hasOld), changeOf(hasOld));
    }
    await this.#change(position, async (alteration) => {
      const rebuilds = alteration.state.rebuild || !hasKey;
      const hasOld = !rebuilds && await hasRows(alteration.sql, table);
      await alteration.write(textsOf(hasOld).join("; "));
      if (rebuilds) await beginRebuild(alteration, source);
    });
  }

  async sweep(
    changes: ChangeCursor,
    since: string,
    kept: readonly RowSet[] = [],
    present?: readonly RowSet[],
  ): Promise<void> {
    const source = usableTable(changes.table, this.#target.options),
      { position } = changes;
    const destination = this.#destination,
      table = destination.table!,
      claim = destination.claim!;
    const { rebuild } = destination.state, isOfThisCopy = since === claim.since;
    if (claim.origin !== source.origin) return;
    if (rebuild === "due" || rebuild && !isOfThisCopy) return;
    // The rows of other tables must not follow a delete.
    if (rebuild || claim.old_key) await this.#target.requireNoTriggers(table);
    const oldKeys = oldKeysOf(claim), index = keyIndexOf(table, source.key);
    const known = present && [...kept, ...present];
    if (rebuild) {
      return await this.#swap(
        changes,
        (alteration) => finishRebuild(alteration, source, kept, known),
      );
    }
    const isOld = index && isOfThisCopy && tracksKey(claim, source) &&
      `exists(select from ${oldKeys} o where ${
        sameKey(table, index, "t", "o")
      })`;
    const removal = isOld &&
      `delete from ${alone(table)} t where ${isOld} and not ${rowsSql(kept)}`;
    const ending = claim.old_key === null
      ? []
      : [`drop table ${oldKeys}`, claimUpdate(claim, { old_key: null })];
    const isPlain = !removal ||
      this.#isSmall && !known && kept.length === 0 &&
        destination.state.triggers.length === 0;
    if (
      isPlain && !destination.hasSetAside &&
      this.#target.transactions!.takesNotices
    ) {
      return await this.#share([...removal ? [removal] : [], ...ending], {
        old_key: null,
      });
    }
    await this.#change(position, async (alteration) => {
      if (isOld && known) await saveOldRows(alteration, table, isOld, known);
      if (removal) await alteration.write(removal);
      if (ending.length > 0) await alteration.write(ending.join("; "));
      await alteration.restore("of this table");
    });
  }

  async open(changes: ChangeCursor): Promise<TableWriter> {
    const target = this.#target, destination = this.#destination;
    const source = usableTable(changes.table, this.#target.options);
    const { state } = destination, claim = destination.claim!;
    const table = destination.next ?? destination.table!;
    const keyIndex = keyIndexOf(table, source.key);
    if (state.rebuild === "due") return skippingWriter(changes);
    const names = new Set(table.columns.map(({ name }) => name));
    if (!keyIndex || source.columns.some(([name]) => !names.has(name))) {
      // The copy brings a notice, and `fit` then gives the table what it has lost.
      await target.skipUntilCopy(changes, "lacks a column or the key");
      return skippingWriter(changes);
    }
    await target.requireNoTriggers(table);
    target.known.noteWrite(destination);
    const transactions = target.transactions!;
    const fields = table.columns.filter(({ name }) =>
      state.fields.includes(name) && !source.columns.some(([it]) => it === name)
    );
    const newReader = () =>
      convertingReader(
        target,
        destination,
        changes,
        fields.map((it): SourceColumn => [it.name, it.plainType]),
      );
    const writer: Mutable<TableWriter & TablePair> = {
      ...newReader(),
      fitting: target.options,
      target: table,
      keyIndex,
      oldKeys: tracksKey(claim, source) ? oldKeysOf(claim) : undefined,
      hasOldRows: claim.old_key !== null,
      isReplica: target.isReplica,
      muted: table.isOwned ? sourceTriggers(table, state) : [],
      add: (op) => transactions.add(writer, op),
      writeLines: (blocks, timeoutMs) => {
        const table = new TableStatements(changes.batch, writer, false);
        return target.lines.write(target.ledger, table, blocks, timeoutMs)
          .catch((error) => Promise.reject(target.fault(error)));
      },
      flush: () => Promise.resolve(transactions.finishRows()),
      cascade: (passed) =>
        addCascade(target, [...passed as (TableWriter & TablePair)[], writer]),
      truncate: () =>
        transactions.truncate(writer, [
          `${table.isReferenced ? "delete from" : "truncate"} ${alone(table)}`,
          ...claim.old_key ? [`truncate ${oldKeysOf(claim)}`] : [],
        ]),
      addField: async (field) => {
        await transactions.commit();
        const column = await this.#addField(changes, field);
        fields.push(column);
        if (destination.next) {
          const { columns } = writer.target;
          writer.target = { ...table, columns: [...columns, column] };
        }
        writer.reader = newReader().reader;
      },
    };
    return writer;
  }

  /** The source does not know the type of a function's field, so the target needs its column. */
  async #addField(changes: ChangeCursor, field: string): Promise<TargetColumn> {
    const destination = this.#destination, { next } = destination;
    const column = columnOf(destination.table!, field);
    if (!column) throw unknownField(this.#target, changes, destination, field);
    await this.#change("", async (alteration) => {
      const fields = including(alteration.state.fields, field);
      alteration.state = { ...alteration.state, fields };
      if (!next) return;
      await alteration.run(
        `alter table ${next.sqlName} add if not exists ${
          identifier(field)
        } ${column.type}`,
      );
    });
    return column;
  }

  /** If a rule refuses one of the new rows, only this table waits. */
  async #swap(
    changes: ChangeCursor,
    finish: (alteration: Alteration) => Promise<void>,
  ): Promise<void> {
    const target = this.#target, { claim, source } = this.#destination;
    await this.#change(changes.position, finish, (reason, error) => {
      if (!isOfRow(error)) return tableStop(source, reason);
      const wait = changes.wait(reason, target.session.stage.pipelineId);
      target.refusals.set(claim!.id, {
        wait,
        holds: refusedWork(
          error,
          async (alteration, { next }) => next && await finish(alteration),
        ),
      });
      return wait;
    });
    target.forgetTables();
  }

  get #isSmall(): boolean {
    return this.#destination.bytes <= postgresSmallTableBytes;
  }

  /** Adds the work of a notice to the open transaction. `change` is what it does to the claim. */
  #share(texts: readonly string[], change: Partial<Claim>): Promise<void> {
    const { known, transactions } = this.#target,
      destination = this.#destination;
    this.#epoch = undefined;
    known.set({ ...destination, claim: { ...destination.claim!, ...change } });
    return transactions!.addNotice(texts);
  }

  /** By default a refusal stops the whole mirror, because the table could go on only with another copy. */
  #change(
    position: string,
    work: (alteration: Alteration) => Promise<void>,
    stop: Stop = (reason) => tableStop(this.#destination.source, reason),
  ): Promise<void> {
    const target = this.#target;
    this.#epoch = undefined;
    return target.atNotice(
      target.alter(this.#destination, position, work, stop),
    );
  }
}

type Mutable<T> = { -readonly [Name in keyof T]: T[Name] };

/** For a table that a copy will bring whole. */
function skippingWriter({ batch, table }: ChangeCursor): TableWriter {
  const done = () => Promise.resolve();
  const writer: Mutable<TableWriter> = {
    reader: new RowReader(batch, table),
    isSkipping: true,
    add: () => undefined,
    truncate: done,
    flush: done,
    addField: (name) => {
      writer.reader = new RowReader(batch, table = withFields(table, [name]));
    },
  };
  return writer;
}

/** True if the table of old keys exists, and has the columns of the source's present key. */
function tracksKey({ old_key }: Claim, source: SourceTable): boolean {
  return old_key === keyText(source);
}

/** If this text changes, the source copies the table again. */
function keyText({ key, columns }: SourceTable): string {
  return JSON.stringify(columns.filter(([name]) => key.includes(name)));
}
