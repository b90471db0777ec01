/** Reads whole tables from one snapshot of any SQL database. A snapshot ends with its session, so a read never resumes. */
import { isUtf8 } from "node:buffer";
import { Code, ConveyorError, messageOf } from "../../../../base/errors.ts";
import { leftOut } from "../../../../base/problem.ts";
import {
  BatchBuilder,
  sharedFields,
} from "../../../../core/records/batch_builder.ts";
import {
  type Block,
  BlockBuilder,
} from "../../../../core/records/blocks/block.ts";
import { recordsOf } from "../../../../core/records/blocks/block_records.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import type {
  Reader,
  ReadStart,
  SourceEvent,
  StageContext,
} from "../../contract/contract.ts";
import {
  labelOf,
  snapshotName,
  type SnapshotTable,
} from "../../contract/snapshot.ts";
import { wantsBlocks } from "../../source/blocks.ts";
import { sourceKey } from "../../source/source_key.ts";
import type { TypedShape } from "../../column_types/block_types.ts";
import { underTypes } from "../definitions/copied_table.ts";
import { JsonNulls } from "../json_nulls.ts";
import type {
  ChosenTable,
  Dialect,
  ListedTable,
  QuerySession,
  TableLines,
} from "./dialect.ts";
import { queryEventBytes, queryEventRows } from "./limits.ts";
import type { SnapshotOptions } from "./options.ts";
import { RecordLines } from "./record_lines.ts";
import { chosenTables, missedTables, refuseElsewhere } from "./table_choice.ts";
import { checkNamedColumns, TypedResult } from "./typed_result.ts";

/** Bytes of lines from which a snapshot yields a block. */
const queryBlockBytes = 512 * 1024;

export class SnapshotReader implements Reader {
  readonly #dialect: Dialect;
  readonly #options: SnapshotOptions;
  readonly #stage: StageContext;
  /** Set if a read has ended after the sinks got its tables. */
  #broken: Error | undefined;
  #results: readonly TypedResult[] = [];
  /** True if records are turned into blocks. */
  #makesBlocks = false;
  #mayBeLines: readonly boolean[] = [];

  constructor(dialect: Dialect, options: SnapshotOptions, stage: StageContext) {
    this.#dialect = dialect;
    this.#options = options;
    this.#stage = stage;
  }

  async *read({ signal }: ReadStart): AsyncGenerator<SourceEvent> {
    if (this.#broken) throw this.#broken;
    const session = this.#dialect.open(), close = () => session.close();
    signal.addEventListener("abort", close);
    try {
      const tables = await this.#begin(session);
      this.#broken = brokenBy("the read was interrupted");
      yield* this.#rows(session, tables);
    } catch (error) {
      this.#broken &&= brokenBy(messageOf(error));
      if (signal.aborted) return;
      throw this.#broken ?? error;
    } finally {
      signal.removeEventListener("abort", close);
      await close();
    }
    yield { kind: "end" };
  }

  close(): void {
    this.#dialect.close?.();
  }

  async #begin(session: QuerySession): Promise<readonly SnapshotTable[]> {
    const { log, memory, types } = this.#stage, { letters } = this.#dialect;
    const wanted = wantsBlocks(this.#stage);
    const listed = await session.tables();
    const chosen = chosenTables(listed, this.#options, letters);
    const missed = missedTables(listed, chosen, this.#options, letters);
    if (!this.#dialect.hasDatabasesAsSchemas) refuseElsewhere(missed.elsewhere);
    const defined = this.#options.definitions
      ? await session.define(chosen)
      : [];
    if (!defined) {
      log.warn(
        "Tables are copied without their declared types and rules, because the source allows no second connection",
        {},
        leftOut,
      );
    }
    const found = await session.beginSnapshot(chosen);
    const results = chosen.map(({ name, key }, n) => (
      { name, key, type: found[n]! }
    ));
    checkNamedColumns(results, this.#options, this.#stage);
    this.#results = results
      .map((each) => new TypedResult(each, this.#options, this.#stage));
    const isWanted = await wanted;
    this.#makesBlocks = isWanted && !session.lines &&
      await this.#mayMoveBorders();
    this.#mayBeLines = this.#results.map((it) => isWanted && !it.readsRows);
    await session.startTables?.(this.#mayBeLines);
    const tables = chosen.map(({ schema, name, key, kind }, n) => (
      {
        schema,
        name,
        key,
        ...kind === "view" && { isView: true },
        type: this.#results[n]!.type,
        definition: defined?.[n] && underTypes(defined[n], this.#options.types),
      }
    ));
    this.#stage.run?.input.expect(
      await session.snapshotRows?.() ??
        chosen.reduce((sum, { rows = 0 }) => sum + rows, 0),
    );
    const loose = chosen.filter(({ lacksSnapshot }) => lacksSnapshot);
    if (loose.length > 0) {
      log.warn(
        "Tables without transactions are read as they are at their turn, so they can have later changes than the others",
        { tables: loose.map(labelOf).join(", ") },
      );
    }
    this.#reportMissed(missed.views, chosen);
    if (tables.length === 1) await types?.announce(tables[0]!.type);
    await memory?.save(snapshotName, JSON.stringify(tables));
    return tables;
  }

  /**
   * With blocks, the batches of a sink end at other rows, also in later tables. If a column of times then becomes
   * text, other rows keep their spelling.
   */
  async #mayMoveBorders(): Promise<boolean> {
    if (!this.#results.some((it) => it.hasOpenTypes)) return true;
    const sinks = await this.#stage.sinksBehind?.().catch(() => {});
    return sinks?.writeText ?? false;
  }

  #reportMissed(
    views: readonly ListedTable[],
    chosen: readonly ChosenTable[],
  ): void {
    const warn = (text: string, field: string, names: readonly string[]) => {
      if (names.length === 0) return;
      const list = [...new Set(names)].join(", ");
      this.#stage.log.warn(text, { [field]: list }, leftOut);
    };
    warn(
      "Views are left out. To copy the rows of one, name it",
      "views",
      views.map(({ name }) => name),
    );
    warn(
      "Tables lack the rows of children that have tables of their own",
      "tables",
      chosen.flatMap(({ name, without }) =>
        without.map((child) => `${name} lacks ${child.name}`)
      ),
    );
  }

  /** Small tables share an event, unless `types` reads their rows. */
  async *#rows(
    session: QuerySession,
    tables: readonly SnapshotTable[],
  ): AsyncGenerator<SourceEvent> {
    const run = crypto.randomUUID().slice(-12);
    const head = sourceKey(this.#stage, `0/snapshot:${run}:`);
    const jsonNulls = await JsonNulls.of(this.#stage);
    let fields: Uint8Array, sent = 0;
    const out = {
      batch: new BatchBuilder(),
      cursors: new ByteWriter(),
      jsonNulls,
      end(): void {
        const { batch } = out;
        batch.idempotencyKey.raw(head).decimal(sent + batch.count);
        batch.fields.raw(fields);
        const nulls = jsonNulls.take();
        if (nulls) batch.fields.raw(nulls);
        batch.end();
      },
    };
    const eventOf = (batch: BatchBuilder | Block): SourceEvent => {
      const first = sent + 1;
      sent += batch.count;
      this.#stage.run?.input.add(batch.count, batch.count);
      const cursorAfter = (i: number) => `snapshot:${run}:${first + i}`;
      return { kind: "records", batch, cursorAfter };
    };
    const take = (result?: TypedResult, maker?: RecordLines): SourceEvent => {
      const batch = result?.typed(out.batch) ?? out.batch;
      out.batch = new BatchBuilder();
      // An unreadable record has further fields.
      const isReadable = batch.fields.length === batch.count * fields.length;
      const block = isReadable ? maker?.blockOf(batch, sent) : undefined;
      if (block) batch.release();
      return eventOf(block ?? batch);
    };
    const builder = new BlockBuilder(), keyStart = decoder.decode(head);
    for (const [n, { schema, name: table }] of tables.entries()) {
      const metadata = { schema, table };
      fields = sharedFields({ metadata });
      const result = this.#results[n]!, { readsRows } = result;
      if (readsRows && out.batch.count > 0) yield take();
      await session.selectTable(n);
      const firstRow = sent + out.batch.count;
      const maker = this.#makesBlocks
        ? new RecordLines(result.certainFields, { keyStart, metadata }, builder)
        : undefined;
      const offer = () => this.#mayBeLines[n] ? session.lines?.() : undefined;
      let lines: TableLines | undefined;
      while (!(lines = offer()) && await session.fetch(out)) {
        const { count, payload: { length } } = out.batch;
        if (count >= queryEventRows || length >= queryEventBytes) {
          yield take(result, sent >= firstRow ? maker : undefined);
        }
      }
      if ((readsRows || lines) && out.batch.count > 0) yield take(result);
      if (!lines) continue;
      const shape = { columns: lines.columns, keyStart, metadata };
      for await (
        const block of blocksOf(lines, shape, builder, sent, jsonNulls)
      ) {
        yield eventOf(block);
      }
    }
    if (out.batch.count > 0) yield take();
  }
}

const decoder = new TextDecoder();

/** `first` is the number of the first row. A database in SQL_ASCII can have text that is not UTF-8. */
async function* blocksOf(
  lines: TableLines,
  shape: TypedShape,
  builder: BlockBuilder,
  first: number,
  jsonNulls: JsonNulls,
): AsyncGenerator<Block | BatchBuilder> {
  let number = first;
  /** The further fields of rows, by their places in the block. */
  const tails = new Map<number, Uint8Array>();
  const end = () => {
    const nulls = jsonNulls.take();
    if (nulls) tails.set(number - first, nulls);
    builder.end(number++);
  };
  const out = { lines: builder.lines, isDoubtful: false, jsonNulls, end };
  for (let hasMore = true; hasMore;) {
    hasMore = await lines.fetch(out);
    if (out.lines.length < (hasMore ? queryBlockBytes : 1)) continue;
    const block = builder.take(shape);
    const isPlain = !out.isDoubtful && tails.size === 0 && isUtf8(block.lines);
    yield isPlain ? block : recordsWith(tails, block);
    out.isDoubtful = false;
    tails.clear();
    first = number;
  }
}

function recordsWith(
  tails: ReadonlyMap<number, Uint8Array>,
  block: Block,
): BatchBuilder {
  const batch = new BatchBuilder();
  let from = 0;
  for (const [row, tail] of tails) {
    recordsOf(block.slice(from, row), undefined, batch);
    from = row + 1;
    recordsOf(block.slice(row, from), tail, batch);
  }
  return recordsOf(block.slice(from, block.count), undefined, batch);
}

function brokenBy(reason: string): Error {
  return new ConveyorError(
    Code.FailedPrecondition,
    `The snapshot has ended before all tables were read: ${reason}. A new one would not fit the rows that were sent, so run the load again, and replace these rows`,
  );
}
