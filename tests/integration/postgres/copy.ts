/** Reads a source with `existing_rows` without a router, and keeps a mirror of its tables in memory. */
import { assert, assertEquals } from "@std/assert";
import { stateOf } from "../../../lib/connectors/postgres/backfill/copy_state.ts";
import { postgresSource } from "../../../lib/connectors/postgres/definition.ts";
import type { SourceOptions } from "../../../lib/connectors/postgres/definition.ts";
import { driver } from "../../../lib/connectors/postgres/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import type {
  ReadGap,
  SourceEvent,
} from "../../../lib/connectors/shared/contract/contract.ts";
import type { CursorRecord } from "../../../lib/sdk/cursors/cursor_record.ts";
import {
  changeEntry,
  type Notice,
  type SourceTable,
} from "../../../lib/core/records/table_change.ts";
import { recordsOf } from "../../fixtures/drivers/batches.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { until } from "../../fixtures/time/until.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";

type Row = Record<string, unknown>;

/** A record, as a test looks at it. */
export interface Seen {
  readonly table: SourceTable;
  readonly notice: Notice | undefined;
  readonly isCopied: boolean;
  readonly payload: string;
}

let count = 0;

/** The source advances only while the test waits for it. */
export class CopyTrial implements AsyncDisposable {
  readonly stage = stageOf(`copy${count++}`);
  readonly options: SourceOptions;
  readonly seen: Seen[] = [];
  readonly gaps: ReadGap[] = [];
  cursor: string | undefined;
  readonly #server: PostgresServer;
  readonly #reader: Reader;
  /** The rows of each table by their key, with the position of their last write. */
  readonly #tables = new Map<string, Map<string, [Row, string]>>();
  #position = "";
  #abort = new AbortController();
  #events: AsyncIterator<SourceEvent> | undefined;

  constructor(server: PostgresServer, given: object) {
    this.#server = server;
    const { url } = server;
    this.options = optionsOf(postgresSource, {
      url,
      existing_rows: true,
      ...given,
    });
    this.#reader = driver.open(this.options, this.stage) as Reader;
  }

  async check(): Promise<string> {
    return (await driver.check!(this.options, this.stage)).join("\n");
  }

  /** Takes one event. */
  async step(): Promise<void> {
    const { signal } = this.#abort;
    this.#events ??= this.#reader
      .read({ partition: 0, cursor: this.cursor, signal })
      [Symbol.asyncIterator]();
    const event: SourceEvent = (await this.#events.next()).value;
    if (event.kind === "gap") return void this.gaps.push(event);
    for (const record of recordsOf(event)) {
      this.cursor = record.cursor;
      if (!record.skip) this.#apply(record);
    }
  }

  async until(holds: () => unknown): Promise<void> {
    const signal = AbortSignal.timeout(30_000);
    while (!await holds()) {
      assert(!signal.aborted, `does not hold: ${holds}`);
      await this.step();
    }
  }

  /** Reads until all that was committed so far has arrived, and no copy is open. */
  async settle(): Promise<void> {
    const [now] = await this.#server.sql`
      select (pg_logical_emit_message(true, 'test', '') - '0/0')::text as lsn`;
    await this.until(() => {
      const state = stateOf(this.cursor);
      return state && !state.running && Object.keys(state.tables).length > 0 &&
        state.queue.length + state.again.length === 0 &&
        BigInt(/@(\d+):[\d:]+$/.exec(this.cursor!)![1]!) >= BigInt(now!.lsn);
    });
  }

  /** Ends the read. The next one starts at `cursor`. */
  async stop(): Promise<void> {
    this.#abort.abort();
    await this.#events?.return?.();
    this.#abort = new AbortController();
    this.#events = undefined;
    await until(async () =>
      (await this.#server
        .sql`select from pg_replication_slots where active and slot_type = 'logical'`)
        .length === 0
    );
  }

  /** The kinds of the notices for a table. */
  notices(name: string): string[] {
    return this.seen.flatMap(({ table, notice }) =>
      table.name === name && notice ? [notice.kind] : []
    );
  }

  rows(name: string): Row[] {
    return Array.from(this.#tables.get(name)?.values() ?? [], ([row]) => row);
  }

  /** Compares the mirror of a table with the rows of a query, when all has arrived. */
  async equals(name: string, query = `table ${name}`): Promise<void> {
    await this.settle();
    const rows = await this.#server.sql.unsafe(
      `select row_to_json(t) as row from (${query}) t`,
    );
    const texts = (all: Row[]) =>
      new Set(all.map((row) => JSON.stringify(row)));
    const got = texts(this.rows(name)),
      wanted = texts(rows.map(({ row }) => row));
    const some = (set: Set<string>) =>
      [...set].slice(0, 3).map((text) => text.slice(0, 200));
    assertEquals(
      {
        missing: some(wanted.difference(got)),
        extra: some(got.difference(wanted)),
      },
      { missing: [], extra: [] },
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    await this.#reader.close?.();
    await driver.remove!(this.options, this.stage);
  }

  /** Does what the format asks of a sink. */
  #apply({ metadata = {}, payload: bytes }: CursorRecord): void {
    const position = metadata[changeEntry.position]!;
    const table: SourceTable = JSON.parse(metadata[changeEntry.table]!);
    const notice = JSON.parse(metadata[changeEntry.notice] ?? "null") ??
      undefined;
    const payload = textOf(bytes);
    this.seen.push({
      table,
      notice,
      payload,
      isCopied: changeEntry.copied in metadata,
    });
    if (notice?.kind === "table" && !this.#tables.has(table.name)) {
      this.#tables.set(table.name, new Map());
    }
    const rows = this.#tables.get(table.name);
    assert(rows, `no notice has announced ${table.name}`);
    if (position < this.#position) return;
    this.#position = position;
    const { op, before, after, unchanged } = JSON.parse(payload);
    const keyOf = (row: Row) =>
      JSON.stringify(table.key.map((name) => row[name]));
    if (op === "truncate") rows.clear();
    for (const [key, [, written]] of notice?.kind === "copied" ? rows : []) {
      if (written < notice.since) rows.delete(key);
    }
    const [old] = (before ?? after) && rows.get(keyOf(before ?? after)) || [];
    if (before) rows.delete(keyOf(before));
    if (!after || unchanged && !old) return;
    rows.set(keyOf(after), [
      unchanged ? { ...old, ...after } : after,
      position,
    ]);
  }
}
