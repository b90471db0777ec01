/** The reads of one source in its Worker. They number their records, and send them to the router. */
import { asConveyorError, Code, ConveyorError } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import type { BatchBuilder } from "../../../core/records/batch_builder.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import { Block } from "../../../core/records/blocks/block.ts";
import {
  extraBytesOf,
  recordsOf,
} from "../../../core/records/blocks/block_records.ts";
import { writeParts } from "../../../core/records/blocks/block_wire.ts";
import {
  largeRecordMessage,
  waitsAtRecord,
} from "../../../core/large_record.ts";
import { readAheadBytesMax } from "../../../core/limits.ts";
import type {
  ReadRequest,
  SettledRanges,
} from "../../../core/pull/local_source.ts";
import type { Backlog } from "../../../connectors/shared/contract/backlog.ts";
import type {
  PipelineTypes,
  Reader,
  ReadStart,
} from "../../../connectors/shared/contract/contract.ts";
import type {
  Deliver,
  Listener,
} from "../../../connectors/shared/contract/listener_contract.ts";
import { CursorRead } from "../../../sdk/cursors/cursor_read.ts";
import type { CursorStore } from "../../../sdk/cursors/cursor_store.ts";
import { type Admission, BatchQueue } from "./batch_queue.ts";
import { Deliveries, notTaken } from "./deliveries.ts";
import { gatedEvents, type SourceGaps } from "./gap_gate.ts";
import { partEnd } from "./part_end.ts";
import { ReadLag } from "./read_lag.ts";
import { rereadEvents } from "./reread_events.ts";
import type {
  EndedRead,
  OfRead,
  PortState,
  RouterCalls,
  Sharing,
  SourceState,
} from "./worker_calls.ts";
import { changedState } from "./source_watch.ts";
import { cursorsIn, RestartableRead } from "./restartable_read.ts";
import type { PlacesOf, Stretch } from "../../../sdk/cursors/rewind.ts";

/** Unsettled bytes of small batches that a source sends without an answer of the router. Then each batch waits for one. */
const offeredBytesMax = 64 * 1024;

export interface SourceParts extends Admission {
  readonly store: CursorStore;
  readonly gaps: SourceGaps;
  readonly log: Log;
  readonly backlog: Backlog;
  /** Takes the secrets out of a text. */
  readonly hide: (text: string) => string;
  readonly steadyLag: RouterCalls["steadyLag"];
  /** As in CursorReadParts. */
  readonly isAlone?: boolean;
  readonly types?: PipelineTypes | undefined;
  /** As in the source's Spec. */
  readonly places?: PlacesOf | undefined;
}

type Request = OfRead<ReadRequest>;

interface Sending {
  readonly refuse?: (i: number, reason: string) => void;
  /** Set while the read has settled records ahead. */
  readonly stretches?: readonly Stretch[] | undefined;
}

export class SourceReads {
  readonly lag: ReadLag;
  #source: Reader | Listener;
  readonly #parts: SourceParts;
  readonly #reads: Map<number, CursorRead | Deliveries> = new Map();
  /** By their reads, while these fetch. */
  readonly #fetches: Map<number, RestartableRead> = new Map();
  /** The last read of each partition. It can have a cursor that the cluster could not store. */
  readonly #latest: Map<number, CursorRead> = new Map();
  /** The steps of `atEnd`, by their reads. */
  readonly #lastSteps: Map<number, () => Promise<void>> = new Map();
  /** The latest read of a listener. Undefined until its port is open. */
  #deliveries: Deliveries | undefined;
  #hasFailedToListen = false;
  readonly #queue: BatchQueue;

  constructor(source: Reader | Listener, parts: SourceParts) {
    this.#source = source;
    this.#parts = parts;
    // The requests of a port collect while a message waits for its answer.
    this.#queue = new BatchQueue(
      parts,
      "listen" in source ? 0 : offeredBytesMax,
    );
    this.lag = new ReadLag(
      "listen" in source ? {} : source,
      parts.store,
      parts.steadyLag,
    );
  }

  async sharing(): Promise<Sharing> {
    const source = this.#source;
    return "listen" in source ? "local" : await source.partitions?.() ?? 1;
  }

  async state(): Promise<SourceState> {
    return { sharing: await this.sharing(), skipped: this.#skipped() };
  }

  /** `name` is that of the connector. */
  changedState(
    name: string,
    known: SourceState,
    signal: AbortSignal,
  ): Promise<SourceState> {
    const source = this.#source;
    const partitions = "partitions" in source &&
      (() => (this.#source as Reader).partitions!());
    return changedState(
      { name, skipped: this.#skipped, ...partitions && { partitions } },
      known,
      signal,
    )
      .finally(() => this.lag.changed());
  }

  async renew(options: unknown): Promise<void> {
    if ("listen" in this.#source) await this.#source.renew?.(options);
  }

  get portState(): PortState {
    if (this.#deliveries?.isOpen) return "open";
    return this.#hasFailedToListen ? "failed" : "closed";
  }

  /** Replaces the driver by that of the edited stage. The reads go on, and the port of a listener stays open. */
  async edit(next: Reader | Listener): Promise<void> {
    const before = this.#source;
    this.#source = next;
    if ("listen" in next) return await this.#takePort(next, before as Listener);
    this.lag.use(next);
    for (const fetch of this.#fetches.values()) fetch.restart();
    await before.close?.();
  }

  rewind(read: number): void {
    this.#fetches.get(read)?.restart();
  }

  async #takePort(next: Listener, before: Listener): Promise<void> {
    this.#deliveries!.collect(next.collects);
    try {
      await next.listen(this.#deliver, this.#parts.backlog, before.handOver());
    } finally {
      await before.close();
    }
  }

  dismissSenders(): void {
    if ("listen" in this.#source) this.#source.dismissSenders?.();
  }

  refuseSenders(): void {
    this.#deliveries?.refuseUntilAck();
  }

  /** Undefined for a source without a port. */
  get retries(): Deliveries["retries"] | undefined {
    return this.#deliveries?.retries;
  }

  async read(request: Request, signal: AbortSignal): Promise<void> {
    const source = this.#source;
    if ("listen" in source) await this.#listen(source, request, signal);
    else await this.#fetch(request, signal);
  }

  settled(ranges: OfRead<SettledRanges>, wereHeld = false): void {
    const read = this.#reads.get(ranges.read);
    this.#queue.settled(ranges);
    if (wereHeld && read instanceof CursorRead) read.skipPause();
    read?.settle(ranges.first, ranges.borders);
  }

  /** The driver forgets a cursor when it closes, as after a pause. So the last one must outlast a stall. */
  async endRead(
    { read, partition }: EndedRead,
    leaving: AbortSignal,
  ): Promise<void> {
    await this.#closeRead(read);
    const latest = this.#latest.get(partition);
    if (!latest || leaving.aborted || await latest.outlastStall(leaving)) {
      return;
    }
    this.#parts.log.warn(
      "Last cursor not stored: the next read can repeat records",
      { partition },
    );
  }

  async #closeRead(read: number): Promise<void> {
    await Promise.all([
      this.#reads.get(read)?.close(),
      this.#lastSteps.get(read)?.(),
    ]);
    this.#reads.delete(read);
    this.#lastSteps.delete(read);
    // A batch of the read can still be in the queue.
    void this.#queue.admitted.then(() => this.#queue.forget(read));
  }

  async close(): Promise<void> {
    await Promise.all(this.#reads.keys().map((read) => this.#closeRead(read)));
    await this.#source.close?.();
  }

  readonly #deliver: Deliver = (...delivery) =>
    this.#deliveries?.deliver(...delivery) ?? Promise.reject(notTaken());

  readonly #skipped = (): string | undefined => {
    const text = "listen" in this.#source
      ? undefined
      : this.#source.skipped?.();
    return text && this.#parts.hide(text);
  };

  async #fetch(
    request: Request,
    signal: AbortSignal,
  ): Promise<void> {
    const { store, gaps, log, isAlone, places } = this.#parts;
    const reader = () => this.#source as Reader;
    const source: Pick<Reader, "stored"> = {
      stored: (...saved) => reader().stored?.(...saved),
    };
    const report = (reason: unknown): void =>
      log.warn("Cannot save the cursor of a source", { reason });
    const { partition, from } = request, earlier = this.#latest.get(partition);
    const parts = { ...request, source, store, report, earlier, isAlone };
    const read = await CursorRead.start(parts);
    if (signal.aborted) return;
    this.#latest.set(partition, read);
    this.#reads.set(request.read, read);
    const atEnd: ReadStart["atEnd"] = (step) => {
      if (!read.isEnding) this.#lastSteps.set(request.read, step);
    };
    const more = {
      until: request.until,
      wasReset: read.wasReset,
      settledAtMs: () => read.settledAtMs,
      unsettled: () => read.ledger.unsettled,
      atEnd,
    };
    const events = (at: ReadStart) =>
      from === undefined
        ? gatedEvents(reader(), { ...at, ...more }, gaps)
        : rereadEvents(reader(), { ...at, ...more }, read.stored);
    const fetch = new RestartableRead(read, events, places, request.afterError);
    this.#fetches.set(request.read, fetch);
    const noteForLag = this.lag.watch(request.partition, read);
    let isFirst = true;
    let admitted: Promise<unknown> | undefined;
    try {
      for await (const event of read.items(fetch, cursorsIn, signal, waitOf)) {
        if (event.kind === "wait") {
          await admitted;
          await this.#showWait(request, event.awaitedAcks);
          continue;
        }
        if (event.kind === "failed") {
          await admitted;
          await this.#showFailure(request, event.error);
          isFirst = true;
          continue;
        }
        noteForLag(
          event.kind === "idle" && event.ended
            ? { ...event, ended: this.#parts.hide(event.ended) }
            : event,
        );
        if (event.kind === "records" && event.batch.count > 0) {
          if (event.type) await this.#parts.types?.announce(event.type);
          const first = read.ledger.add(event.batch.count, event.cursorAfter);
          const stretches = fetch.rewind?.stretches(
            event.batch.count,
            event.cursorAfter,
          );
          await (event.batch instanceof Block
            ? this.#sendBlock(request, event.batch, first)
            : this.#send(request, event.batch, first, { stretches }))
            .finally(() => admitted = this.#queue.admitted);
        } else if (isFirst) this.#showWorking(request);
        if (event.kind === "idle" && event.isFull) {
          await admitted;
          await this.#showWait(request, read.ledger.unsettled);
        }
        if (event.kind === "progress") {
          read.skip(event.cursor);
          fetch.rewind?.skip(event.cursor);
        }
        if (event.kind === "end") await this.#end(request, read, admitted);
        isFirst = false;
      }
    } finally {
      this.#fetches.delete(request.read);
      this.lag.changed();
      await admitted;
      await this.#queue.confirm(request.read);
    }
  }

  /** The router learns of the end first, because a sink may wait for a full batch. */
  async #end(
    { read }: Request,
    cursors: CursorRead,
    admitted: Promise<unknown> | undefined,
  ): Promise<void> {
    await admitted;
    const bytes = new Uint8Array(0);
    await this.#parts.admit([{ read, bytes, count: 0, isEnd: true }]);
    await cursors.finish();
  }

  async #listen(
    source: Listener,
    request: Request,
    signal: AbortSignal,
  ): Promise<void> {
    const { backlog } = this.#parts;
    if (this.#deliveries === undefined) {
      try {
        await source.listen(this.#deliver, backlog);
      } catch (error) {
        this.#hasFailedToListen = true;
        throw error;
      }
    }
    const deliveries = new Deliveries(request.position, signal, backlog);
    deliveries.collect(source.collects);
    deliveries.onWait = (acks) => void this.#showWait(request, acks);
    if (this.#deliveries) deliveries.retries = this.#deliveries.retries;
    this.#deliveries = deliveries;
    if (signal.aborted) return;
    this.#reads.set(request.read, deliveries);
    this.#showWorking(request);
    for (let next; (next = await deliveries.next());) {
      const { batch, first } = next;
      const refuse = (i: number, reason: string): void => {
        this.#parts.log.error("Record rejected", { reason });
        deliveries.settle(first, [i, i + 1], reason);
      };
      await this.#send(request, batch, first, { refuse });
      // The requests that arrive meanwhile make one batch.
      await this.#queue.admitted;
    }
  }

  /**
   * Resolves when the last part is on its way, so the driver reads on while the router admits it.
   * Without `refuse`, a record that the router cannot hold ends the read with OutOfRange.
   */
  async #send(
    request: Request,
    batch: BatchBuilder,
    first: bigint,
    { refuse, stretches }: Sending = {},
  ): Promise<void> {
    const { read, sourceId, partition, recordBytesMax } = request;
    const isJsonLines = batch.jsonLines === batch.count;
    const bytesOf = (from: number, to: number) =>
      batch.serializedMax(sourceId, from, to);
    for (let from = 0, to; from < batch.count; from = to) {
      const stretch = stretches?.find((each) => each.to > from);
      to = partEnd(stretch?.to ?? batch.count, from, request, bytesOf);
      const count = to - from;
      const id = { sourceId, partition, sequenceNumber: first + BigInt(from) };
      const bytes = batch.serialize(id, from, to);
      if (to === batch.count) batch.release();
      const bytesMax = refuse ? recordBytesMax : request.heldBytesMax;
      if (count === 1 && bytes.length > bytesMax) {
        const record = new BatchView(bytes).record(0);
        const reason = largeRecordMessage(record, bytes.length, bytesMax);
        if (!refuse) {
          throw new ConveyorError(
            Code.OutOfRange,
            `${reason}. ${waitsAtRecord}`,
          );
        }
        refuse(from, reason);
        continue;
      }
      const hasOthers = this.#reads.size > 1;
      const { sent, admitted } = this.#queue.add(
        { read, bytes, count, rewound: stretch?.rewound, isJsonLines },
        hasOthers,
      );
      // The driver would hold several copies of a second large record meanwhile.
      await (bytes.length > readAheadBytesMax ? admitted : sent);
    }
  }

  /** The limits for a large record are about its exact size, so a large row goes as a record. */
  async #sendBlock(
    request: Request,
    block: Block,
    number: bigint,
  ): Promise<void> {
    const { read, sourceId, partition, blockScale = 1 } = request;
    const batchRecords = blockScale * request.batchRecords;
    const batchBytes = blockScale * request.batchBytes;
    const { borders, shape } = block, extra = extraBytesOf(shape);
    const bytesOf = (from: number, to: number) =>
      borders[to]! - borders[from]! + (to - from) * extra;
    for (let from = 0, to; from < block.count; from = to) {
      to = partEnd(block.count, from, { batchRecords, batchBytes }, bytesOf);
      const rows = block.slice(from, to), blockBytes = bytesOf(from, to);
      const sequenceNumber = number + BigInt(from);
      if (blockBytes > batchBytes) {
        await this.#send(request, recordsOf(rows), sequenceNumber);
        continue;
      }
      const first = { sourceId, partition, sequenceNumber };
      const bytes = writeParts([{ block: rows, first }]);
      const sent = { read, bytes, count: rows.count, blockBytes };
      await this.#queue.add(sent, false).sent;
    }
  }

  async #showWait({ read }: Request, awaitedAcks: number): Promise<void> {
    const bytes = new Uint8Array(0);
    await this.#parts.admit([{ read, bytes, count: 0, awaitedAcks }]);
  }

  async #showFailure({ read }: Request, error: unknown): Promise<void> {
    const { code, message } = asConveyorError(error);
    const failure = { code, message: this.#parts.hide(message) };
    const bytes = new Uint8Array(0);
    await this.#parts.admit([{ read, bytes, count: 0, failure }]);
  }

  /** An empty batch clears the previous error from the status. */
  #showWorking({ read }: Request): void {
    void this.#parts.admit([{ read, bytes: new Uint8Array(0), count: 0 }]);
  }
}

function waitOf(awaitedAcks: number): { kind: "wait"; awaitedAcks: number } {
  return { kind: "wait", awaitedAcks };
}
