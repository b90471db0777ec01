/** A database in memory, with what the loop of a copy needs of it. Each wait of the loop lets an application write. */
import type { Random } from "../../../../../../lib/base/random.ts";
import type {
  ReadEvent,
  SourceEvent,
} from "../../../../../../lib/connectors/shared/contract/contract.ts";
import { BatchBuilder } from "../../../../../../lib/core/records/batch_builder.ts";
import { positionText } from "../../../../../../lib/core/records/table_change.ts";
import {
  Copier,
  type Range,
  type Read,
} from "../../../../../../lib/connectors/shared/mirror/backfill/copier.ts";
import {
  MirrorRead,
  type ReadParts,
} from "../../../../../../lib/connectors/shared/mirror/backfill/mirror_read.ts";
import {
  copyAgain,
  copyEach,
  type CopyProgress,
  firstState,
  progressOf,
  readAgain,
  type RowKey,
  streamCursorOf,
} from "../../../../../../lib/connectors/shared/mirror/backfill/progress.ts";
import type {
  CopiedRows,
  CopiedTable,
  StreamPosition,
} from "../../../../../../lib/connectors/shared/mirror/backfill/records.ts";

/** An entry of the log. A change without a value is a delete. */
type Entry =
  | { kind: "change"; table: number; id: number; value: number | undefined }
  | { kind: "recopy"; table: number; id?: number }
  | { kind: "barrier" };

interface ModelForms {
  readonly state: CopyProgress;
  readonly known: { id: number; schema: string; name: string; rows: number };
  readonly table: CopiedTable;
  readonly rows: CopiedRows & { readonly dropped: Set<number> };
}

export const chunkRows = 4;
const lock = new Error("the table is locked");

export class ModelDatabase {
  readonly log: Entry[] = [];
  /** What queries see: the first `visible` entries of the log. */
  readonly tables: Map<number, number>[];
  visible = 0;
  requests = 0;
  readonly locked = new Set<number>();
  /** Runs at each wait of the loop. */
  meanwhile = (): void => {};

  constructor(sizes: readonly number[], readonly random: Random = () => 0) {
    this.tables = sizes.map((length) =>
      new Map(Array.from({ length }, (_, id) => [id, 0]))
    );
  }

  showAll(): void {
    for (const entry of this.log.slice(this.visible)) {
      if (entry.kind !== "change") continue;
      if (entry.value === undefined) this.tables[entry.table]!.delete(entry.id);
      else this.tables[entry.table]!.set(entry.id, entry.value);
    }
    this.visible = this.log.length;
  }
}

class ModelCopier extends Copier<ModelForms> {
  /** The entries that have passed, and those up to the barrier. */
  passed: number;
  #barrier = 0;
  protected isOutdated = true;

  constructor(readonly db: ModelDatabase, parts: ReadParts, cursor?: string) {
    super(progressOf(cursor) ?? firstState("origin"), parts.stage.log);
    this.passed = cursor ? Number(streamCursorOf(cursor)) : db.log.length;
  }

  get hasArrived(): boolean {
    return this.step !== undefined && this.passed === this.#barrier;
  }

  describe({ id }: { id: number }): CopiedTable {
    return { id, name: `${id}`, text: `${id}` };
  }

  take(): Entry {
    const entry = this.db.log[this.passed++]!, { state } = this;
    if (entry.kind === "change") {
      this.step?.reads.get(entry.table)?.rows.dropped.add(entry.id);
    } else if (entry.kind === "recopy") {
      this.state = entry.id === undefined
        ? copyAgain(state, entry.table)
        : readAgain(state, entry.table, [[`${entry.id}`]]);
    }
    return entry;
  }

  protected look = () => Promise.resolve(void this.db.meanwhile());
  protected rest = () => Promise.resolve();
  protected refused = (error: unknown) => error === lock ? "lock" : undefined;
  protected readable = (id: number) =>
    this.isOutdated ? undefined : this.#known(id);

  protected override unseen() {
    const sees = this.db.visible >= this.passed;
    return Promise.resolve(sees ? undefined : { ms: 0, holds: true });
  }

  protected readRanges(ranges: Range<ModelForms>[]) {
    const { db } = this, reads: Read<ModelForms>[] = [];
    db.requests++;
    for (const { known, of } of ranges) {
      if (db.locked.has(known.id) || reads[0] && db.random() > 0.9) break;
      const ids = [...db.tables[known.id]!.keys()].sort((a, b) => a - b)
        .filter((id) => id > Number(of.after ?? -1)).slice(0, chunkRows);
      const last = [`${ids.at(-1)}`], isLast = ids.length < chunkRows;
      reads.push({ ...this.#readOf(known.id, ids), of, last, isLast });
    }
    return reads[0] ? Promise.resolve(reads) : Promise.reject(lock);
  }

  protected readKeys({ id }: { id: number }, asked: RowKey[]) {
    const ids = asked.map(({ key }) => Number(key));
    return Promise.resolve({ ...this.#readOf(id, ids), asked });
  }

  protected setBarrier(): Promise<void> {
    this.db.meanwhile();
    this.#barrier = this.db.log.push({ kind: "barrier" });
    return Promise.resolve();
  }

  protected follow() {
    const ids = [...this.db.tables.keys()], hasNewCatalog = this.isOutdated;
    if (!(0 in this.state.tables)) {
      this.state = copyEach({ ...this.state, tables: { ...ids } }, ids);
    }
    this.isOutdated = false;
    const settled = new Map(ids.map((id) => [id, this.#known(id)]));
    return Promise.resolve({ settled, hasNewCatalog });
  }

  #known(id: number): ModelForms["known"] {
    return { id, schema: "s", name: `${id}`, rows: 0 };
  }

  #readOf(table: number, ids: readonly number[]) {
    const values = ids.map((id) => this.db.tables[table]!.get(id));
    const dropped = new Set<number>(), known = this.#known(table);
    let at = 0;
    const rows: ModelForms["rows"] = {
      dropped,
      count: ids.length,
      moveTo: (i) =>
        dropped.has(ids[at = i]!)
          ? "dropped"
          : values[i] === undefined
          ? "absent"
          : "present",
      writeKey: (out) => out.decimal(ids[at]!),
      writeAfter: (out) => out.text(`${values[at]}}`),
    };
    return { known, table: this.describe(known), rows, bytes: 0 };
  }
}

export class ModelRead extends MirrorRead<ModelForms> {
  readonly copier: ModelCopier;

  constructor(readonly db: ModelDatabase, parts: ReadParts, cursor?: string) {
    super(parts);
    this.copier = new ModelCopier(db, parts, cursor);
  }

  events(): AsyncGenerator<SourceEvent> {
    return this.run(this.streamCursor());
  }

  protected async *pass(): AsyncGenerator<ReadEvent> {
    await Promise.resolve();
    if (this.copier.passed === this.db.log.length) {
      return yield { kind: "idle" };
    }
    const entry = this.copier.take(), cursor = this.streamCursor();
    if (entry.kind !== "change") return;
    const batch = new BatchBuilder(), { copier } = this;
    batch.key.decimal(entry.id);
    batch.payload.text(JSON.stringify({ after: entry.value ?? null }));
    const table = copier.describe({ id: entry.table });
    this.marks.mark(batch, table, copier.state, copier.passed, 0);
    batch.end();
    yield { kind: "records", batch, cursorAfter: () => cursor };
  }

  protected placeAt(position: string): StreamPosition {
    return { position, metadata: {}, eventTime: { seconds: 1n, nanos: 0 } };
  }

  protected enter() {
    let later = 0;
    return Promise.resolve(() => this.#place(++later));
  }

  protected streamCursor = () => `${this.copier.passed}`;
  protected reached = () => ({ place: this.#place(), isInTransaction: false });
  protected announce = () => Promise.resolve();
  protected forget = () => {};

  #place(nth = 0): StreamPosition {
    return this.placeAt(positionText(BigInt(this.copier.passed), nth));
  }
}
