/**
 * Tracks the sources, their partitions, and the pipelines that accept their records. If there are too many
 * partitions, idle ones are removed. Their state is then read from the committed offsets.
 */
import { log } from "../../../base/log.ts";
import { SourceAccount } from "../acks/budget.ts";
import { Credits } from "./credits.ts";
import { PartitionWindow } from "../acks/partition_window.ts";
import type { PartitionPosition } from "../ports.ts";
import { RefusedRecords, type SequenceRange } from "../acks/refused_records.ts";
import { progressName } from "./progress_name.ts";
import { freshPartitionKeptMs, housekeepingMs } from "../../limits.ts";
import type { RecordIds } from "../../../../proto/record_ids.ts";
import type { FlowContext, Producer } from "../flow_context.ts";
import type {
  Pipelines,
  SourceEntry,
  TakenSource,
} from "../pipelines/pipelines.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import { partitionStarts } from "./partition_starts.ts";
import { RetryTables } from "./retries.ts";
import { changesWork, RetryScope } from "./retry_scope.ts";

/** Further partitions, as a share of `partitionsTrackedMax`, for sources that have few and that a pipeline takes. */
const partitionReserveShare = 1 / 8;

/** Partitions below this number are stored in an array. */
const densePartitions = 65_536;

const sequenceMax = 2n ** 64n - 1n;

/** A source, or the records that it pushes for one pipeline. */
export class Source implements TakenSource {
  readonly sourceId: string;
  readonly pipelineId: string;
  readonly account: SourceAccount;
  /** Credit that was granted outside of a stream. */
  readonly credits: Credits = new Credits();
  readonly retryScope: RetryScope = new RetryScope();
  entries: readonly SourceEntry[] = [];
  entriesVersion = -1;
  /** The stream that has pushed the latest batch since the last reset. */
  pusher: Producer | undefined;
  /** Number of tracked partitions. */
  partitions = 0;
  readonly dense: (PartitionWindow | undefined)[] = [];
  readonly sparse: Map<number, PartitionWindow> = new Map();

  /** `name` is the name of its progress. If `pipelineId` is empty, the source is for all pipelines. */
  constructor(sourceId: string, pipelineId: string, name: string) {
    this.sourceId = sourceId;
    this.pipelineId = pipelineId;
    this.account = new SourceAccount(name);
  }

  *windows(): Iterable<PartitionWindow> {
    for (const window of this.dense) if (window) yield window;
    yield* this.sparse.values();
  }
}

export class Sources {
  readonly retryTables: RetryTables;
  readonly #context: FlowContext;
  readonly #pipelines: Pick<Pipelines, "entriesFor">;
  readonly #byId: Map<string, Source> = new Map();
  /**
   * Windows of idle partitions with refused records. The committed position has only the range of these records, and
   * the window has their exact numbers.
   */
  readonly #parked: Map<string, PartitionWindow> = new Map();
  /** Windows of reset partitions, with the records that were in flight at the reset. */
  readonly #resets: Set<{
    readonly window: PartitionWindow;
    readonly inFlight: readonly bigint[];
  }> = new Set();
  /** The windows of fresh partitions, with the time at which each was last in use. */
  readonly #fresh: Map<PartitionWindow, number> = new Map();
  /** The latest configuration of each pipeline, also of a paused one. */
  readonly #configs: Map<string, CompiledPipeline["config"]> = new Map();
  #windows = 0;
  #lastEvictionMs = -Infinity;

  constructor(context: FlowContext, pipelines: Pick<Pipelines, "entriesFor">) {
    this.#context = context;
    this.#pipelines = pipelines;
    this.retryTables = new RetryTables(context.ports.clock);
  }

  /** Number of tracked partitions. */
  get partitions(): number {
    return this.#windows;
  }

  all(): Iterable<Source> {
    return this.#byId.values();
  }

  /** The source with this progress name, if it is tracked. */
  find(name: string): Source | undefined {
    return this.#byId.get(name);
  }

  /**
   * The source with this id, for one pipeline or, if `pipelineId` is empty, for all. Returns undefined if too many
   * sources are tracked.
   */
  get(sourceId: string, pipelineId: string): Source | undefined {
    const name = progressName(sourceId, pipelineId);
    const known = this.#byId.get(name);
    if (known !== undefined) return known;
    const { partitionsTrackedMax } = this.#context.options;
    if (this.#byId.size >= partitionsTrackedMax) this.#evict();
    const source = new Source(sourceId, pipelineId, name);
    if (!this.#hasRoom(source, this.#byId.size)) return undefined;
    this.#byId.set(name, source);
    return source;
  }

  /** The window of a partition. Returns undefined if too many partitions are tracked. */
  window(source: Source, partition: number): PartitionWindow | undefined {
    return this.known(source, partition) ?? this.#open(source, partition);
  }

  /** True if all partitions of a batch can be tracked. The records are read only if the limit is near. */
  hasRoomFor(ids: RecordIds, pipelineId: string): boolean {
    const { partitionsTrackedMax } = this.#context.options;
    const open = Math.max(this.#windows, this.#byId.size);
    return open + ids.count <= partitionsTrackedMax ||
      this.windowsFor(ids, pipelineId) !== undefined;
  }

  /**
   * The windows of the partitions in a batch, except those that `claimant` owns. Returns undefined if one cannot be
   * tracked now. The batch then waits, as the router could not hold the offset back for its refused records. A batch
   * with more partitions than the limit would wait forever. It gets the windows that there are, and its other records
   * are refused.
   */
  windowsFor(
    ids: RecordIds,
    pipelineId: string,
    claimant?: Producer,
  ): readonly PartitionWindow[] | undefined {
    const evictionMs = this.#lastEvictionMs;
    const windows = this.#openAll(ids, pipelineId, claimant);
    // Removing idle partitions may have removed one that the batch needs.
    return evictionMs === this.#lastEvictionMs
      ? windows
      : this.#openAll(ids, pipelineId, claimant);
  }

  #openAll(
    ids: RecordIds,
    pipelineId: string,
    claimant: Producer | undefined,
  ): readonly PartitionWindow[] | undefined {
    const { sourceIds, partitions } = ids;
    const windows: PartitionWindow[] = [];
    let lastId: string | undefined;
    let source: Source | undefined;
    for (const place of partitionStarts(ids)) {
      const sourceId = sourceIds[place]!;
      if (sourceId !== lastId) {
        if (sourceId === "") continue;
        lastId = sourceId;
        source = this.get(sourceId, pipelineId);
      }
      const window = source && this.window(source, partitions[place]!);
      if (window === undefined) {
        return this.#hasTooMany(ids) ? windows : undefined;
      }
      if (claimant === undefined || window.producer !== claimant) {
        windows.push(window);
      }
    }
    return windows;
  }

  #hasTooMany({ count, sourceIds, partitions }: RecordIds): boolean {
    const names = new Set<string>();
    for (let place = 0; place < count; place++) {
      names.add(`${partitions[place]}/${sourceIds[place]}`);
    }
    return names.size > this.#context.options.partitionsTrackedMax;
  }

  /**
   * The id of a source in the batch that no pipeline takes, if the cluster has no room to store a further hold for it.
   * Such a hold can stay for ever, because the source may never get a pipeline.
   */
  strayWithoutRoom(
    ids: RecordIds,
    pipelineId: string,
    freshPartition: number | undefined,
  ): string | undefined {
    const { options, ports: { offsets } } = this.#context;
    const held = offsets.heldPartitions?.() ?? 0;
    if (held < options.partitionsTrackedMax) return undefined;
    for (const place of partitionStarts(ids)) {
      const sourceId = ids.sourceIds[place]!,
        partition = ids.partitions[place]!;
      if (sourceId === "" || partition === freshPartition) continue;
      const name = progressName(sourceId, pipelineId);
      const source = this.find(name) ?? new Source(sourceId, pipelineId, name);
      if (this.#pipelines.entriesFor(source).length > 0) continue;
      if (!offsets.committed(name, partition)?.hold) return sourceId;
    }
    return undefined;
  }

  /** True if the committed positions include the refused records of a batch. */
  areHeld(ids: RecordIds, pipelineId: string): boolean {
    const windows = this.windowsFor(ids, pipelineId) ?? [];
    return windows.every((window) => {
      const { hold } = window;
      return hold === undefined || window.isFresh ||
        isWithin(hold, this.#committedHold(window));
    });
  }

  /** The window of a partition, if it is tracked. */
  known(source: Source, partition: number): PartitionWindow | undefined {
    return partition < densePartitions
      ? source.dense[partition]
      : source.sparse.get(partition);
  }

  /** Notes whether the producer of a partition has drawn it for fresh events. */
  setFresh(window: PartitionWindow, isFresh: boolean): void {
    window.isFresh = isFresh;
    if (isFresh) {
      // An earlier producer may have drawn the same partition.
      window.resumeAt(0n);
      this.#fresh.set(window, this.#context.ports.clock.monotonicMs());
    } else this.#fresh.delete(window);
  }

  /** Removes the fresh partitions whose producers left long ago. If too many have left, it also removes the earliest. */
  forgetFresh(): void {
    const nowMs = this.#context.ports.clock.monotonicMs();
    const left: PartitionWindow[] = [];
    for (const [window, usedMs] of this.#fresh) {
      if (window.producer?.isThere || !window.isIdle) {
        this.#fresh.set(window, nowMs);
      } else if (nowMs - usedMs >= freshPartitionKeptMs) {
        this.#forget(window);
      } else left.push(window);
    }
    const excess = left.length - this.#context.options.leftProducersMax;
    if (excess <= 0) return;
    left.sort((a, b) => this.#fresh.get(a)! - this.#fresh.get(b)!);
    for (const window of left.slice(0, excess)) this.#forget(window);
  }

  #forget(window: PartitionWindow): void {
    this.#close(this.#byId.get(window.account.sourceId)!, window);
  }

  /** Notes the record at which the source resumes. From this record on, records are new. */
  resumesAt(name: string, partition: number, next: bigint): void {
    this.#find(name, partition)?.resumeAt(next);
  }

  /** The highest number of a partition in memory, including records in flight. -1 if it has none. */
  lastNumber(name: string, partition: number): bigint {
    return this.#find(name, partition)?.last ?? -1n;
  }

  #find(name: string, partition: number): PartitionWindow | undefined {
    const source = this.#byId.get(name);
    return (source && this.known(source, partition)) ??
      this.#parked.get(`${partition}/${name}`);
  }

  /** Applies the committed position of a partition after a change. */
  positionChanged(sourceId: string, partition: number): void {
    const source = this.#byId.get(sourceId);
    const window = source && this.known(source, partition);
    if (window) this.#compare(source, window);
  }

  /** Applies all committed positions of a replaced state. */
  positionsChanged(): void {
    for (const source of this.#byId.values()) {
      source.retryScope.end();
      for (const window of [...source.windows()]) this.#compare(source, window);
    }
  }

  /** Gives up the refused records of one partition, or of all. */
  skipRefused(name: string, partition?: number): void {
    for (const window of this.find(name)?.windows() ?? []) {
      if (partition !== undefined && window.partition !== partition) continue;
      if (!window.giveUp({ first: 0n, last: sequenceMax })) continue;
      this.#context.tracker.raised.push(window);
    }
  }

  /** Call this with each version of a pipeline. */
  noteVersion({ id, config }: CompiledPipeline): void {
    const before = this.#configs.get(id);
    this.#configs.set(id, config);
    if (before && changesWork(before, config)) this.forgetSettled(id);
  }

  /** As `RetryScope.endWork`, for all sources. */
  forgetSettled(pipelineId: string): void {
    for (const { retryScope } of this.#byId.values()) {
      retryScope.endWork(pipelineId);
    }
  }

  forgetRetries(pipelineId: string): void {
    this.#configs.delete(pipelineId);
    for (const { retryScope } of this.#byId.values()) {
      retryScope.pipelineDeleted(pipelineId);
    }
  }

  #compare(source: Source, window: PartitionWindow): void {
    const { account, partition, epoch } = window;
    const { ports, tracker } = this.#context;
    const committed = ports.offsets.committed(account.sourceId, partition);
    if (epoch !== (committed?.epoch ?? 0)) {
      return this.#replaceWindow(source, window, committed);
    }
    if (committed === undefined) return;
    const { offset = -1n } = committed;
    if (offset > (window.offset ?? -1n)) {
      tracker.elsewhere.committed(window, offset);
    }
    if (window.follow(committed)) tracker.raised.push(window);
  }

  /**
   * Replaces the window after an operator has reset the partition, so that settled records can be processed again.
   * Records in flight finish and get their acks. The source may continue without a restart, so the offset still waits
   * for these records and for refused ones.
   */
  #replaceWindow(
    source: Source,
    window: PartitionWindow,
    committed: PartitionPosition | undefined,
  ): void {
    const { account, partition, refused } = window;
    const { tracker, ports } = this.#context;
    if (source.pusher?.isThere) {
      (ports.warn ?? log.warn)(
        "Offsets were reset while the source pushes: if it goes on, its offset passes the reset. Stop the source, reset again, and start it",
        { source: account.sourceId },
      );
    }
    source.pusher = undefined;
    source.retryScope.end();
    const next = new PartitionWindow(account, partition, tracker, committed);
    this.#fresh.delete(window);
    next.refused = refused;
    window.refused = undefined;
    const inFlight = [...window.inFlight()];
    for (const sequence of inFlight) {
      next.refused ??= new RefusedRecords();
      next.refused.add(sequence);
    }
    if (inFlight.length > 0) this.#resets.add({ window, inFlight });
    this.#put(source, next);
    if (next.hold === undefined) return;
    next.raised = true;
    tracker.raised.push(next);
  }

  /** Stops holding offsets back for records that were in flight at a reset and are settled now. */
  closeResets(): void {
    for (const reset of this.#resets) {
      const { window, inFlight } = reset;
      if (hasInFlight(window)) continue;
      this.#resets.delete(reset);
      const { account: { sourceId }, partition, refused } = window;
      const next = this.#find(sourceId, partition);
      for (const sequence of inFlight) {
        // The record was rejected, so it can be sent again.
        if (refused?.has(sequence)) continue;
        const isRaised = next?.giveUp({ first: sequence, last: sequence });
        if (isRaised) this.#context.tracker.raised.push(next!);
      }
    }
  }

  #open(source: Source, partition: number): PartitionWindow | undefined {
    const { options, tracker, ports } = this.#context;
    if (this.#windows >= options.partitionsTrackedMax) this.#evict();
    if (!this.#hasRoom(source, this.#windows)) return undefined;
    const { account } = source;
    this.#trackAgain(source);
    const committed = ports.offsets.committed(account.sourceId, partition);
    const window = this.#unpark(source, partition, committed) ??
      new PartitionWindow(account, partition, tracker, committed);
    this.#put(source, window);
    this.#windows++;
    source.partitions++;
    return window;
  }

  /** Above the limit, a source may have as many partitions as the reserve has left. So it cannot shut the others out. */
  #hasRoom(source: Source, tracked: number): boolean {
    const { partitionsTrackedMax } = this.#context.options;
    if (tracked < partitionsTrackedMax) return true;
    const reserve = Math.floor(partitionsTrackedMax * partitionReserveShare);
    const left = partitionsTrackedMax + reserve - tracked;
    return source.partitions < left &&
      this.#pipelines.entriesFor(source).length > 0;
  }

  #put({ dense, sparse }: Source, window: PartitionWindow): void {
    const { partition } = window;
    if (partition < densePartitions) dense[partition] = window;
    else sparse.set(partition, window);
  }

  /** Tracks the source again, if it was removed to make room while it was in use. */
  #trackAgain(source: Source): void {
    this.#byId.set(source.account.sourceId, source);
  }

  /** Removes idle partitions and sources. This reads all of them, so it runs at most once a second. */
  #evict(): void {
    const nowMs = this.#context.ports.clock.monotonicMs();
    if (nowMs - this.#lastEvictionMs < housekeepingMs) return;
    this.#lastEvictionMs = nowMs;
    for (const [sourceId, source] of this.#byId) {
      let left = 0;
      for (const window of source.windows()) {
        if (this.#isKnownElsewhere(window)) {
          this.#close(source, window);
          if (window.hold === undefined || window.isFresh) continue;
          this.#park(window);
        }
        left++;
      }
      if (left === 0 && source.account.records === 0) {
        this.#byId.delete(sourceId);
      }
    }
  }

  #park(window: PartitionWindow): void {
    this.#parked.set(`${window.partition}/${window.account.sourceId}`, window);
    if (this.#parked.size <= this.#context.options.partitionsTrackedMax) return;
    const [oldest] = this.#parked.keys();
    this.#parked.delete(oldest!);
  }

  /** Returns the stored window of a partition, unless another router has changed its position. */
  #unpark(
    { account }: Source,
    partition: number,
    committed: PartitionPosition | undefined,
  ): PartitionWindow | undefined {
    const name = `${partition}/${account.sourceId}`;
    const window = this.#parked.get(name);
    this.#parked.delete(name);
    const isSame = window?.account === account &&
      window.epoch === committed?.epoch && window.offset === committed.offset &&
      window.hold?.first === committed.hold?.first &&
      window.hold?.last === committed.hold?.last;
    return isSame ? window : undefined;
  }

  /** True if the committed position contains all that the window knows, except for settled records above the offset. */
  #isKnownElsewhere(window: PartitionWindow): boolean {
    if (!window.isIdle) return false;
    const { hold } = window;
    const committed = this.#committedHold(window);
    return hold === undefined || window.isFresh ||
      hold.first === committed?.first && hold.last === committed.last;
  }

  #committedHold(
    { account, partition }: PartitionWindow,
  ): SequenceRange | undefined {
    const { offsets } = this.#context.ports;
    return offsets.committed(account.sourceId, partition)?.hold;
  }

  #close(source: Source, window: PartitionWindow): void {
    const { partition } = window;
    this.#fresh.delete(window);
    if (partition < densePartitions) source.dense[partition] = undefined;
    else source.sparse.delete(partition);
    this.#windows--;
    source.partitions--;
  }
}

function isWithin(inner: SequenceRange, outer?: SequenceRange): boolean {
  return outer !== undefined && outer.first <= inner.first &&
    inner.last <= outer.last;
}

function hasInFlight(window: PartitionWindow): boolean {
  return !window.inFlight().next().done;
}
