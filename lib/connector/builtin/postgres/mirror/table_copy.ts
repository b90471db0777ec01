/**
 * One table of the target. At the start of a copy, the keys of the rows that it has already go into a table
 * of old keys. Each write removes its key there. So the keys that are left at the end of the copy are those
 * of the rows that the source no longer has.
 */
import postgres from "postgres";
import type {
  SourceColumn,
  SourceTable,
  TableNotice,
} from "../../../../data/table_change.ts";
import { RowReader } from "../../../../mirror/changes/rows.ts";
import type { ChangeCursor } from "../../../../mirror/cursor.ts";
import { mirrorStop, tableLabel, tableStop } from "../../../../mirror/stops.ts";
import type { TableCopy, TableWriter } from "../../../../mirror/target.ts";
import type { TableName } from "../../../contract.ts";
import { identifier } from "../../../sql/clauses.ts";
import { isTemporary, wordsOf } from "../database.ts";
import { type Claim, oldKeysOf, type Work } from "./ledger.ts";
import { migrationsFor, requireKeyIndex, typeSql } from "./migrations.ts";
import { sameKey, type TablePair } from "./table_statements.ts";
import type { PostgresTarget } from "./target.ts";
import { alone, hasRows, sqlNameOf, type TargetTable } from "./target_table.ts";

export class PostgresCopy implements TableCopy {
  readonly #target: PostgresTarget;
  readonly #source: TableName;
  readonly #name: TableName;
  /** Both exist if there is no loss. */
  readonly #table: TargetTable | undefined;
  readonly #claim: Claim | undefined;
  /** The columns of the target that a function fills. */
  readonly #added: SourceColumn[] = [];
  /** Undefined once a notice has changed the table or its claim. */
  #epoch: number | undefined;

  constructor(
    target: PostgresTarget,
    source: TableName,
    name: TableName,
    table: TargetTable | undefined,
    claim: Claim | undefined,
  ) {
    this.#target = target;
    this.#source = source;
    this.#name = name;
    this.#table = table;
    this.#claim = claim;
    this.#epoch = target.epoch;
  }

  get isStale(): boolean {
    return this.#epoch !== this.#target.epoch;
  }

  get isOwn(): boolean {
    return Boolean(this.#table && this.#claim) && !this.otherOwner;
  }

  get otherOwner(): string | undefined {
    const claim = this.#claim, source = this.#source;
    if (
      !claim || claim.mirror === this.#target.session.name &&
        claim.source === sqlNameOf(source)
    ) return undefined;
    return `Cannot mirror table ${tableLabel(source)} to ${claim.target}: ` +
      `stage ${claim.mirror} keeps the copy of ${claim.source} there. ` +
      'Change the option "table". If that copy has ended, run at the target: ' +
      `delete from conveyor.mirror_tables where id = ${claim.id}`;
  }

  async foreignRows(): Promise<string | undefined> {
    const table = this.#table;
    if (this.#claim || !table || !await this.#hasRows(table)) {
      return undefined;
    }
    return `Table ${table.sqlName} of the target has rows that this mirror did not write, and a copy would remove them. ` +
      'Empty the table, change the option "table", or set replace_rows: true';
  }

  /** A new copy makes up for lost changes. */
  loss({ table, notice }: ChangeCursor): string | undefined {
    const claim = this.#claim, sqlName = sqlNameOf(this.#name);
    const isIntact = this.#table && claim &&
      (notice?.kind === "copy" || !claim.lost_changes) &&
      (notice?.kind !== "table" || claim.origin === table.origin);
    if (isIntact) return undefined;
    return claim?.lost_changes
      ? `The target has lost changes of ${sqlName}, as after a restore or a failover`
      : `Table ${sqlName} is missing at the target, or has not got the rows that the source has copied`;
  }

  /** Changes of different tables do not arrive in the order that foreign keys need. */
  async check(): Promise<void> {
    const { sql, isReplica } = this.#target, table = this.#table;
    if (isReplica || !table?.hasTriggers) return;
    const [row] = await sql`select current_user as name`;
    throw mirrorStop(
      `Table ${table.sqlName} of the target has foreign keys or triggers, which must not act on a copy. ` +
        `Run there as a superuser: grant set on parameter session_replication_role to ${
          identifier(row!.name)
        }`,
    );
  }

  async fit(
    { table: source, position }: ChangeCursor,
    { types, serials = [] }: TableNotice,
  ): Promise<void> {
    const { sql, ledger, session } = this.#target, claim = this.#claim;
    const target = this.#name, isOld = position < ledger.position;
    const wanted = { source, target, types, serials, isOld };
    this.#epoch = undefined;
    const migrations = await this.#target.atNotice(
      migrationsFor(sql, wanted, this.#table),
    );
    if (claim && !claim.lost_changes && migrations.length === 0) return;
    await this.#change("", [
      ...migrations.map((text) => ({ text })),
      sql`insert into conveyor.mirror_tables as t (target, source, mirror)
        values (${sqlNameOf(target)}, ${sqlNameOf(source)}, ${session.name})
        on conflict (target) do update set lost_changes = false`,
    ]).catch((error) => {
      if (!(error instanceof postgres.PostgresError) || isTemporary(error)) {
        throw error;
      }
      throw tableStop(
        source,
        `${wordsOf(error)}. ` +
          `Mend that, or run at the target: ${migrations.join("; ")}`,
      );
    });
  }

  async beginCopy({ table: source, position }: ChangeCursor): Promise<void> {
    const { sql } = this.#target, table = this.#table!, claim = this.#claim!;
    if (claim.origin === source.origin && position <= claim.since!) return;
    requireKeyIndex(source, table);
    const oldKeys = oldKeysOf(claim), key = source.key.map(identifier);
    const hasOld = await this.#hasRows(table);
    const texts = [
      `drop table if exists ${oldKeys}`,
      ...hasOld
        ? [
          `create table ${oldKeys} as select ${key} from ${alone(table)}`,
          `create index on ${oldKeys} (${key})`,
          `analyze ${oldKeys}`,
        ]
        : [],
    ];
    await this.#change(position, [
      ...texts.map((text) => ({ text })),
      sql`update conveyor.mirror_tables
        set origin = ${source.origin}, since = ${position}, lost_changes = false,
          old_key = ${hasOld ? keyText(source) : null}
        where id = ${claim.id}`,
      // An earlier target of this table gets no more changes, also if the option "table" names it again.
      sql`update conveyor.mirror_tables set lost_changes = true
        where mirror = ${claim.mirror} and source = ${claim.source} and id <> ${claim.id}`,
    ]);
  }

  async sweep(
    { table: source, position }: ChangeCursor,
    since: string,
  ): Promise<void> {
    const { sql } = this.#target, table = this.#table!, claim = this.#claim!;
    if (claim.old_key === null || claim.origin !== source.origin) return;
    const oldKeys = oldKeysOf(claim);
    const isOfThisCopy = since === claim.since && tracksKey(claim, source);
    const same = sameKey(table, requireKeyIndex(source, table), "t", "o");
    const text = `delete from ${
      alone(table)
    } t using ${oldKeys} o where ${same}`;
    await this.#change(position, [
      ...isOfThisCopy ? [{ text }] : [],
      { text: `drop table ${oldKeys}` },
      sql`update conveyor.mirror_tables set old_key = null where id = ${claim.id}`,
    ]);
  }

  /** Stops if the target lacks a column or the key. */
  async open(changes: ChangeCursor): Promise<TableWriter> {
    await this.check();
    const transactions = this.#target.transactions!, source = changes.table;
    const table = this.#table!, claim = this.#claim!;
    const columns = new Map(table.columns.map((each) => [each.name, each]));
    const [name, type] = source.columns.find(([name]) => !columns.has(name)) ??
      [];
    if (name !== undefined) {
      throw changes.refusal(
        `the target has lost a column. Run there: alter table ${table.sqlName} add ${
          identifier(name)
        } ${typeSql(type!)}. Then copy the table again with "conveyor recopy"`,
      );
    }
    const newReader = () =>
      new RowReader(changes.batch, {
        ...source,
        columns: [...source.columns, ...this.#added],
      });
    const writer: TablePair & TableWriter & { reader: RowReader } = {
      reader: newReader(),
      target: table,
      keyIndex: requireKeyIndex(source, table),
      oldKeys: tracksKey(claim, source) ? oldKeysOf(claim) : undefined,
      hasOldRows: claim.old_key !== null,
      isReplica: this.#target.isReplica,
      add: (op) => transactions.add(writer, op),
      flush: () => transactions.commit(),
      truncate: () =>
        transactions.truncate([
          `${table.isReferenced ? "delete from" : "truncate"} ${alone(table)}`,
          ...claim.old_key ? [`truncate ${oldKeysOf(claim)}`] : [],
        ]),
      // The source does not know the type of the field, so the target needs its column.
      addField: async (field) => {
        await transactions.commit();
        const column = columns.get(field);
        if (!column) {
          throw changes.refusal(
            `the field ${
              JSON.stringify(field)
            } has no column. Run at the target, with the type that it needs: ` +
              `alter table ${table.sqlName} add ${identifier(field)} text`,
          );
        }
        this.#added.push([field, column.plainType]);
        writer.reader = newReader();
      },
    };
    return writer;
  }

  #change(position: string, statements: Work["statements"]): Promise<void> {
    const target = this.#target;
    this.#epoch = undefined;
    return target.atNotice(
      target.ledger.commit({ position, statements, timeoutMs: 0 }),
    );
  }

  #hasRows(table: TargetTable): Promise<boolean> {
    return this.#target.atNotice(hasRows(this.#target.sql, table));
  }
}

/** True if the table of old keys exists, and has the columns of the source's present key. */
function tracksKey({ old_key }: Claim, source: SourceTable): boolean {
  return old_key === keyText(source);
}

/** If this text changes, the source copies the table again. */
function keyText({ key, columns }: SourceTable): string {
  return JSON.stringify(columns.filter(([name]) => key.includes(name)));
}
