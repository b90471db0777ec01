/** `conveyor.kept_changes` has the start of a transaction whose end has not arrived. It is written through the ledger. */
import type {
  Part,
  PendingTransaction,
} from "../../shared/mirror/whole/pending_transaction.ts";
import { mirrorStop } from "../../shared/mirror/stops.ts";
import { postgresStatementTimeoutMs } from "../limits.ts";
import { userOf } from "./advice.ts";
import { createOnce, hasTable, sharing } from "./ledger_tables.ts";
import { literal } from "./sql_names.ts";
import type { Statement } from "./table_statements.ts";
import type { PostgresTarget } from "./target.ts";

const table = "conveyor.kept_changes";

/** The stored form. Later versions must read it. The data is compressed already. */
const creation = `
  create table ${table} (
    mirror text, number integer, note text not null, size integer not null, data text not null,
    primary key (mirror, number)
  );
  alter table ${table} alter data set storage external;
  ${sharing(table)}`;

export class PostgresPendingTransaction implements PendingTransaction {
  readonly isFenced = true;
  /** Statements that may share the last commit of a batch, which then removes them. */
  pending: readonly Statement[] = [];
  /** True while all writes belong to one transaction of the source. */
  isApplying = false;
  readonly #target: PostgresTarget;
  #exists = false;

  constructor(target: PostgresTarget) {
    this.#target = target;
  }

  lastNote(origin: string): Promise<string | undefined> {
    return this.#run(async () => {
      await this.#target.openLedger(origin);
      const { sql } = this.#target;
      if (!(this.#exists ||= await hasTable(sql, table))) return undefined;
      const [row] = await sql.unsafe(
        `select note ${this.#from} and number = (select count(*) - 1 ${this.#from})`,
      );
      return row?.note;
    });
  }

  read(number: number): Promise<Part | undefined> {
    const query = `select size, data ${this.#from} and number = ${number}`;
    return this.#run(async () =>
      (await this.#target.sql.unsafe<Part[]>(query))[0]
    );
  }

  put(
    { number, note, size, data }: Part,
    work?: () => Promise<void>,
  ): Promise<void> {
    const { ledger, session: { name } } = this.#target;
    return this.#run(async () => {
      if (!this.#exists) await this.#create();
      this.pending = [
        { text: `delete ${this.#from} and number >= ${number}` },
        {
          text: `insert into ${table} values (${literal(name)}, ${number}, ${
            literal(note)
          }, ${size}, $1[1])`,
          arrays: [new TextEncoder().encode(`{${data}}`)],
        },
      ];
      await work?.();
      const statements = this.pending, timeoutMs = postgresStatementTimeoutMs;
      if (statements.length === 0) return;
      this.pending = [];
      await ledger.commit({ position: "", statements, timeoutMs });
    });
  }

  atomically(work: () => Promise<void>): Promise<void> {
    return this.#run(async () => {
      this.isApplying = true;
      await work();
      this.isApplying = false;
      await this.#target.ledger.release();
    });
  }

  get #from(): string {
    return `from ${table} where mirror = ${literal(this.#target.session.name)}`;
  }

  async #create(): Promise<void> {
    const { sql } = this.#target;
    await createOnce(sql, table, creation).catch(async (error) => {
      if (error.code !== "42501") throw error;
      throw mirrorStop(
        `The mirror may not create the table ${table}. Run at the target: grant create on schema conveyor to ${await userOf(
          sql,
        )}`,
      );
    });
    this.#exists = true;
  }

  #run<T>(work: () => Promise<T>): Promise<T> {
    return work().catch((error) => Promise.reject(this.#target.fault(error)));
  }
}
