/**
 * Copies tables in chunks while their changes flow. A step waits until queries see what the stream has passed, and
 * reads the catalog, a chunk and the end of the binlog. It arrives when the stream has reached that end.
 */
import { systemClock } from "../../../../base/clock.ts";
import { pollMs } from "../../../../base/poll.ts";
import { exclusionsName } from "../../../../mirror/copy/exclusions.ts";
import { type ChunkRead, isWanted } from "../../../../mirror/copy/progress.ts";
import type { Wait } from "../../../../mirror/copy/reporter.ts";
import type { ArrivedStep } from "../../../../mirror/copy/steps.ts";
import {
  chunkRetryMs,
  chunkRowsMax,
  copyLateMs,
} from "../../../../mirror/limits.ts";
import type { StageContext, TableName } from "../../../contract.ts";
import { nameKey } from "../../../names/table_patterns.ts";
import { alterationOf } from "../binlog/alteration.ts";
import type { GtidSet } from "../binlog/gtid_set.ts";
import { changeOf } from "../binlog/statement.ts";
import type { Words } from "../binlog/words.ts";
import { isDate } from "../changed_values.ts";
import type { Connection } from "../connection.ts";
import { isServerError, wordsOf } from "../faults.ts";
import {
  mysqlCascadePauseMs,
  mysqlCatalogCheckMs,
  mysqlCatalogCheckShare,
  mysqlRequestPollMs,
} from "../limits.ts";
import type { ServerOptions } from "../server_options.ts";
import { type Admitted, follow, isFollowed } from "./admission.ts";
import { CascadeGraph } from "./cascade_graph.ts";
import { type CatalogTable, readCatalog } from "./catalog.ts";
import type { Chunk } from "./chunk.ts";
import { ChunkReader, keyTexts } from "./chunk_reader.ts";
import {
  afterStatement,
  type CopyState,
  queueStale,
  type Rules,
  withoutLeftOut,
  withSeen,
  withStale,
} from "./copy_state.ts";
import { type DescribedTable, describeTable } from "./described_table.ts";
import { logEnd, Visibility } from "./log_marks.ts";
import { hasRequests, takeRequests } from "./requests.ts";

export type KnownTable = Admitted<CatalogTable>;
type Read = ChunkRead & { readonly known: KnownTable; readonly rows: Chunk };
export type Arrival =
  & Pick<
    ArrivedStep<KnownTable, DescribedTable>,
    "settled" | "before" | "hasNewCatalog"
  >
  & {
    readonly read: Read | undefined;
  };

interface Step {
  readonly end: GtidSet;
  readonly beganMs: number;
  /** The tables and databases that statements have named since the step began. */
  readonly altered: Set<string>;
  read: Read | undefined;
}

const lockTimeout = 1205;

export class Copier {
  readonly toAnnounce = new Set<number>();
  /** The tables of the last step, and why others are not sent. */
  known: ReadonlyMap<number, KnownTable> = new Map();
  leftOut: ReadonlyMap<string, string> = new Map();
  /** True if the last `advance` has found nothing to do. */
  isDone = false;
  graph: CascadeGraph = new CascadeGraph();
  readonly #db: Connection;
  readonly #rules: Rules;
  readonly #stage: StageContext;
  readonly #reader: ChunkReader;
  readonly #visibility: Visibility;
  #catalog: ReadonlyMap<string, CatalogTable> = new Map();
  #catalogText = "";
  #savedExclusions = "";
  /** The tables of the state when it had followed that catalog. */
  #followed: CopyState["tables"] | undefined;
  #step: Step | undefined;
  #hasRequests = false;
  #waitsFor: string | undefined;
  #wasRange = false;
  readonly #dueMs = { catalog: 0, requests: 0, chunk: 0, stale: 0 };

  constructor(
    public state: CopyState,
    db: Connection,
    options: ServerOptions,
    rules: Rules,
    stage: StageContext,
  ) {
    this.#db = db;
    this.#rules = rules;
    this.#stage = stage;
    this.#reader = new ChunkReader(db, options, chunkRowsMax);
    this.#visibility = new Visibility(db);
  }

  get waitsFor(): Wait | undefined {
    const step = this.#step, waitsFor = this.#waitsFor;
    if (step && systemClock.monotonicMs() - step.beganMs > copyLateMs) {
      return { waitsFor: "earlier changes to be read" };
    }
    return waitsFor ? { waitsFor, isBlocked: true } : undefined;
  }

  /** True if `advance` has work. */
  get isDue(): boolean {
    if (this.#step) return false;
    const { catalog, requests, chunk } = this.#dueMs,
      { running, again } = this.state;
    const dueMs = this.#needsStep
      ? 0
      : Math.min(catalog, requests, running || again[0] ? chunk : Infinity);
    return systemClock.monotonicMs() >= dueMs;
  }

  /** Begins a step behind these transactions, if one is needed. Returns false if no change may pass until a further call. */
  async advance(passed: GtidSet): Promise<boolean> {
    const due = this.#dueMs, nowMs = systemClock.monotonicMs();
    this.isDone = false;
    if (this.#step) return true;
    if (nowMs >= due.requests) {
      this.#hasRequests = await hasRequests(this.#stage.memory, this.state);
      due.requests = nowMs + mysqlRequestPollMs;
    }
    const hasRows = Boolean(this.state.running ?? this.state.again[0]);
    if (hasRows && due.stale > 0) due.stale = nowMs + mysqlCascadePauseMs;
    const reads = hasRows && nowMs >= due.chunk;
    if (reads || this.#needsStep || nowMs >= due.catalog) {
      this.#waitsFor = await this.#visibility.sees(passed)
        ? undefined
        : "a replica to confirm a transaction";
      if (this.#waitsFor) return false;
    }
    if (nowMs >= due.catalog) await this.#refresh();
    const read = reads ? await this.#read() : undefined;
    if (read || this.#needsStep) {
      this.#step = {
        end: await logEnd(this.#db),
        beganMs: nowMs,
        altered: new Set(),
        read,
      };
    } else if (!hasRows) {
      this.isDone = true;
      this.#reader.close();
    }
    return true;
  }

  hasArrived(passed: GtidSet): boolean {
    return this.#step !== undefined && passed.covers(this.#step.end);
  }

  /** Lets the state follow the catalog and the requests. A table that was altered meanwhile waits for the next step. */
  async arrive(): Promise<Arrival> {
    const { altered, read } = this.#step!,
      before = this.state,
      { memory } = this.#stage;
    const hasNewCatalog = this.#isOutdated;
    this.#step = undefined;
    if (hasNewCatalog) {
      this.#follow((it) => altered.has(nameKey(it)) || altered.has(it.schema));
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
      this.#dueMs.stale = systemClock.monotonicMs() + mysqlCascadePauseMs;
    }
    this.state = withoutLeftOut(this.state);
    const isCurrent = read && isWanted(this.state, read) &&
      this.known.has(read.known.id);
    return {
      settled: [...this.known.values()],
      before,
      hasNewCatalog,
      read: isCurrent ? read : undefined,
    };
  }

  /** `tag` names the statement's transaction. */
  statement(words: Words, tag: string): void {
    const stale = this.#rules.cascades === "ignore"
      ? []
      : this.graph.staleAfter(words, this.#rules.cascades === "copy");
    this.state = withStale(this.state, stale);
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
    for (
      const name of [
        ...names.map(nameKey),
        ...droppedSchema ? [droppedSchema] : [],
      ]
    ) {
      this.#step?.altered.add(name);
    }
    if (this.#step?.altered.size) this.#followed = undefined;
  }

  noteZeroKey(table: number): void {
    this.state = withSeen(this.state, table, {
      hasZeroKey: true,
      isLeftOut: true,
    });
  }

  async loadGraph(): Promise<void> {
    this.graph = (await readCatalog(this.#db, this.#rules)).graph;
  }

  /** The waiting chunk, if it is one of this table. */
  chunkOf(table: number): Chunk | undefined {
    const read = this.#step?.read;
    return read?.known.id === table ? read.rows : undefined;
  }

  describe(table: KnownTable): DescribedTable {
    return describeTable(this.state, table);
  }

  /** Goes on from this state after a gap. */
  restart(state: CopyState): void {
    this.state = state;
    this.#step = undefined;
    this.#dueMs.catalog = 0;
  }

  close(): void {
    this.#reader.close();
  }

  get #isOutdated(): boolean {
    return this.#followed !== this.state.tables;
  }

  get #isStaleDue(): boolean {
    const { stale, running, queue } = this.state;
    return stale !== undefined && !running && queue.length === 0 &&
      systemClock.monotonicMs() >= this.#dueMs.stale;
  }

  get #needsStep(): boolean {
    const { running, queue } = this.state;
    return this.#isOutdated || this.#hasRequests || this.toAnnounce.size > 0 ||
      this.#isStaleDue || !running && queue.length > 0;
  }

  #follow(wasAltered: (table: TableName) => boolean): void {
    // A router that dies before it stores its cursor must not give these ids to other tables.
    const firstId = 10 * Math.floor(systemClock.nowMs());
    const { state, settled, leftOut } = follow(
      this.state,
      [...this.#catalog.values()],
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
    const { tables, graph } = await readCatalog(this.#db, this.#rules);
    this.graph = graph;
    const text = JSON.stringify(
      tables.map((it) => ({ ...it, rows: 0, bytes: 0 })),
    );
    if (text !== this.#catalogText) this.#followed = undefined;
    this.#catalogText = text;
    this.#catalog = new Map(tables.map((it) => [nameKey(it), it]));
    const nowMs = systemClock.monotonicMs();
    this.#dueMs.catalog = nowMs +
      Math.max(
        pollMs(mysqlCatalogCheckMs),
        (nowMs - startMs) / mysqlCatalogCheckShare,
      );
  }

  async #read(): Promise<Read | undefined> {
    const { running, again } = this.state;
    // Both kinds take turns.
    const of = again.length === 0 || !this.#wasRange ? running : undefined;
    const known = this.known.get((of ?? again[0]!).table);
    this.#wasRange = of !== undefined;
    if (
      !known ||
      !isFollowed(this.state, known, this.#catalog.get(nameKey(known)))
    ) {
      return void (this.#followed = undefined);
    }
    try {
      if (!of) return await this.#readAgain(known);
      const { chunk: rows, ...end } = await this.#reader.range(known, of.after);
      const hasZeroKey = known.columns.some((it, n) =>
        rows.changed[n]! > 0 && isDate(it) && known.key.includes(it.name)
      );
      if (!hasZeroKey) return { known, rows, of, ...end };
      this.noteZeroKey(known.id);
    } catch (error) {
      if (!isServerError(error)) throw error;
      const name = `${known.schema}.${known.name}`;
      this.#waitsFor = error.errno === lockTimeout
        ? `a lock on ${name}`
        : `the server to let it read ${name}: ${wordsOf(error)}`;
      this.#dueMs.chunk = systemClock.monotonicMs() + 4 * chunkRetryMs;
    }
  }

  async #readAgain(known: KnownTable): Promise<Read> {
    const all = this.state.again.filter(({ table }) => table === known.id);
    const possible = all.filter(({ key }) => keyTexts(known, key));
    const rows = await this.#reader.keys(
      known,
      possible.map(({ key }) => keyTexts(known, key)!),
    );
    const later = new Set(possible.slice(rows.count));
    return { known, rows, asked: all.filter((it) => !later.has(it)) };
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
