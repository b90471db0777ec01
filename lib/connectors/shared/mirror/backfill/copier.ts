/**
 * Copies tables in steps while their changes flow. A step waits until queries see what the stream has passed, reads
 * chunks, and sets a barrier in the server's log. The changes before the barrier correct the chunks, so each row is
 * exact when the stream arrives there. What the stream does not show takes effect there too, such as a new table.
 *
 * The abstract members are what a database supplies.
 */
import { systemClock } from "../../../../base/clock.ts";
import { usualWaits } from "../../../../core/records/table_waits.ts";
import type { Log } from "../../../../base/log.ts";
import type { TableName } from "../../contract/contract.ts";
import { chunkRetryMs, copyLateMs } from "../limits.ts";
import {
  type ChunkRead,
  copiesOf,
  type CopyProgress,
  isWanted,
  type RowKey,
  type Running,
} from "./progress.ts";
import type { CopiedRows, CopiedTable } from "./records.ts";
import type { Wait } from "./reporter.ts";

/** The types of a database. */
export interface Forms {
  readonly state: CopyProgress;
  /** A table as the catalog has it. `rows` is the server's estimate. */
  readonly known: TableName & { readonly id: number; readonly rows: number };
  /** A table as its records have it. */
  readonly table: CopiedTable;
  readonly rows: CopiedRows;
}

export type Read<F extends Forms> = ChunkRead & {
  readonly known: F["known"];
  readonly table: F["table"];
  readonly rows: F["rows"];
  /** Of the largest answer. */
  readonly bytes: number;
  /** Is called when the rows are records. */
  readonly release?: () => void;
};

export interface Range<F extends Forms> {
  readonly known: F["known"];
  readonly of: Running;
}

export interface Followed<F extends Forms> {
  /** The tables that were not altered since the step read the catalog. The others wait for the next step. */
  readonly settled: ReadonlyMap<number, F["known"]>;
  readonly hasNewCatalog: boolean;
}

export interface Arrival<F extends Forms> extends Followed<F> {
  /** The state before it followed that catalog. */
  readonly before: F["state"];
  readonly reads: readonly Read<F>[];
}

/** Says when `advance` must be called again. With `holds`, no change may pass until then. */
export interface Pause {
  readonly ms: number;
  readonly holds?: boolean;
  /** For the status. */
  readonly waitsFor?: string;
}

interface Step<F extends Forms> {
  readonly beganMs: number;
  /** By the ids of their tables. */
  readonly reads: Map<number, Read<F>>;
}

export abstract class Copier<F extends Forms> {
  /** The tables whose notice is due, although the catalog has not changed. */
  readonly toAnnounce = new Set<number>();
  /** True if the last `advance` has found no step on its way, and nothing to do. */
  isDone = false;
  /** The step whose barrier has not arrived. */
  protected step: Step<F> | undefined;
  readonly #log: Log;
  #waitsFor: string | undefined;
  /** What the last read has failed at, and when the next may begin. */
  #failure: string | undefined;
  #retryMs = 0;
  #wasRange = false;
  #isClosed = false;

  constructor(public state: F["state"], log: Log) {
    this.#log = log;
  }

  /** True if the stream stands at the barrier of the step. */
  abstract get hasArrived(): boolean;
  abstract describe(known: F["known"]): F["table"];
  /** Reads the catalog if that is due. Returns a pause if no step can begin. `hasWork` says that one would. */
  protected abstract look(hasWork: boolean): Promise<Pause | undefined>;
  /** True if `follow` has work. */
  protected abstract get isOutdated(): boolean;
  /** Undefined until the state has followed the table's present form. */
  protected abstract readable(table: number): F["known"] | undefined;
  /** Returns a pause if a query could miss a change that has passed, unless `look` does that. */
  protected unseen?(): Promise<Pause | undefined>;
  /** Reads the next rows of the first tables, in one request. It throws only if the first one fails. */
  protected abstract readRanges(ranges: Range<F>[]): Promise<Read<F>[]>;
  /** Reads the first of these keys. */
  protected abstract readKeys(
    known: F["known"],
    keys: RowKey[],
  ): Promise<Read<F>>;
  /** The server's words if it has refused a read, or "lock". Any other error ends the source. */
  protected abstract refused(error: unknown): string | undefined;
  /** Sets a barrier behind all that queries have seen. It may remove reads that have become useless. */
  protected abstract setBarrier(reads: Step<F>["reads"]): Promise<void>;
  /** Lets the state follow the catalog, as it was before the barrier. It may remove reads too. */
  protected abstract follow(reads: Step<F>["reads"]): Promise<Followed<F>>;
  /** Closes the connection for rows. The next read opens one. */
  protected abstract rest(): Promise<void>;

  get waitsFor(): Wait | undefined {
    const step = this.step, waitsFor = this.#waitsFor;
    if (step && systemClock.monotonicMs() - step.beganMs > copyLateMs) {
      return { waitsFor: usualWaits.changes };
    }
    return waitsFor ? { waitsFor, isBlocked: true } : undefined;
  }

  /** Begins a step, if one is needed and none is on its way. No change may pass meanwhile. */
  async advance(): Promise<Pause | undefined> {
    this.isDone = false;
    const hasRows = Boolean(this.state.running ?? this.state.again[0]);
    if (!hasRows) this.#failure = undefined;
    const leftMs = this.#retryMs - systemClock.monotonicMs();
    const isDue = hasRows && leftMs <= 0;
    const pause = await this.look(isDue || this.#needsStep);
    if (this.step) return undefined;
    if (pause) return this.#noted(pause);
    const found = isDue ? await this.#read() : hasRows ? { ms: leftMs } : [];
    if ("ms" in found && !this.#needsStep) return this.#noted(found);
    const reads = "ms" in found ? [] : found;
    if (!("ms" in found)) this.#waitsFor = undefined;
    if (reads.length === 0 && !this.#needsStep) {
      this.isDone = !hasRows;
      return hasRows ? { ms: 1 } : void await this.rest();
    }
    const byTable = new Map(reads.map((it) => [it.known.id, it]));
    await this.setBarrier(byTable);
    this.step = { reads: byTable, beganMs: systemClock.monotonicMs() };
    return undefined;
  }

  /** Ends the step that `hasArrived`. */
  async arrive(): Promise<Arrival<F>> {
    const all = this.step!.reads, before = this.state;
    this.step = undefined;
    const followed = await this.follow(all);
    const reads = [...all.values()].filter((it) => isWanted(this.state, it));
    return { ...followed, before, reads };
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.rest();
  }

  get #needsStep(): boolean {
    const { running, queue } = this.state;
    return this.isOutdated || this.toAnnounce.size > 0 ||
      !running && queue.length > 0;
  }

  #noted(pause: Pause): Pause {
    this.#waitsFor = pause.waitsFor ?? this.#failure;
    return pause;
  }

  async #read(): Promise<Read<F>[] | Pause> {
    const { running, again } = this.state;
    // Both kinds take turns.
    const isRange = running && (again.length === 0 || !this.#wasRange);
    const known = this.readable((isRange ? running : again[0]!).table);
    if (!known) return [];
    const pause = await this.unseen?.(), startMs = systemClock.monotonicMs();
    if (pause || this.#isClosed) return pause ?? [];
    this.#wasRange = Boolean(isRange);
    try {
      const reads = isRange ? await this.readRanges(this.#ranges()) : [
        await this.readKeys(known, again.filter((it) => it.table === known.id)),
      ];
      this.#failure = undefined;
      return reads;
    } catch (error) {
      const words = this.refused(error);
      if (words === undefined) throw error;
      return this.#failed(known, words, systemClock.monotonicMs() - startMs);
    }
  }

  /** After a failure only one table is tried, because each may wait for a lock. */
  #ranges(): Range<F>[] {
    return copiesOf(this.state).slice(0, this.#failure ? 1 : undefined)
      .flatMap((of) => {
        const known = this.readable(of.table);
        return known ? { known, of } : [];
      });
  }

  /** Changes have waited for `tookMs`, so they now get more time than that. */
  #failed({ schema, name }: TableName, words: string, tookMs: number): Pause {
    const failure = words === "lock"
      ? `a lock on ${schema}.${name}`
      : `the server to let it read ${schema}.${name}: ${words}`;
    // The first failure may come from a migration that the catalog does not show yet.
    const lasts = words !== "lock" && failure === this.#failure;
    if (lasts) this.#log.error(`The copy waits for ${failure}`);
    const ms = Math.max((lasts ? 10 : 1) * chunkRetryMs, 2 * tookMs);
    this.#failure = failure;
    this.#retryMs = systemClock.monotonicMs() + ms;
    return { ms: 1 };
  }
}
