/** The table that drops repeats, and the payloads that it must have. */
import type { PostgresServer } from "../fixtures/servers/postgres.ts";
import type { Source } from "./verdict.ts";

/** The trigger also sees the rows that the primary key drops. */
const schema = `
  create table orders (payload text primary key);
  create table arrived (key text primary key, payload text);
  create table delivered (payload text);
  create function note() returns trigger language plpgsql as
    'begin insert into delivered values (new.payload); return new; end';
  create trigger note before insert on arrived for each row execute function note()`;

export class Books {
  readonly database: PostgresServer;
  /** The payloads that were acked in this week. */
  readonly acked: string[] = [];
  /** The number in the latest payload. */
  count = 0;

  constructor(database: PostgresServer) {
    this.database = database;
  }

  async open(): Promise<void> {
    // In a release, each rename without `was` leaves a slot behind.
    await this.database.restart(
      "max_replication_slots=100",
      "max_slot_wal_keep_size=1GB",
    );
    await this.database.sql.unsafe(schema);
  }

  /** Payloads that the year has not had before. */
  draw(source: Source, length: number): string[] {
    return Array.from({ length }, () => `${source} ${++this.count}`);
  }

  /** A stage that writes this field into the table. */
  sink(payload: string): object {
    const postgres = {
      url: this.database.url,
      table: "arrived",
      on_conflict: "nothing",
      columns: { key: "idempotency_key", payload },
    };
    return { connector: { postgres } };
  }

  async insert(key: string, payload: string): Promise<void> {
    const { sql } = this.database;
    await sql`insert into arrived values (${key}, ${payload}) on conflict do nothing`;
  }

  /** The payloads with a higher number that were delivered more than once. */
  async repeatedAfter(count: number): Promise<string[]> {
    const rows = await this.database.sql`select payload from delivered
      where split_part(payload, ' ', 2)::int > ${count} group by 1 having count(*) > 1`;
    return rows.map(({ payload }) => payload);
  }

  /** The number of rows for each payload that was delivered. */
  async rows(): Promise<Map<string, number>> {
    const rows = await this.database.sql`select payload, count(key)::int
      from (select distinct payload from delivered) d left join arrived using (payload) group by 1`;
    return new Map(rows.map(({ payload, count }) => [payload, count]));
  }
}
