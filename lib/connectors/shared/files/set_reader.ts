/**
 * Reads a set of tables, one after the other. The sinks see it as the snapshot of a database.
 *
 *   out/ has a.csv and b.csv
 *   1. The snapshot lists main.a and main.b, without types.
 *   2. The reader of a.csv gives a batch with the type {id: long}. That type is saved for main.a.
 *   3. The batch goes on with the metadata table: a. Its cursor is `tables:RUN:0:` and that of the reader.
 */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { logTo } from "../../../base/log.ts";
import { leftOut } from "../../../base/problem.ts";
import { BatchBuilder } from "../../../core/records/batch_builder.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import { asRecords } from "../../../core/records/blocks/block_records.ts";
import { otherColumns } from "../formats/cells/given_types.ts";
import { DamagedFile } from "../formats/format.ts";
import type { FoundTable } from "../formats/table_files.ts";
import { unknownType } from "../column_types/data_type.ts";
import type {
  Reader,
  ReadStart,
  SourceEvent,
  StageContext,
} from "../contract/contract.ts";
import { snapshotName, type SnapshotTable } from "../contract/snapshot.ts";
import { InputProgress } from "../source/input_progress.ts";
import { SetTable } from "./set_table.ts";
import {
  bytesOf,
  chosenTables,
  type Found,
  listOf,
  type SetOptions,
} from "./set_choice.ts";

export interface FileStore<Options> {
  /** The place in messages. */
  readonly name: string;
  /** `stack` ends with the reader. */
  find(stack: DisposableStack, signal: AbortSignal): Promise<Found>;
  open(options: Options, stage: StageContext): Reader | Promise<Reader>;
}

export class SetReader<Options extends SetOptions> implements Reader {
  readonly #store: FileStore<Options>;
  readonly #options: Options;
  readonly #stage: StageContext;
  readonly #stack = new DisposableStack();
  #tables: readonly SetTable[] | undefined;

  constructor(
    store: FileStore<Options>,
    options: Options,
    stage: StageContext,
  ) {
    this.#store = store;
    this.#options = options;
    this.#stage = stage;
  }

  async *read(start: ReadStart): AsyncGenerator<SourceEvent> {
    const { run, log } = this.#stage, head = `tables:${run!.id}:`;
    if (run!.listsTables) return yield* this.#list(start);
    const tables = this.#tables ??= await this.#begin(start);
    // Each run reads all tables, but a read that has failed goes on.
    const [, first = 0, rest] = start.cursor?.startsWith(head) &&
        /^(\d+):(.*)/s.exec(start.cursor.slice(head.length)) || [];
    for (let n = Number(first), cursor = rest; n < tables.length; n++) {
      yield* this.#events(tables[n]!, { ...start, cursor }, `${head}${n}:`);
      if (start.signal.aborted) return;
      cursor = undefined;
    }
    for (const column of this.#options.types?.keys() ?? []) {
      const isKnown = tables.some(({ columns }) => columns.has(column));
      if (isKnown || column === otherColumns) continue;
      log.warn(`No table has a column that "types" names: ${quote(column)}`);
    }
    yield { kind: "end" };
  }

  close(): void {
    this.#stack.dispose();
  }

  async *#list(start: ReadStart): AsyncGenerator<SourceEvent> {
    for (const table of await this.#chosen(start)) {
      const columns = await this.#firstColumns(table, start) ?? [];
      const batch = new BatchBuilder();
      batch.payload.text(JSON.stringify({ table: table.name, columns }));
      batch.end();
      yield { kind: "records", batch, cursorAfter: () => "" };
    }
  }

  /** A sink must create each table of a snapshot, which it cannot without a column. */
  async #begin(start: ReadStart): Promise<readonly SetTable[]> {
    const { log, memory } = this.#stage;
    const tables: SetTable[] = [], blank: string[] = [];
    for (const each of await this.#chosen(start)) {
      const hasSchema = /\.(parquet|avro)$/i.test(each.part);
      if (hasSchema || await this.#firstColumns(each, start)) {
        tables.push(new SetTable(each.name, each.options, this.#stage));
      } else blank.push(each.name);
    }
    start.signal.throwIfAborted();
    if (tables.length === 0) {
      throw this.#error("they have no rows and no columns");
    }
    if (blank.length > 0) {
      const text =
        "Tables without rows and columns are left out, and replace no old rows";
      log.warn(text, { tables: listOf(blank) }, leftOut);
    }
    const listed = tables.map(({ schema, name }): SnapshotTable => (
      { schema, name, key: [], type: unknownType, findsType: true }
    ));
    await memory?.save(snapshotName, JSON.stringify(listed));
    return tables;
  }

  async #chosen({ signal }: ReadStart): Promise<readonly FoundTable[]> {
    try {
      const found = await this.#store.find(this.#stack, signal);
      const tables = await chosenTables(found, this.#options, this.#stage.log);
      this.#stage.run!.input.expect(bytesOf(found, tables));
      return tables;
    } catch (error) {
      throw error instanceof DamagedFile ? this.#error(error.message) : error;
    }
  }

  /** Reads the first rows, and leaves no trace. Undefined if the table has no rows and no columns. */
  async #firstColumns(
    { name, options }: FoundTable,
    start: ReadStart,
  ): Promise<string[] | undefined> {
    const run = { ...this.#stage.run!, input: new InputProgress() };
    const { memory: _, ...stage } = {
      ...this.#stage,
      run,
      log: logTo(() => {}),
    };
    const table = new SetTable(name, options, stage);
    for await (
      const event of this.#events(table, { ...start, cursor: undefined })
    ) {
      if (event.kind !== "records") continue;
      // JSON has no header, and no type for a field without a plain value.
      const origin = { sourceId: "", partition: 0, sequenceNumber: 1n };
      const row = new BatchView(asRecords(event.batch).serialize(origin))
        .payload(0);
      return [...new Set([...fieldNames(row), ...table.columns])];
    }
    return table.columns.size > 0 ? [...table.columns] : undefined;
  }

  async *#events(
    table: SetTable,
    start: ReadStart,
    head = "",
  ): AsyncGenerator<SourceEvent> {
    const { target_types: all } = this.#options, own = `${table.name}.`;
    const target_types = all && new Map(
      Array.from(
        all,
        (
          [name, type],
        ) => [name.startsWith(own) ? name.slice(own.length) : name, type],
      ),
    );
    const options = {
      ...this.#options,
      tables: undefined,
      target_types,
      ...table.options,
    };
    const reader = await this.#store.open(options, table.stage);
    let hasRows = start.cursor !== undefined;
    try {
      for await (const event of reader.read(start)) {
        if (event.kind === "end") break;
        if (event.kind === "gap") yield event;
        if (event.kind !== "records") continue;
        const { batch, cursorAfter, type } = event;
        if (type) await table.announce(type);
        hasRows = true;
        yield {
          kind: "records",
          batch,
          cursorAfter: (i) => head + cursorAfter(i),
        };
      }
    } finally {
      await reader.close?.();
    }
    if (!hasRows) await table.endWithoutRows();
  }

  #error(reason: string): ConveyorError {
    return new ConveyorError(
      Code.FailedPrecondition,
      `Cannot read the tables of ${quote(this.#store.name)}: ${reason}`,
    );
  }
}

function fieldNames(payload: Uint8Array): string[] {
  try {
    return Object.keys(JSON.parse(new TextDecoder().decode(payload)));
  } catch {
    return [];
  }
}
