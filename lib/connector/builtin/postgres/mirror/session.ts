/**
 * Applies batches to the target, in order. The changes between two notices are one transaction, in which
 * each key is written once. If the server refuses that, as when two rows swap a unique value, the
 * changes are applied in halves. A change that is refused alone stops the mirror.
 */
import postgres from "postgres";
import type { BatchView } from "../../../../data/batch_view.ts";
import type { SourceTable } from "../../../../data/table_change.ts";
import { ChangeReader } from "../../../../mirror/changes/change_reader.ts";
import { MalformedChange } from "../../../../mirror/changes/rows.ts";
import { type History, MissedCopy } from "../../../../mirror/history.ts";
import {
  readChange,
  refusedChange,
  tableLabel,
} from "../../../../mirror/stops.ts";
import type { MirrorSession } from "../../../../mirror/writer.ts";
import { identifier } from "../../../sql/clauses.ts";
import {
  connect,
  disconnect,
  isTemporary,
  serverFault,
  type Sql,
  wordsOf,
} from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import {
  postgresCopyPauseBatches,
  postgresCopyRowsMin,
  postgresKeptBytesMax,
} from "../limits.ts";
import { KnownTables } from "./known_tables.ts";
import { Ledger, oldKeysOf, Overtaken } from "./ledger.ts";
import { followNotice, type Target } from "./notices.ts";
import type { Mirror } from "./table_checks.ts";
import type { TableStatements } from "./table_statements.ts";
import { alone, sqlNameOf } from "./target_table.ts";

/** The state of one `write`. */
interface Writing {
  readonly batch: BatchView;
  readonly changes: ChangeReader;
  readonly timeoutMs: number;
  /** The first record that is not applied, and the number of records for the next transaction. */
  from: number;
  size: number;
  hasFailed: boolean;
  /** The tables that wait for a new copy, by their quoted names. Their records are skipped. */
  readonly skipped: Set<string>;
}

const uniqueViolation = "23505";

export class PostgresMirror implements MirrorSession {
  longStep: string | undefined;
  readonly #options: ServerOptions;
  readonly #mirror: Mirror;
  readonly #history: History;
  readonly #sql: Sql;
  #ledger: Ledger | undefined;
  #tables!: KnownTables;
  /** The batches that do without COPY, because the last one met an existing row. */
  #copyPause = 0;

  constructor(options: ServerOptions, mirror: Mirror, history: History) {
    this.#options = options;
    this.#mirror = mirror;
    this.#history = history;
    this.#sql = connect(options);
  }

  async write(batch: BatchView, timeoutMs: number): Promise<void> {
    const changes = new ChangeReader(batch);
    const size = batch.count;
    const writing = {
      batch,
      changes,
      timeoutMs,
      from: 0,
      size,
      hasFailed: false,
      skipped: new Set<string>(),
    };
    this.#copyPause--;
    while (writing.from < batch.count) {
      try {
        await this.#step(writing);
      } catch (error) {
        if (error instanceof Overtaken) this.#ledger = undefined;
        else if (error instanceof MissedCopy) {
          await this.#history.requireAccepted(error);
          writing.skipped.add(sqlNameOf(error.source));
        } else throw serverFault(this.#options, error);
      }
    }
  }

  close(): Promise<void> {
    return disconnect(this.#sql);
  }

  get #target(): Target {
    return { sql: this.#sql, mirror: this.#mirror, ledger: this.#ledger! };
  }

  async #step(writing: Writing): Promise<void> {
    const { batch, changes, from } = writing;
    readChange(changes, batch, from);
    const { table, notice, position } = changes;
    const { origin } = table;
    if (this.#ledger?.origin !== origin) {
      this.#ledger = await Ledger.open(
        this.#sql,
        this.#mirror.name,
        origin,
        await this.#history.load(origin),
      );
      this.#tables = new KnownTables(this.#target);
    }
    if (notice?.kind === "table" && !notice.hasCopy) {
      writing.skipped.delete(sqlNameOf(table));
    }
    if (isSkipped(writing)) writing.from++;
    else if (notice) {
      this.#tables.forget(table);
      const doing = {
        table: "migrating",
        copy: "noting the old rows of",
        copied: "removing the old rows of",
      }[notice.kind];
      await this.#takeTime(
        `${doing} table ${tableLabel(table)}`,
        followNotice(this.#target, table, notice, position),
      );
      if (notice.kind === "copy") await this.#history.beganCopy(position);
      writing.from++;
    } else if (
      !await this.#replaceLarge(writing) && !await this.#copyRows(writing)
    ) {
      await this.#applyChanges(writing);
    }
    this.#history.wrote(this.#ledger.position);
  }

  /** True if many rows of a chunk start at record `i`, and the target probably lacks them. */
  #startsCopy({ batch, changes, hasFailed }: Writing, i: number): boolean {
    const last = i + postgresCopyRowsMin - 1, { table } = changes;
    if (hasFailed || this.#copyPause > 0 || last >= batch.count) return false;
    if (this.#tables.hasOldRows(table)) return false;
    const isLong = changes.read(last) && changes.isCopied &&
      changes.table === table;
    return changes.read(i) && changes.isCopied && isLong;
  }

  /** Writes a large row with little memory. False if it is not written. */
  async #replaceLarge(writing: Writing): Promise<boolean> {
    const { batch, changes, from, hasFailed, timeoutMs } = writing;
    const { table: source, position } = changes, ledger = this.#ledger!;
    const isLarge = batch.payload(from).length > postgresKeptBytesMax;
    if (!isLarge || hasFailed || position < ledger.position) return false;
    // The target may have got a column of its own.
    this.#tables.forget(source);
    const table = await this.#tables.statements(batch, from, source, false);
    const op = operationOf(table, from);
    const copy = (op === "insert" || op === "update") && table.replacement();
    if (!copy) return false;
    try {
      await ledger.commitCopy(copy, () => position, timeoutMs);
    } catch (error) {
      if (isRefusal(error)) return false;
      throw error;
    }
    writing.from++;
    return true;
  }

  /** Sends rows with COPY while it reads them, so the server works meanwhile. False if none is written. */
  async #copyRows(writing: Writing): Promise<boolean> {
    const { batch, changes, from, timeoutMs } = writing;
    const source = changes.table, ledger = this.#ledger!;
    if (!changes.isCopied || changes.isBefore(ledger.position)) return false;
    const table = await this.#tables.statements(batch, from, source, false);
    if (!this.#startsCopy(writing, from)) return false;
    let i = from, lastPositionAt = changes.positionAt;
    const readNext = (): boolean => {
      if (
        i === batch.count || !changes.read(i) || changes.table !== source ||
        !changes.isCopied || changes.notice ||
        isBefore(batch.view, changes.positionAt, lastPositionAt) ||
        operationOf(table, i) !== "insert" || table.reader.hasOmitted ||
        table.reader.unknownField !== undefined
      ) return false;
      lastPositionAt = changes.positionAt;
      i++;
      return true;
    };
    const reached = (): string => {
      changes.read(i - 1);
      return changes.position;
    };
    if (!readNext()) return false;
    i = from;
    try {
      await ledger.commitCopy(table.copy(readNext), reached, timeoutMs);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#copyPause = postgresCopyPauseBatches;
      return false;
    }
    writing.from = i;
    return true;
  }

  /** Applies some changes, or prepares `writing` for another attempt. */
  async #applyChanges(writing: Writing): Promise<void> {
    const { batch, changes, from, hasFailed, timeoutMs } = writing;
    const ledger = this.#ledger!;
    const end = Math.min(batch.count, from + writing.size);
    const tables = new Map<SourceTable, TableStatements>();
    const names = new Set<string>();
    let first = -1, last = -1, lastPositionAt = 0, i = from;
    let wasCopied = true;
    for (; i < end; i++) {
      if (!changes.read(i) || changes.notice) break;
      if (changes.isCopied && !wasCopied && this.#startsCopy(writing, i)) break;
      wasCopied = changes.isCopied;
      const source = changes.table;
      let table = tables.get(source);
      if (!table && source.origin !== ledger.origin) break;
      if (!table && isSkipped(writing)) continue;
      if (
        last < 0
          ? changes.isBefore(ledger.position)
          : isBefore(batch.view, changes.positionAt, lastPositionAt)
      ) continue;
      if (!table) {
        // The statements of a table know one list of columns.
        if (names.has(sqlNameOf(source))) break;
        names.add(sqlNameOf(source));
        table = await this.#tables.statements(batch, i, source, hasFailed);
        tables.set(source, table);
      }
      const op = operationOf(table, i);
      const field = table.reader.unknownField;
      if (op instanceof Error || op === "truncate" || field !== undefined) {
        if (last >= 0) break;
        writing.from = i;
        if (op === "truncate") return await this.#truncate(writing);
        if (op instanceof Error) {
          const reason =
            `${op.message}. Mend the function or service that made it`;
          throw refusedChange(batch, i, source, reason);
        }
        return await this.#tables.addField(batch, i, source, field!);
      }
      table.add(op);
      if (first < 0) first = i;
      last = i;
      lastPositionAt = changes.positionAt;
    }
    if (last < 0) return void (writing.from = i);
    changes.read(last);
    const statements = [...tables.values()].flatMap((each) => each.finish());
    try {
      const { position } = changes;
      await ledger.commit({ position, statements, timeoutMs });
      writing.from = i;
      writing.size = Math.min(batch.count, 2 * writing.size);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      if (hasFailed && first === last) {
        throw refusedChange(batch, last, changes.table, reasonOf(error));
      }
      writing.from = first;
      writing.hasFailed = true;
      if (hasFailed) writing.size = last - first + 1 >> 1;
      // The target may have been migrated.
      else if (error.code !== uniqueViolation) this.#tables.forget();
    }
  }

  async #truncate(writing: Writing): Promise<void> {
    const { batch, changes: { table: source, position }, from } = writing;
    const { table, claim } = await this.#tables.get(source);
    const verb = table.isReferenced ? "delete from" : "truncate";
    const statements = [{ text: `${verb} ${alone(table)}` }];
    if (claim.old_key) {
      statements.push({ text: `truncate ${oldKeysOf(claim)}` });
    }
    await this.#takeTime(
      `truncating table ${tableLabel(source)}`,
      this.#ledger!.commit({ position, statements, timeoutMs: 0 }),
    ).catch((error) => {
      if (!isRefusal(error)) throw error;
      throw refusedChange(batch, from, source, reasonOf(error));
    });
    writing.from++;
  }

  #takeTime(step: string, work: Promise<void>): Promise<void> {
    this.longStep = step;
    return work.finally(() => this.longStep = undefined);
  }
}

function isSkipped({ skipped, changes }: Writing): boolean {
  return skipped.size > 0 && skipped.has(sqlNameOf(changes.table));
}

function operationOf({ reader }: TableStatements, i: number) {
  try {
    return reader.read(i);
  } catch (error) {
    if (error instanceof MalformedChange) return error;
    throw error;
  }
}

/** Compares two positions of the batch. A buffer can repeat records in the middle of a batch. */
function isBefore(view: DataView, a: number, b: number): boolean {
  for (let at = 0; at < 24; at += 4) {
    const difference = view.getInt32(a + at) - view.getInt32(b + at);
    if (difference !== 0) return difference < 0;
  }
  return false;
}

function isRefusal(error: unknown): error is postgres.PostgresError {
  return error instanceof postgres.PostgresError &&
    error.severity !== "FATAL" &&
    !isTemporary(error);
}

function reasonOf(error: postgres.PostgresError): string {
  const { code, schema_name, table_name, column_name } = error;
  const mend = code === "23502" && table_name && column_name
    ? `Run at the target: alter table ${
      sqlNameOf({ schema: schema_name!, name: table_name })
    } alter ${identifier(column_name)} drop not null`
    : "The mirror goes on when the target is mended";
  // The detail of a failed check has the whole row, which a viewer of the status must not see.
  const words = code === uniqueViolation
    ? wordsOf(error)
    : `${error.message} (SQLSTATE ${code})`;
  return `${words.replace(/\.$/, "")}. ${mend}`;
}
