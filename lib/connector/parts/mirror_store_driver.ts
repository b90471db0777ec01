/** The driver of a mirror whose target is a `MirrorStore`. */
import { textIn } from "../../../proto/text_cache.ts";
import { systemClock } from "../../base/clock.ts";
import type { BatchView } from "../../data/batch_view.ts";
import {
  ChangeReader,
  type Notice,
  type SourceColumn,
  type SourceTable,
  tableText,
} from "../../data/table_change.ts";
import type { SinkDriver, StageContext, TableName } from "../contract.ts";
import {
  mirrorReadBytesMax,
  mirrorReadKeysMax,
  mirrorTargetAgeMs,
} from "../limits.ts";
import {
  checkTargets,
  claimAtNotice,
  requireClaim,
  type StoreMirror,
  versionAt,
} from "./mirror_claims.ts";
import type { MirrorOptions } from "./mirror_options.ts";
import {
  type Cells,
  MalformedChange,
  omitted,
  type Operation,
  RowReader,
  sqlNull,
} from "./mirror_rows.ts";
import type { Claim, MirrorStore } from "./mirror_store.ts";
import {
  keysToRead,
  type NewRow,
  planWrites,
  type RowChange,
} from "./mirror_versions.ts";
import {
  type MirrorSession,
  mirrorWriter,
  readChange,
  refusedChange,
  tableLabel,
} from "./mirror_writer.ts";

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
      return await checkTargets(mirror, source);
    },
    open: (options, stage) =>
      mirrorWriter(
        serverOf(options),
        () => new StoreSession(mirrorOf(options, stage)),
      ),
  };
}

/** A target that fits one description of a source's table. */
interface Target {
  readonly name: string;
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
  readonly #targets = new Map<string, Target>();
  /** The fields that a function has added to the rows of each table. */
  readonly #added = new Map<string, readonly SourceColumn[]>();
  /** Shrinks while rows are so large that a read has too many bytes. */
  #keysInRead = mirrorReadKeysMax;

  constructor(mirror: StoreMirror) {
    this.#mirror = mirror;
    this.#store = mirror.store;
  }

  async write(batch: BatchView): Promise<void> {
    const records = new ChangeReader(batch);
    const writeAll = async (): Promise<void> => {
      for (let i = 0; i < batch.count;) {
        i = await this.#writeOrigin(batch, records, i);
      }
    };
    await (this.#store.atomically?.(writeAll) ?? writeAll());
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
    const tables = new Map<string, Pending>();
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
      if (notice) {
        await this.#follow(table, notice, position);
        hasDeleted ||= notice.kind === "copied";
        continue;
      }
      pending ??= await this.#pendingFor(batch, table);
      let op = operationAt(batch, i, pending);
      for (let field; (field = pending.reader.unknownField) !== undefined;) {
        await this.#flush(batch, pending);
        this.#added.set(id, [...this.#added.get(id) ?? [], [field, "text"]]);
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

  async #follow(
    source: SourceTable,
    notice: Notice,
    position: string,
  ): Promise<void> {
    if (notice.kind === "copied") {
      return await this.#removeBelow(
        await this.#targetOf(source),
        notice.since,
      );
    }
    await this.#fit(
      source,
      notice.kind === "table"
        ? await claimAtNotice(this.#mirror, source, notice, position)
        : { ...await requireClaim(this.#mirror, source), hasCopy: true },
    );
  }

  async #targetOf(source: SourceTable): Promise<Target> {
    const known = this.#targets.get(this.#store.targetOf(source));
    const isCurrent = known && tableText(known.source) === tableText(source) &&
      systemClock.monotonicMs() - known.fittedMs < mirrorTargetAgeMs;
    if (isCurrent) return known;
    return await this.#fit(source, await requireClaim(this.#mirror, source));
  }

  async #fit(source: SourceTable, claim: Claim): Promise<Target> {
    const name = this.#store.targetOf(source);
    const others = await this.#store.fit(name, source, claim);
    const columns = [...source.columns.map(([name]) => name), ...others];
    const fittedMs = systemClock.monotonicMs();
    const target = { name, source, claim, columns, fittedMs };
    this.#targets.set(name, target);
    return target;
  }

  async #removeBelow(
    { name, source, claim }: Target,
    position: string,
  ): Promise<void> {
    this.longStep = `removing old rows of table ${tableLabel(source)}`;
    await this.#store.removeBelow(name, source, versionAt(claim, position));
    this.longStep = undefined;
  }

  async #pendingFor(batch: BatchView, table: SourceTable): Promise<Pending> {
    const added = this.#added.get(idOf(table))?.filter(([name]) =>
      !table.columns.some((column) => column[0] === name)
    );
    const columns = [...table.columns, ...added ?? []];
    const target = await this.#targetOf({ ...table, columns });
    const reader = new RowReader(batch, columns, table.key);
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
        const refusal = await this.#store.write(name, source, columns, rows);
        if (!refusal) continue;
        throw refusedChange(
          batch,
          (refusal.row as NewRow).record,
          source,
          `${refusal.reason}. Mend the ${this.#store.noun} ${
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
