/** What the loop of a copy needs of MySQL. The source never writes, so its barrier is the end of the binlog. */
import { systemClock } from "../../../base/clock.ts";
import { pollMs } from "../../../base/poll.ts";
import {
  Copier,
  type Followed,
  type Pause,
  type Range,
  type Read,
} from "../../shared/mirror/backfill/copier.ts";
import { exclusionsName } from "../../shared/mirror/backfill/exclusions.ts";
import type { RowKey } from "../../shared/mirror/backfill/progress.ts";
import type {
  StageContext,
  TableName,
} from "../../shared/contract/contract.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import { alterationOf } from "../binlog/alteration.ts";
import type { GtidSet } from "../binlog/gtid_set.ts";
import { changeOf } from "../binlog/statement.ts";
import type { Words } from "../binlog/words.ts";
import { isDate } from "../changed_values.ts";
import type { ChangeStream } from "../changes/change_stream.ts";
import type { Connection } from "../connection.ts";
import { isServerError, wordsOf } from "../faults.ts";
import { mysqlCascadePauseMs, mysqlKeylessRowsPerSecond } from "../limits.ts";
import type { ServerOptions } from "../server_options.ts";
import { type Admitted, follow, isFollowed } from "./admission.ts";
import { CascadeGraph } from "./cascade_graph.ts";
import { type Catalog, type CatalogTable, readCatalog } from "./catalog.ts";
import type { Chunk } from "./chunk.ts";
import { ChunkReader, keyTexts } from "./chunk_reader.ts";
import {
  afterStatement,
  type CopyState,
  idOf,
  withoutLeftOut,
  withSeen,
} from "./copy_state.ts";
import { type DescribedTable, describeTable } from "./described_table.ts";
import { logEnd, Visibility } from "./log_marks.ts";
import { hasRequests, takeRequests } from "./requests.ts";
import type { ServerRules } from "./rules.ts";
import { SecondReads } from "./second_reads.ts";
import { queueStale, withStale } from "./stale_tables.ts";

/** Pause between two looks of a mirror's source at the catalog. A statement in the binlog causes a look at once. */
const mysqlCatalogCheckMs = 5_000;
/** The share of time that these looks may take. With slower ones, the pause is longer. */
const mysqlCatalogCheckShare = 0.1;
/** Pause between two looks for requests of `recopy`. */
const mysqlRequestPollMs = 500;

export type KnownTable = Admitted<CatalogTable>;

export interface MySqlForms {
  readonly state: CopyState;
  readonly known: KnownTable;
  readonly table: DescribedTable;
  readonly rows: Chunk;
}

const lockTimeout = 1205;

export class MySqlCopier extends Copier<MySqlForms> {
  /** The tables of the last step, and why others are not sent. */
  known: ReadonlyMap<number, KnownTable> = new Map();
  leftOut: ReadonlyMap<string, string> = new Map();
  catalog: Catalog = {
    tables: new Map(),
    graph: new CascadeGraph(),
    rule: undefined,
  };
  stream!: Pick<ChangeStream, "cursor" | "isInTransaction">;
  readonly #db: Connection;
  readonly #rules: ServerRules;
  readonly #stage: StageContext;
  readonly #reader: ChunkReader;
  readonly #secondReads: SecondReads;
  readonly #visibility: Visibility;
  #catalogText = "";
  #savedExclusions = "";
  /** The tables of the state when it had followed that catalog. */
  #followed: CopyState["tables"] | undefined;
  /** The barrier of the last step. */
  #end!: GtidSet;
  /** The tables and databases that statements have named since the step began. */
  readonly #altered = new Set<string>();
  /** The rows without a key that were read since stale tables were queued. */
  #keylessRows = 0;
  /** True while work waits for the end of a transaction. */
  #isAwaiting = false;
  #hasRequests = false;
  readonly #dueMs = { catalog: 0, requests: 0, stale: 0 };

  constructor(
    state: CopyState,
    db: Connection,
    options: ServerOptions,
    rules: ServerRules,
    stage: StageContext,
  ) {
    super(state, stage.log);
    this.#db = db;
    this.#rules = rules;
    this.#stage = stage;
    this.#reader = new ChunkReader(db, options);
    this.#secondReads = new SecondReads(new ChunkReader(db, options));
    this.#visibility = new Visibility(db);
  }

  get hasArrived(): boolean {
    return !this.stream.isInTransaction && this.#isAt(this.stream.cursor.done);
  }

  /** True if no change may pass after these transactions. */
  pausesAt(done: GtidSet): boolean {
    return this.#isAwaiting || this.#isAt(done);
  }

  /** `tag` names the statement's transaction. */
  statement(words: Words, tag: string): void {
    const { state, catalog: { graph, rule } } = this;
    const stale = rule === "ignore" ? [] : graph.staleAfter(
      words,
      (it) =>
        rule === "copy" || !!state.tables[idOf(state, it) ?? 0]?.hasCascade,
    );
    this.state = withStale(state, stale);
    if (changeOf(words)) return;
    if (stale.length > 0) this.#dueMs.catalog = 0;
    const alteration = alterationOf(words), { droppedSchema } = alteration;
    const names = words.tables.filter(this.#rules.isSelected);
    const respelled = this.#rules.foldsCase
      ? respelledIn(this.state, names)
      : [];
    names.push(...respelled);
    this.state = afterStatement(
      this.state,
      { ...alteration, rewritten: [...alteration.rewritten, ...respelled] },
      tag,
      this.#rules,
    );
    if (names.length === 0 && droppedSchema === undefined) return;
    this.#dueMs.catalog = 0;
    if (!this.step) return;
    for (const name of names) this.#altered.add(nameKey(name));
    if (droppedSchema) this.#altered.add(droppedSchema);
    this.#followed = undefined;
  }

  noteZeroKey(table: number): void {
    this.state = withSeen(this.state, table, {
      hasZeroKey: true,
      isLeftOut: true,
    });
  }

  noteOddText(table: number | undefined): void {
    if (!table || this.state.tables[table]!.hasOddText) return;
    this.state = withSeen(this.state, table, { hasOddText: true });
  }

  noteCascade(table: number): void {
    if (this.chunkOf(table)) this.#secondReads.due.add(table);
  }

  async loadCatalog(): Promise<void> {
    this.catalog = await readCatalog(this.#db, this.#rules);
  }

  /** The waiting chunk of this table. */
  chunkOf(table: number): Chunk | undefined {
    return this.step?.reads.get(table)?.rows;
  }

  describe(table: KnownTable): DescribedTable {
    return describeTable(this.state, table);
  }

  /** Goes on from this state after a gap. */
  restart(state: CopyState): void {
    this.state = state;
    this.step = undefined;
    this.#altered.clear();
    this.#dueMs.catalog = 0;
  }

  /** Also the catalog must show all that has passed. */
  protected async look(hasWork: boolean): Promise<Pause | undefined> {
    const due = this.#dueMs, nowMs = systemClock.monotonicMs();
    const { isInTransaction, cursor } = this.stream;
    this.#isAwaiting = !this.step && isInTransaction &&
      (hasWork || nowMs >= Math.min(due.catalog, due.requests));
    if (this.step || isInTransaction) return { ms: 0 };
    if (nowMs >= due.requests) {
      this.#hasRequests = await hasRequests(this.#stage.memory, this.state);
      due.requests = nowMs + mysqlRequestPollMs;
      // A copy can be meant for a new function, which changes the rule for cascades.
      if (this.#hasRequests && this.catalog.rule === "run") due.catalog = 0;
    }
    if (!hasWork && !this.#hasRequests && nowMs < due.catalog) return;
    if (!await this.#visibility.sees(cursor.done)) {
      const waitsFor = "a replica to confirm a transaction";
      return { ms: 0, holds: true, waitsFor };
    }
    if (nowMs >= due.catalog) await this.#refresh();
  }

  protected get isOutdated(): boolean {
    return this.#hasNewCatalog || this.#hasRequests || this.#isStaleDue;
  }

  protected readable(table: number): KnownTable | undefined {
    const known = this.known.get(table);
    const now = known && this.catalog.tables.get(nameKey(known));
    if (known && isFollowed(this.state, known, now)) return known;
    return this.#followed = undefined;
  }

  protected async readRanges(
    ranges: Range<MySqlForms>[],
  ): Promise<Read<MySqlForms>[]> {
    const answers = await this.#reader.ranges(ranges);
    return answers.flatMap(({ chunk, ...end }, at) => {
      const { known, of } = ranges[at]!;
      const hasZeroKey = known.columns.some((it, n) =>
        chunk.changed[n]! > 0 && isDate(it) && known.key.includes(it.name)
      );
      if (hasZeroKey) this.noteZeroKey(known.id);
      if (known.keyless) this.#keylessRows += chunk.count;
      const isCut = known.keyless && !end.isLast;
      if (isCut) {
        this.state = withSeen(this.state, known.id, {
          isTooLarge: true,
          isLeftOut: true,
        });
      }
      return hasZeroKey || isCut
        ? []
        : { ...this.#readOf(known, chunk), of, ...end };
    });
  }

  protected async readKeys(
    known: KnownTable,
    keys: RowKey[],
  ): Promise<Read<MySqlForms>> {
    const possible = keys.filter(({ key }) => keyTexts(known, key));
    const chunk = await this.#reader.keys(
      known,
      possible.map(({ key }) => keyTexts(known, key)!),
    );
    const later = new Set(possible.slice(chunk.count));
    const asked = keys.filter((it) => !later.has(it));
    return { ...this.#readOf(known, chunk), asked };
  }

  protected refused(error: unknown): string | undefined {
    if (!isServerError(error)) return undefined;
    return error.errno === lockTimeout ? "lock" : wordsOf(error);
  }

  protected async setBarrier(): Promise<void> {
    this.#end = await logEnd(this.#db);
  }

  /** The state also follows the requests. */
  protected async follow(
    reads: Map<number, Read<MySqlForms>>,
  ): Promise<Followed<MySqlForms>> {
    const altered = this.#altered, { memory } = this.#stage;
    this.state = await this.#secondReads.confirm(
      this.state,
      reads,
      () => this.#visibility.sees(this.stream.cursor.done),
    );
    const hasNewCatalog = this.#hasNewCatalog;
    if (hasNewCatalog) {
      this.#followCatalog((it) =>
        altered.has(nameKey(it)) || altered.has(it.schema)
      );
    }
    const exclusions = JSON.stringify(this.state.exclusions ?? {});
    // `apply` has no cursor, and must know a renamed column too.
    if (exclusions !== this.#savedExclusions) {
      await memory?.save(exclusionsName, exclusions);
    }
    this.#savedExclusions = exclusions;
    if (altered.size > 0) this.#followed = undefined;
    else if (this.#hasRequests) {
      this.state = await takeRequests(memory!, this.state, this.toAnnounce);
      this.#hasRequests = false;
    }
    if (this.#isStaleDue) {
      this.state = queueStale(this.state);
      this.#keylessRows = 0;
      this.#postponeStale();
    }
    this.state = withoutLeftOut(this.state);
    // The pause begins when the copies end. The first round has none.
    if (reads.size > 0 && this.#dueMs.stale > 0) this.#postponeStale();
    altered.clear();
    for (const id of reads.keys()) if (!this.known.has(id)) reads.delete(id);
    return { settled: this.known, hasNewCatalog };
  }

  protected rest(): Promise<void> {
    this.#secondReads.reader.close();
    return Promise.resolve(this.#reader.close());
  }

  get #hasNewCatalog(): boolean {
    return this.#followed !== this.state.tables;
  }

  get #isStaleDue(): boolean {
    const { stale, unswept, running, queue } = this.state;
    return (stale ?? unswept) !== undefined && !running && queue.length === 0 &&
      systemClock.monotonicMs() >= this.#dueMs.stale;
  }

  #isAt(done: GtidSet): boolean {
    return this.step !== undefined && done.covers(this.#end);
  }

  #postponeStale(): void {
    const keylessMs = 1_000 * this.#keylessRows / mysqlKeylessRowsPerSecond;
    this.#dueMs.stale = systemClock.monotonicMs() +
      Math.max(mysqlCascadePauseMs, keylessMs);
  }

  #readOf(known: KnownTable, rows: Chunk) {
    if (rows.hasOddText) this.noteOddText(known.id);
    return { known, table: this.describe(known), rows, bytes: rows.bytes };
  }

  #followCatalog(wasAltered: (table: TableName) => boolean): void {
    // A router that dies before it stores its cursor must not give these ids to other tables.
    const firstId = 10 * Math.floor(systemClock.nowMs());
    const { state, settled, leftOut } = follow(
      this.state,
      [...this.catalog.tables.values()],
      wasAltered,
      this.#rules,
      firstId,
    );
    for (const [name, reason] of leftOut) {
      if (!this.leftOut.has(name)) {
        this.#stage.log.error(`Table ${name} is left out: ${reason}`);
      }
    }
    this.state = state;
    this.#followed = state.tables;
    this.known = new Map(settled.map((it) => [it.id, it]));
    this.leftOut = leftOut;
  }

  async #refresh(): Promise<void> {
    const startMs = systemClock.monotonicMs();
    await this.loadCatalog();
    const text = JSON.stringify(
      Array.from(
        this.catalog.tables.values(),
        (it) => ({ ...it, rows: 0, bytes: 0 }),
      ),
    );
    if (text !== this.#catalogText) this.#followed = undefined;
    this.#catalogText = text;
    const nowMs = systemClock.monotonicMs();
    this.#dueMs.catalog = nowMs +
      Math.max(
        pollMs(mysqlCatalogCheckMs),
        (nowMs - startMs) / mysqlCatalogCheckShare,
      );
  }
}

/** The tables that these names stand for in another case of letters. */
function respelledIn(
  { tables }: CopyState,
  names: readonly TableName[],
): TableName[] {
  const keys = names.map(nameKey);
  return Object.values(tables).filter((table) =>
    keys.some((key) =>
      key !== nameKey(table) &&
      key.toLowerCase() === nameKey(table).toLowerCase()
    )
  );
}
