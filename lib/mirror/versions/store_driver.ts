/** The driver of a mirror whose target is a `MirrorStore`. */
import { textIn } from "../../../proto/text_cache.ts";
import { systemClock } from "../../base/clock.ts";
import type { Log } from "../../base/log.ts";
import type {
  SinkDriver,
  StageContext,
  TableName,
} from "../../connector/contract.ts";
import type { BatchView } from "../../data/batch_view.ts";
import {
  type SourceColumn,
  type SourceTable,
  tableText,
} from "../../data/table_change.ts";
import { ChangeReader } from "../changes/change_reader.ts";
import {
  type Cells,
  MalformedChange,
  omitted,
  type Operation,
  RowReader,
  sqlNull,
} from "../changes/rows.ts";
import { History, MissedCopy } from "../history.ts";
import {
  mirrorReadBytesMax,
  mirrorReadKeysMax,
  mirrorTargetAgeMs,
} from "../limits.ts";
import type { MirrorOptions } from "../options.ts";
import { readChange, refusedChange, tableLabel } from "../stops.ts";
import { type MirrorSession, mirrorWriter } from "../writer.ts";
import {
  checkTargets,
  claimAtNotice,
  requireClaim,
  type StoreMirror,
  versionAt,
} from "./claims.ts";
import { Marks } from "./marks.ts";
import type { Claim, MirrorStore } from "./store.ts";
import {
  keysToRead,
  type NewRow,
  planWrites,
  type RowChange,
} from "./write_plan.ts";

export function storeDriver<Options extends MirrorOptions>(
  storeOf: (options: Options, stage: StageContext) => MirrorStore,
  serverOf: (options: Options) => string,
): SinkDriver<Options> {
  const mirrorOf = (options: Options, stage: StageContext): StoreMirror => ({
    name: `${stage.pipelineId}/${stage.stageId}`,
    replacesRows: options.replace_rows,
    store: storeOf(options, stage),
  });
  return {
    check: async (options, stage, source) => {
      const mirror = mirrorOf(options, stage);
      using _ = mirror.store;
      return await checkTargets(mirror, stage, source);
    },
    open: (options, stage) => {
      const history = new History(stage);
      return mirrorWriter(
        serverOf(options),
        history,
        () => new StoreSession(mirrorOf(options, stage), history, stage.log),
      );
    },
  };
}

/** A target that fits one description of a source's table. */
interface Target {
  readonly name: string;
  /** The description as text, and the table with the fields that a function has added. */
  readonly text: string;
  readonly source: SourceTable;
  readonly claim: Claim;
  /** The source's columns, and then those that only the target has. Each row keeps its values in these. */
  readonly columns: readonly string[];
  readonly fittedMs: number;
}

/** The changes of one table that are not written yet. */
interface Pending {
  readonly table: SourceTable;
  readonly target: Target;
  readonly reader: RowReader;
  readonly changes: RowChange[];
}

class StoreSession implements MirrorSession {
  longStep: string | undefined;
  readonly #mirror: StoreMirror;
  readonly #store: MirrorStore;
  readonly #history: History;
  readonly #marks: Marks;
  readonly #log: Log;
  readonly #targets = new Map<string, Target>();
  /** Shrinks while rows are so large that a read has too many bytes. */
  #keysInRead = mirrorReadKeysMax;
  #origin: string | undefined;

  constructor(mirror: StoreMirror, history: History, log: Log) {
    this.#mirror = mirror;
    this.#store = mirror.store;
    this.#history = history;
    this.#marks = new Marks(mirror.store, history);
    this.#log = log;
  }

  async write(batch: BatchView): Promise<void> {
    const records = new ChangeReader(batch);
    const writeAll = async (): Promise<void> => {
      for (let i = 0; i < batch.count;) {
        i = await this.#writeOrigin(batch, records, i);
      }
    };
    await (this.#store.atomically?.(writeAll) ?? writeAll());
    this.#marks.keep();
  }

  onTimeout(): void {
    const warning = this.#store.timeoutWarning;
    if (warning) this.#log.warn(warning);
  }

  close(): void {
    this.#store[Symbol.dispose]();
  }

  /** Writes the records from `i` on that have one origin. Returns the index of the next record. */
  async #writeOrigin(
    batch: BatchView,
    records: ChangeReader,
    i: number,
  ): Promise<number> {
    readChange(records, batch, i);
    const { origin } = records.table, { name } = this.#mirror;
    const { deletes } = this.#store;
    const done = await deletes?.position(name, origin) ?? "";
    const tables = new Map<string, Pending>(), skipped = new Set<string>();
    let last = done, hasDeleted = false;
    for (; i < batch.count; i++) {
      readChange(records, batch, i);
      const { table, notice, position } = records;
      if (table.origin !== origin) break;
      if (position >= done) last = position;
      else if (notice?.kind !== "table") continue;
      const id = idOf(table);
      let pending = tables.get(id);
      if (pending && (notice || pending.table !== table)) {
        await this.#flush(batch, pending);
        tables.delete(id);
        pending = undefined;
      }
      if (notice?.kind === "table" && !notice.hasCopy) skipped.delete(id);
      if (!pending && (skipped.has(id) || !await this.#enter(records))) {
        skipped.add(id);
        continue;
      }
      if (notice) {
        hasDeleted ||= notice.kind === "copied";
        continue;
      }
      pending ??= await this.#pendingFor(batch, table);
      let op = operationAt(batch, i, pending);
      for (let field; (field = pending.reader.unknownField) !== undefined;) {
        await this.#flush(batch, pending);
        const { claim } = pending.target;
        await this.#fit(table, {
          ...claim,
          fields: [...claim.fields ?? [], field],
        });
        pending = await this.#pendingFor(batch, table);
        op = operationAt(batch, i, pending);
      }
      tables.set(id, pending);
      const change = op === "truncate"
        ? undefined
        : this.#changeAt(batch, i, op, pending, position);
      hasDeleted ||= !change?.values || change.oldKey !== undefined;
      if (change) pending.changes.push(change);
      else {
        pending.changes.length = 0;
        await this.#removeBelow(pending.target, position);
      }
    }
    for (const pending of tables.values()) await this.#flush(batch, pending);
    if (hasDeleted) await deletes?.advance(name, origin, last);
    return i;
  }

  /** Follows a notice, or checks the table before its first row. False if the table waits for a new copy. */
  async #enter(
    { table, notice, position, isCopied }: ChangeReader,
  ): Promise<boolean> {
    const history = this.#history, mirror = this.#mirror;
    // Another router may have written before a read that announces its tables.
    if (this.#origin !== table.origin || notice?.kind === "table") {
      await history.load(this.#origin = table.origin);
    }
    try {
      if (notice?.kind === "table") {
        await this.#fit(
          table,
          await claimAtNotice(mirror, table, notice, position),
        );
        if (!notice.hasCopy) this.#marks.forget(table);
      } else if (notice?.kind === "copy") {
        await this.#fit(table, {
          ...await requireClaim(mirror, table),
          hasCopy: true,
        });
        await history.beganCopy(position);
      }
      const target = await this.#targetOf(table);
      await this.#marks.requireIntact(table, isCopied);
      if (notice?.kind === "copied") {
        await this.#removeBelow(target, notice.since);
      }
      return true;
    } catch (error) {
      if (!(error instanceof MissedCopy)) throw error;
      this.#targets.delete(this.#store.targetOf(table));
      await history.requireAccepted(error);
      return false;
    }
  }

  async #targetOf(source: SourceTable): Promise<Target> {
    const known = this.#targets.get(this.#store.targetOf(source));
    const isCurrent = known && known.text === tableText(source) &&
      systemClock.monotonicMs() - known.fittedMs < mirrorTargetAgeMs;
    if (isCurrent) return known;
    return await this.#fit(source, await requireClaim(this.#mirror, source));
  }

  async #fit(table: SourceTable, given: Claim): Promise<Target> {
    const fields = given.fields?.filter((field) =>
      !table.columns.some(([name]) => name === field)
    );
    const added = fields?.map((name): SourceColumn => [name, "text"]) ?? [];
    const source = { ...table, columns: [...table.columns, ...added] };
    const claim = { ...given, fields };
    const name = this.#store.targetOf(source);
    const others = await this.#store.fit(name, source, claim);
    const columns = [...source.columns.map(([name]) => name), ...others];
    const fittedMs = systemClock.monotonicMs();
    const target = {
      name,
      text: tableText(table),
      source,
      claim,
      columns,
      fittedMs,
    };
    this.#targets.set(name, target);
    return target;
  }

  async #removeBelow(
    { name, source, claim }: Target,
    position: string,
  ): Promise<void> {
    this.longStep = `removing old rows of table ${tableLabel(source)}`;
    this.#marks.wrote(
      source,
      await this.#store.removeBelow(name, source, versionAt(claim, position)),
    );
    this.longStep = undefined;
  }

  async #pendingFor(batch: BatchView, table: SourceTable): Promise<Pending> {
    const target = await this.#targetOf(table);
    const reader = new RowReader(batch, target.source.columns, table.key);
    return { table, target, reader, changes: [] };
  }

  /** The change that the reader has just read. */
  #changeAt(
    batch: BatchView,
    record: number,
    op: Operation,
    { target: { source, claim, columns }, reader }: Pending,
    position: string,
  ): RowChange {
    const textAt = (cells: Cells, n: number): string | null | undefined => {
      const start = cells[2 * n] ?? omitted;
      if (start === omitted) return undefined;
      if (start === sqlNull) return null;
      const text = textIn(batch.bytes, start, cells[2 * n + 1]!);
      const isString = text[0] === '"' && !reader.isJson[n];
      return this.#store.storedText(
        source.columns[n]!,
        isString ? JSON.parse(text) : text,
      );
    };
    const keyIn = (cells: Cells) => reader.key.map((n) => textAt(cells, n)!);
    const version = versionAt(claim, position);
    if (op === "delete") return { record, version, key: keyIn(reader.before) };
    return {
      record,
      version,
      key: keyIn(reader.after),
      oldKey: reader.hasNewKey ? keyIn(reader.before) : undefined,
      values: columns.map((_, n) => textAt(reader.after, n)),
      isPartial: reader.hasOmitted,
    };
  }

  async #flush(batch: BatchView, { target, changes }: Pending): Promise<void> {
    const { name, source, columns } = target;
    for (let at = 0; at < changes.length;) {
      let slice = changes.slice(at), keys = keysToRead(slice);
      if (keys.length > this.#keysInRead) {
        keys = keysToRead(slice = slice.slice(0, this.#keysInRead));
      }
      const bytesMax = keys.length > 1 ? mirrorReadBytesMax : Infinity;
      const stored = keys.length === 0
        ? []
        : await this.#store.read(name, source, columns, keys, bytesMax);
      this.#keysInRead = stored
        ? Math.min(Math.ceil(1.2 * this.#keysInRead), mirrorReadKeysMax)
        : Math.ceil(keys.length / 4);
      if (!stored) continue;
      const { count, moved, others } = planWrites(slice, stored);
      for (const rows of [moved, others]) {
        if (rows.length === 0) continue;
        const result = await this.#store.write(name, source, columns, rows);
        if (typeof result === "bigint") {
          this.#marks.wrote(source, result);
          continue;
        }
        throw refusedChange(
          batch,
          (result.row as NewRow).record,
          source,
          `${result.reason}. Mend the ${this.#store.noun} ${
            JSON.stringify(name)
          }, and the mirror goes on`,
        );
      }
      at += count;
    }
  }
}

function operationAt(
  batch: BatchView,
  i: number,
  { table, reader }: Pending,
): Operation {
  try {
    return reader.read(i);
  } catch (error) {
    if (!(error instanceof MalformedChange)) throw error;
    const reason =
      `${error.message}. Mend the function or service that made it`;
    throw refusedChange(batch, i, table, reason);
  }
}

function idOf({ schema, name }: TableName): string {
  return `${schema}\0${name}`;
}
