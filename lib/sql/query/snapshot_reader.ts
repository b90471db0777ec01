/** Reads whole tables from one snapshot of any SQL database. A snapshot ends with its session, so a read never resumes. */
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import { leftOut } from "../../base/problem.ts";
import { BatchBuilder, sharedFields } from "../../data/batch_builder.ts";
import { ByteWriter } from "../../data/byte_writer.ts";
import type {
  Reader,
  ReadEvent,
  ReadStart,
  StageContext,
} from "../../connector/contract.ts";
import {
  labelOf,
  snapshotName,
  type SnapshotTable,
} from "../../connector/snapshot.ts";
import { sourceKey } from "../../connector/source/source_key.ts";
import { underTypes } from "../definitions/copied_table.ts";
import type {
  ChosenTable,
  Dialect,
  ListedTable,
  QuerySession,
} from "./dialect.ts";
import { queryEventBytes, queryEventRows } from "./limits.ts";
import type { SnapshotOptions } from "./options.ts";
import { chosenTables, missedTables } from "./table_choice.ts";
import { checkNamedColumns, TypedResult } from "./typed_result.ts";

export class SnapshotReader implements Reader {
  readonly #dialect: Dialect;
  readonly #options: SnapshotOptions;
  readonly #stage: StageContext;
  /** Set if a read has ended after the sinks got its tables. */
  #broken: Error | undefined;
  #results: readonly TypedResult[] = [];

  constructor(dialect: Dialect, options: SnapshotOptions, stage: StageContext) {
    this.#dialect = dialect;
    this.#options = options;
    this.#stage = stage;
  }

  async *read({ signal }: ReadStart): AsyncGenerator<ReadEvent> {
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
    const listed = await session.tables();
    const chosen = chosenTables(listed, this.#options, letters);
    const defined = this.#options.definitions
      ? await session.define(chosen)
      : [];
    const found = await session.beginSnapshot(chosen);
    const results = chosen.map(({ name, key }, n) => (
      { name, key, type: found[n]! }
    ));
    checkNamedColumns(results, this.#options, this.#stage);
    this.#results = results
      .map((each) => new TypedResult(each, this.#options, this.#stage));
    const tables = chosen.map(({ schema, name, key }, n) => (
      {
        schema,
        name,
        key,
        type: this.#results[n]!.type,
        definition: defined[n] && underTypes(defined[n], this.#options.types),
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
    this.#reportMissed(listed, chosen);
    if (tables.length === 1) await types?.announce(tables[0]!.type);
    await memory?.save(snapshotName, JSON.stringify(tables));
    return tables;
  }

  #reportMissed(
    listed: readonly ListedTable[],
    chosen: readonly ChosenTable[],
  ): void {
    const { letters, hasDatabasesAsSchemas } = this.#dialect;
    const { views, elsewhere } = missedTables(
      listed,
      chosen,
      this.#options,
      letters,
    );
    const warn = (text: string, field: string, names: readonly string[]) => {
      if (names.length === 0) return;
      const list = [...new Set(names)].join(", ");
      this.#stage.log.warn(text, { [field]: list }, leftOut);
    };
    warn(
      "Tables of other schemas are left out. To copy them, put their schema before the *",
      "schemas",
      hasDatabasesAsSchemas ? [] : elsewhere.map(({ schema }) => schema),
    );
    warn(
      "Views are left out. To copy the rows of one, name it",
      "views",
      views.map(({ name }) => name),
    );
    warn(
      "Tables lack the rows of children with further columns, which are in tables of their own",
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
  ): AsyncGenerator<ReadEvent> {
    const run = crypto.randomUUID().slice(-12);
    const head = sourceKey(this.#stage, `0/snapshot:${run}:`);
    let fields: Uint8Array, sent = 0;
    const out = {
      batch: new BatchBuilder(),
      cursors: new ByteWriter(),
      end(): void {
        const { batch } = out;
        batch.idempotencyKey.raw(head).decimal(sent + batch.count);
        batch.fields.raw(fields);
        batch.end();
      },
    };
    const take = (result?: TypedResult): ReadEvent => {
      const batch = result?.typed(out.batch) ?? out.batch, first = sent + 1;
      out.batch = new BatchBuilder();
      sent += batch.count;
      this.#stage.run?.input.add(batch.count);
      const cursorAfter = (i: number) => `snapshot:${run}:${first + i}`;
      return { kind: "records", batch, cursorAfter };
    };
    for (const [n, { schema, name: table }] of tables.entries()) {
      fields = sharedFields({ metadata: { schema, table } });
      const result = this.#results[n]!, { readsRows } = result;
      if (readsRows && out.batch.count > 0) yield take();
      await session.selectTable(n);
      while (await session.fetch(out)) {
        const { count, payload: { length } } = out.batch;
        if (count >= queryEventRows || length >= queryEventBytes) {
          yield take(result);
        }
      }
      if (readsRows && out.batch.count > 0) yield take(result);
    }
    if (out.batch.count > 0) yield take();
  }
}

function brokenBy(reason: string): Error {
  return new ConveyorError(
    Code.FailedPrecondition,
    `The snapshot has ended before all tables were read: ${reason}. A new one would not fit the rows that were sent, so run the load again, and replace these rows`,
  );
}
