/**
 * Reads the batches of one stream and queues them. A batch waits until there is room, and until the owner of its
 * partitions is known.
 */
import { hasMoreRecords, isOversized, recordTag } from "./large_batches.ts";
import { claim } from "./partition_claims.ts";
import type { PartitionWindow } from "../acks/partition_window.ts";
import { type BadTexts, isBadText } from "../../../../proto/bad_texts.ts";
import type { RecordView } from "../../../../proto/record_view.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { batchRecordsMax } from "../../limits.ts";
import type { SourceAccount } from "../acks/budget.ts";
import { tooManyWait } from "../failure.ts";
import type { Producer, ProducersPort } from "../flow_context.ts";
import type { SessionHost } from "./session_host.ts";
import type { SourceSession } from "./source_session.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { asMalformed } from "../../net/rpc/malformed.ts";

/** Above their bound, waiting batches may take as much again. One source may take this share of what is left of that. */
const waitingSourceShare = 1 / 8;

/** The field of the id in a RecordBatch. */
const batchIdTag = 0x0a;

export interface ReadBatch {
  readonly view: RecordView;
  /** Records with text that is not UTF-8. */
  readonly badTexts: BadTexts;
  readonly bytes: number;
  /** As in a RecordBuffer. */
  readonly isJsonLines?: boolean;
}

export interface WaitingBatch extends ReadBatch {
  /** The account that these bytes count for while they wait. */
  readonly account: SourceAccount;
  /** When the batch was read, by the monotonic clock. */
  readonly arrivedMs: number;
  /** Number of records with credit. These are the first ones of the batch. */
  readonly credit: number;
  /** Other connected producers of the batch's partitions. Undefined if there are none. */
  rivals?: ReadonlySet<Producer>;
}

/** The queue of one stream, first in, first out. */
export class WaitingBatches {
  readonly #host: SessionHost;
  readonly #session: SourceSession;
  readonly #isPulled: boolean;
  readonly #batches: WaitingBatch[] = [];
  #isAsking = false;

  constructor(host: SessionHost, session: SourceSession, isPulled: boolean) {
    this.#host = host;
    this.#session = session;
    this.#isPulled = isPulled;
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0;
  }

  /** A batch can also wait for other things, such as the owner of its partitions. */
  get lacksRoom(): boolean {
    return !this.isEmpty && !this.#fits(this.#batches[0]!);
  }

  get all(): readonly WaitingBatch[] {
    return this.#batches;
  }

  /**
   * Throws Unavailable if a pushed batch would have to wait, and too many bytes wait already. Stuck sources can keep
   * it so for hours, so a few bytes of each source may still wait.
   */
  requireRoom(view: RecordView, bytes: number): void {
    const { context, sources, pipelineId, crowding } = this.#host;
    const { budget, options: { waitingBytesMax }, releaseBatch } = context;
    if (this.#isPulled || budget.waitingBytes <= waitingBytesMax) return;
    const source = sources.get(view.ids.firstSourceId, pipelineId);
    if (source === undefined || budget.fits(source.account, bytes)) return;
    const left = 2 * waitingBytesMax - budget.waitingBytes;
    const own = source.account.waitingBytes + bytes;
    if (own <= left * waitingSourceShare) return;
    crowding.turnedAway(source, bytes);
    releaseBatch(view);
    throw tooManyWait();
  }

  /**
   * Throws Unavailable if a rejection of pushed records needs a hold for which there is no room. A rejection without
   * its hold would let the offset pass the record later. A batch without an answer is sent again.
   */
  requireHolds(view: RecordView): void {
    if (this.#isPulled) return;
    const { context, sources, pipelineId } = this.#host;
    const { producerId, traits } = this.#session;
    const stray = sources.strayWithoutRoom(
      view.ids,
      pipelineId,
      // A partition counts as fresh only if its producer has an id.
      producerId === "" ? undefined : traits.freshPartition,
    );
    if (stray === undefined) return;
    context.counters.untaken.add(stray, view.count);
    context.releaseBatch(view);
    throw new ConveyorError(
      Code.Unavailable,
      `Cannot take records of ${
        quote(stray)
      }: no enabled pipeline takes this source, and the cluster remembers rejections for ${context.options.partitionsTrackedMax} partitions already. Apply or enable its pipeline`,
    );
  }

  /** Reads a serialized batch, as `readBatch` does. */
  read(
    bytes: Uint8Array,
    start: number,
    end: number,
  ): Pick<WaitingBatch, "view" | "badTexts"> {
    this.#requireFewRecords(bytes, start, end);
    const view = this.#host.context.views.records.take();
    return { view, badTexts: readBatch(view, bytes, start, end) };
  }

  /** Throws InvalidArgument for a pushed batch that is far beyond any credit. Its acks would not fit into a message. */
  #requireFewRecords(bytes: Uint8Array, start: number, end: number): void {
    const { bounds, creditWindowRecords } = this.#host.context.options;
    const max = Math.max(
      batchRecordsMax,
      bounds.sourceRecordsMax,
      creditWindowRecords,
    );
    // The smallest record has two bytes.
    if (this.#isPulled || end - start <= 2 * max) return;
    try {
      if (!hasMoreRecords(bytes.subarray(start, end), max)) return;
    } catch (error) {
      throw malformed(error);
    }
    throw new ConveyorError(
      Code.InvalidArgument,
      `Cannot take a batch of more than ${max} records: send only as many as the credit allows`,
    );
  }

  add(batch: WaitingBatch): void {
    for (const part of this.#partsOf(batch)) {
      this.#batches.push(part);
      this.#host.context.budget.addWaiting(part.account, part.bytes);
    }
  }

  /** With expired credit, a batch can have more records than the router ever has room for. It then enters in parts. */
  #partsOf(batch: WaitingBatch): readonly WaitingBatch[] {
    const { budget: { bounds }, views, releaseBatch } = this.#host.context;
    const size = Math.ceil(bounds.recordsMax / 2);
    const isTooLarge = isOversized(bounds, batch.view, batch.bytes);
    if (this.#isPulled || batch.credit <= size || isTooLarge) return [batch];
    const parts: WaitingBatch[] = [];
    for (let from = 0; from < batch.credit; from += size) {
      const credit = Math.min(size, batch.credit - from);
      const to = from + size < batch.credit ? from + size : batch.view.count;
      const bytes = batchOf(batch.view, from, to);
      const view = views.records.take();
      const badTexts = readBatch(view, bytes, 0, bytes.length);
      parts.push({ ...batch, view, badTexts, bytes: bytes.length, credit });
    }
    releaseBatch(batch.view);
    return parts;
  }

  /** Removes and returns the first batch if it can be accepted now. */
  next(): WaitingBatch | undefined {
    const [batch] = this.#batches;
    if (batch === undefined || !this.#isPulled && !this.#mayBeTaken(batch)) {
      return undefined;
    }
    this.#batches.shift();
    this.#host.context.budget.addWaiting(batch.account, -batch.bytes);
    return batch;
  }

  /** Removes all batches. Returns the number of their records. */
  clear(): number {
    const { budget, releaseBatch } = this.#host.context;
    let records = 0;
    for (const { view, bytes, account } of this.#batches.splice(0)) {
      records += view.count;
      budget.addWaiting(account, -bytes);
      releaseBatch(view);
    }
    return records;
  }

  #mayBeTaken(batch: WaitingBatch): boolean {
    const { sources, pipelineId } = this.#host;
    const { ids, count } = batch.view;
    if (this.#host.holds.holdsAny(ids.sourceIds, count)) return false;
    if (!sources.hasRoomFor(ids, pipelineId) || !this.#isProducerKnown(batch)) {
      return false;
    }
    this.#session.hasPushed = true;
    return this.#fits(batch);
  }

  #fits({ view, bytes, credit }: WaitingBatch): boolean {
    const { ids, count } = view;
    const { context: { budget }, sources, pipelineId } = this.#host;
    const { firstSourceId } = ids;
    const source = firstSourceId === ""
      ? undefined
      : sources.get(firstSourceId, pipelineId);
    return source === undefined || isOversized(budget.bounds, view, bytes) ||
      Math.min(count, credit) <= budget.recordsNow(source.account) &&
        budget.fits(source.account, bytes);
  }

  #isProducerKnown(batch: WaitingBatch): boolean {
    const { producerId } = this.#session;
    if (producerId === "" || batch.rivals !== undefined) return true;
    if (this.#isAsking) return false;
    const { context, sources, pipelineId } = this.#host;
    const session = this.#session;
    const { ids } = batch.view;
    const windows = sources.windowsFor(ids, pipelineId, session.link) ?? [];
    const { rivals, taken } = claim(windows, session.link);
    const { producers } = context.ports;
    for (const window of taken) {
      sources.setFresh(
        window,
        window.partition === session.traits.freshPartition,
      );
    }
    const isAlone = taken.every(isFresh) || !producers?.hasOthers;
    if (rivals.size === 0 && isAlone) return true;
    void this.#ask(rivals, isAlone ? [] : taken, batch);
    return false;
  }

  async #ask(
    rivals: ReadonlySet<Producer>,
    taken: readonly PartitionWindow[],
    batch: WaitingBatch,
  ): Promise<void> {
    this.#isAsking = true;
    const { producerId } = this.#session;
    const { producers } = this.#host.context.ports;
    const [held] = await Promise.all([
      producers ? heldElsewhere(taken, producerId, producers) : [],
      ...[...rivals].map((rival) => rival.ping(producerId)),
    ]);
    this.#isAsking = false;
    const there = new Set([...rivals].filter(({ isThere }) => isThere));
    for (const window of held) {
      if (window.producer !== this.#session.link) continue;
      window.producer = new DistantProducer(window, producers!);
      there.add(window.producer);
    }
    if (there.size > 0) batch.rivals = there;
    this.#session.update();
  }
}

/** A serialized batch with the same id, and the records from `from` to before `to`. */
function batchOf(view: RecordView, from: number, to: number): Uint8Array {
  const { batchId, bytes, starts, ends } = view;
  const writer = new WireWriter().uint32(batchIdTag).string(batchId);
  for (let place = from; place < to; place++) {
    writer.uint32(recordTag).bytes(bytes.subarray(starts[place], ends[place]));
  }
  return writer.finish();
}

/** No other router knows the numbers of such a partition. */
function isFresh(window: PartitionWindow): boolean {
  return window.isFresh;
}

/** A producer at another router. Its name is unknown. */
class DistantProducer implements Producer {
  readonly producerId = "";
  isThere = true;
  readonly #window: PartitionWindow;
  readonly #port: ProducersPort;

  constructor(window: PartitionWindow, port: ProducersPort) {
    this.#window = window;
    this.#port = port;
  }

  async ping(asker: string): Promise<void> {
    const held = await heldElsewhere([this.#window], asker, this.#port);
    this.isThere = held.length > 0;
  }
}

/** Returns the windows whose partitions have a connected producer at another router. */
async function heldElsewhere(
  windows: readonly PartitionWindow[],
  asker: string,
  port: ProducersPort,
): Promise<readonly PartitionWindow[]> {
  const bySource = Map.groupBy(windows, ({ account }) => account.sourceId);
  const held = await Promise.all(
    Array.from(bySource, async ([name, own]) => {
      const partitions = own.map(({ partition }) => partition);
      const others = await port.heldElsewhere(name, partitions, asker);
      return own.filter(({ partition }) => others.has(partition));
    }),
  );
  return held.flat();
}

/**
 * Reads a serialized batch into `view`. Returns the records with text that is not UTF-8. Throws InvalidArgument for a
 * malformed batch.
 */
export function readBatch(
  view: RecordView,
  bytes: Uint8Array,
  start: number,
  end: number,
): BadTexts {
  const badTexts: BadTexts = new Map();
  try {
    try {
      view.reset(bytes).addBatch(start, end);
    } catch (error) {
      if (!isBadText(error)) throw error;
      // The batch is read again with a list for bad texts. Most batches have none, and the list would slow down each
      // record.
      view.reset(bytes).addBatch(start, end, badTexts);
    }
  } catch (error) {
    throw malformed(error);
  }
  return badTexts;
}

export function malformed(error: unknown): unknown {
  return asMalformed(error, "take batch", "batch");
}
