/** Calls the driver of a query source as runs of `once` with one data directory do. */
import { connectorNamed } from "../../../lib/connectors/connectors.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import type { CursorRecord } from "../../../lib/sdk/cursors/cursor_record.ts";
import { Block } from "../../../lib/core/records/blocks/block.ts";
import { recordsOf as blockRecords } from "../../../lib/core/records/blocks/block_records.ts";
import { recordsOf } from "../../fixtures/drivers/batches.ts";
import { ClusterTypes } from "../../fixtures/drivers/cluster_types.ts";
import { optionsOf, textOf } from "../../fixtures/drivers/direct_stage.ts";

/** A database, and the options that lead to it. */
export interface Place {
  readonly connector: string;
  readonly options: object;
  /** Runs statements of standard SQL. */
  run(statements: string): unknown;
}

export class Runs implements AsyncDisposable {
  readonly stage: ReturnType<ClusterTypes["stage"]> = new ClusterTypes().stage(
    "read",
  );
  cursor: string | undefined;
  isReread = false;
  /** The lines that came in blocks. */
  lines = "";
  /** The records of the latest run. */
  records: Omit<CursorRecord, "cursor">[] = [];
  readonly #place: Pick<Place, "connector" | "options">;
  readonly #options: object;
  #reader: Reader | undefined;

  constructor(place: Pick<Place, "connector" | "options">, options: object) {
    this.#place = place;
    this.#options = { ...place.options, ...options };
  }

  /** The source then has a sink that takes blocks. */
  withBlocks(writeText = false): this {
    const sinksBehind = () => Promise.resolve({ takeBlocks: true, writeText });
    Object.assign(this.stage, { sinksBehind });
    return this;
  }

  async check(): Promise<readonly string[]> {
    const { driver, options } = await this.#load();
    return await driver.check!(options, this.stage);
  }

  async resetTo(time: string): Promise<void> {
    const { driver, options } = await this.#load();
    const question = { time, ms: Date.parse(time), stored: {} };
    const found = await driver.findTime!(options, this.stage, question);
    this.cursor = found!.cursors[0];
  }

  /** Returns the payloads. The run dies after `limit` records. `onRecords` is called while the read waits. */
  async run(limit = Infinity, onRecords?: () => unknown): Promise<string[]> {
    const { driver, options } = await this.#load();
    this.#reader ??= await driver.open(options, this.stage) as Reader;
    const { signal } = new AbortController();
    const { cursor, isReread } = this;
    const start = { partition: 0, cursor, isReread, signal };
    this.records = [];
    for await (const event of this.#reader.read({ ...start, until: "now" })) {
      if (event.kind === "progress") this.cursor = event.cursor;
      if (event.kind !== "records") continue;
      const { batch: rows } = event;
      if (rows instanceof Block) this.lines += textOf(rows.lines);
      const batch = rows instanceof Block ? blockRecords(rows) : rows;
      const records = recordsOf({ ...event, batch, cursorAfter: () => "" })
        .slice(0, limit - this.records.length);
      this.records.push(...records);
      this.cursor = event.cursorAfter(records.length - 1);
      if (this.records.length === limit) break;
      await onRecords?.();
    }
    return this.records.map(({ payload }) => textOf(payload));
  }

  async ids(limit?: number, onRecords?: () => unknown): Promise<number[]> {
    return (await this.run(limit, onRecords)).map((row) => JSON.parse(row).id);
  }

  /** The idempotency keys of the latest run. */
  get keys(): string[] {
    return this.records.map(({ id }) => textOf(id!.idempotencyKey));
  }

  /** The next run is another process. */
  async restart(): Promise<void> {
    await this.#reader?.close?.();
    this.#reader = undefined;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.restart();
  }

  async #load() {
    const spec = connectorNamed(this.#place.connector)!.source!;
    return { ...await spec.load(), options: optionsOf(spec, this.#options) };
  }
}

export function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, n) => from + n);
}

/** A subquery with the column `n`. */
export function numbers(from: number, to: number): string {
  return `(with recursive s (n) as (select ${from} union all select n + 1 from s where n < ${to}) select n from s) as s`;
}
