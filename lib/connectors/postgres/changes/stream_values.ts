/** Finds omitted values for a source without `existing_rows`. Such a source copies no row later, so it waits for them. */
import { Buffer } from "node:buffer";
import postgres from "postgres";
import { abortable } from "../../../base/abortable.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { answerOf } from "../../shared/connection/session_writer.ts";
import type {
  ReadRecords,
  StageContext,
} from "../../shared/contract/contract.ts";
import type { BatchBuilder } from "../../../core/records/batch_builder.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { fullIdentityAdvice, tableLabel } from "../../shared/mirror/stops.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { snapshotOf } from "../backfill/visibility.ts";
import { connect, disconnect, serverOf, type Sql } from "../database.ts";
import type { SourceOptions } from "../definition.ts";
import { postgresLockTimeoutMs, postgresSilenceMs } from "../limits.ts";
import { literal } from "../mirror/sql_names.ts";
import {
  lacksValues,
  notSent,
  type Relation,
  sqlNull,
  type Tuple,
} from "../wire/pgoutput.ts";
import {
  type FoundValues,
  OmittedValues,
  type ValueFinder,
} from "./omitted_values.ts";
import type {
  PartialUpdate,
  PartialUpdates,
  PresentRow,
  UpdatedTable,
} from "./partial_updates.ts";
import { valueText } from "./settings.ts";

/** Keys of one query for omitted values without `existing_rows`, when each key has a statement of its own in a union. */
const postgresOmittedUnionMax = 100;

interface Table extends UpdatedTable {
  readonly relation: Relation;
}

type Wanted = readonly PartialUpdate<Table>[];

/** A table as the catalog has it now. */
interface PresentTable {
  readonly from: string;
  /** The id of each column's type. */
  readonly types: Readonly<Record<string, number>>;
}

/** With row security, a query would silently miss rows. */
const settings = {
  row_security: "off",
  lock_timeout: `${postgresLockTimeoutMs}`,
};

export class StreamValues implements ValueFinder<Table> {
  readonly #options: SourceOptions;
  readonly #signal: AbortSignal;
  /** The encoding in which the stream has its texts. */
  readonly #encoding: string;
  readonly #omitted: OmittedValues<Table>;
  readonly #tables = new WeakMap<Relation, Table>();
  /** The transactions of the noted updates that queries may not see yet. */
  readonly #unseen = new Set<number>();
  #sql: Sql | undefined;

  constructor(
    options: SourceOptions,
    stage: StageContext,
    encoding: string,
    signal: AbortSignal,
  ) {
    this.#options = options;
    this.#signal = signal;
    this.#encoding = encoding;
    this.#omitted = new OmittedValues(this, stage, signal);
  }

  check(): Promise<void> {
    return this.#omitted.check();
  }

  /** Sees the open record of the batch, which is a change of the transaction `xid`. */
  note(
    batch: BatchBuilder,
    view: DataView,
    relation: Relation,
    after: Tuple,
    xid: number,
  ): void {
    if (!this.#omitted.areNeeded || !lacksValues(relation, after)) return;
    const { columns, keyColumns: key } = relation;
    if (key.length === 0 || key.some(({ index }) => after[index]! <= 0)) return;
    const table = this.#tables.get(relation) ??
      { relation, columns, key, written: columns, json: [] };
    this.#tables.set(relation, table);
    this.#unseen.add(xid);
    this.#omitted.note(batch, view, table, after);
  }

  /** The same records with whole rows, in parts of a limited size. */
  async *completed(records: ReadRecords): AsyncGenerator<ReadRecords> {
    const parts = this.#omitted.complete(records.batch);
    if (!parts) return yield records;
    for (let count = 0;;) {
      const { value: batch, done } = await parts.next();
      const first = count;
      count += batch.count;
      yield {
        ...records,
        batch,
        cursorAfter: (i) => records.cursorAfter(first + i),
      };
      if (done) return;
    }
  }

  find(
    updates: PartialUpdates<Table>,
    wanted: Wanted,
  ): Promise<FoundValues | string> {
    const some = wanted.slice(0, postgresOmittedUnionMax);
    const found = this.#query(updates, some).catch((error) => {
      if (error instanceof postgres.PostgresError) return error.message;
      throw error;
    });
    const server = serverOf(this.#options);
    return answerOf(server, postgresSilenceMs, abortable(found, this.#signal));
  }

  giveUp(wanted: Wanted, obstacle: string): never {
    const { relation } = wanted[0]!.table;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `An update of ${
        tableLabel(relation)
      } omits an unchanged large value that a later stage may need, and the source cannot read it: ${obstacle}. ` +
        `The source's user needs SELECT on all rows of the table. Later updates need no query if you run ${
          fullIdentityAdvice(relation)
        }`,
    );
  }

  async close(): Promise<void> {
    if (this.#sql) await disconnect(this.#sql);
  }

  async #query(
    updates: PartialUpdates<Table>,
    wanted: Wanted,
  ): Promise<FoundValues | string> {
    const sql = this.#sql ??= connect(this.#options, settings, {
      defaults: valueText,
      closesIdle: true,
    });
    const { table } = wanted[0]!;
    const [now] = await sql.unsafe<
      { snapshot: string; present: PresentTable | null }[]
    >(
      `select txid_current_snapshot()::text as snapshot, (
        select json_build_object('from', attrelid::regclass::text, 'types', json_object_agg(attname, atttypid::bigint))
        from pg_attribute where attrelid = ${table.relation.id} and attnum > 0 and not attisdropped group by attrelid
      ) as present`,
    );
    const { snapshot, present } = now!;
    const hidden = this.#hiddenIn(snapshot);
    if (hidden) return `no standby has confirmed transaction ${hidden}`;
    // After a migration, the values of a column that is gone or has another type cannot be read.
    const isKept = table.columns.map(({ name, type }) =>
      present?.types[name] === type
    );
    if (!table.key.every(({ name }) => present?.types[name])) {
      return { payloads: wanted.map(() => undefined), bytes: 0 };
    }
    const rows = await sql.unsafe(this.#select(present!.from, isKept, wanted))
      .values();
    const found = new Map(rows.map(([n, ...texts]) => [n, texts]));
    let bytes = 0;
    const payloads = wanted.map((update, n) => {
      const texts = found.get(n);
      const payload = texts && updates.payloadOf(update, rowOf(texts, isKept));
      bytes += payload?.length ?? 0;
      return payload;
    });
    return { payloads, bytes };
  }

  #hiddenIn(snapshot: string): number | undefined {
    const sees = snapshotOf(snapshot);
    for (const xid of this.#unseen) {
      if (!sees(xid)) return xid;
      this.#unseen.delete(xid);
    }
    return undefined;
  }

  /** Unlike a cast, `format` gives the text that the stream has. A key is a literal, so it gets its column's type. */
  #select(from: string, isKept: readonly boolean[], wanted: Wanted): string {
    const { columns, key } = wanted[0]!.table;
    const list = columns.map(({ name, index }) =>
      isKept[index]
        ? `case when num_nulls(t.${
          identifier(name)
        }) = 0 then encode(convert_to(format('%s', t.${
          identifier(name)
        }), '${this.#encoding}'), 'base64') end`
        : "null"
    );
    const rows = wanted.map((update, n) => {
      const tests = key.map(({ name }, k) => {
        const text = Buffer.from(update.key[k]!, "latin1").toString();
        return `t.${identifier(name)} = ${literal(text)}`;
      });
      return `select ${n}, ${list} from ${from} as t where ${
        tests.join(" and ")
      }`;
    });
    return rows.join(" union all ");
  }
}

function rowOf(
  texts: readonly (string | null)[],
  isKept: readonly boolean[],
): PresentRow {
  // No value starts at `notSent`.
  const out = new ByteWriter().byte(0);
  const cells = texts.map((text, n) => {
    if (!isKept[n]) return notSent;
    if (text === null) return sqlNull;
    const value = Buffer.from(text, "base64"), start = out.length;
    out.reserve(4);
    out.view.setInt32(start, value.length);
    out.length += 4;
    out.raw(value);
    return start;
  });
  return { view: out.view, cells };
}
