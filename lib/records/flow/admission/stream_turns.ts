/**
 * Begins a turn when a stream pushes to a partition for the first time, or after another stream has pushed there. Only
 * that batch waits for the cluster.
 */
import type { ProducerTraits } from "../../../../proto/messages/common.ts";
import type { RecordIds } from "../../../../proto/record_ids.ts";
import type { RecordView } from "../../../../proto/record_view.ts";
import { notedPartitionsMax } from "../../limits.ts";
import type { PartitionWindow } from "../acks/partition_window.ts";
import { Turn, type TurnStart } from "../acks/turn.ts";
import { doubts, type OfferMatch } from "./offers.ts";
import { partitionStarts } from "./partition_starts.ts";
import type { SourceListener } from "./source_listener.ts";
import type { SessionHost, SourceSession } from "./source_session.ts";
import type { Source } from "./sources.ts";
import type { WaitingBatch } from "./waiting_batches.ts";

export class StreamTurns {
  readonly #host: SessionHost;
  readonly #session: SourceSession;
  readonly #listener: SourceListener;
  #traits: Partial<ProducerTraits> = {};
  /** By the name of a source, how the stream follows an offer. */
  readonly #matches: Map<string, OfferMatch | undefined> = new Map();
  /** The latest turn of each partition that the stream reports to the cluster. */
  readonly #noted: Map<PartitionWindow, Turn> = new Map();
  /** The number of answers of the cluster that the stream waits for. */
  #waits = 0;
  /** Marks the windows in which this stream has the turn. A new mark ends all its turns. */
  #mark: object = {};
  #hasWarned = false;
  /** As in `TurnStart`. */
  #mayBeOffered = false;

  constructor(
    host: SessionHost,
    session: SourceSession,
    listener: SourceListener,
  ) {
    this.#host = host;
    this.#session = session;
    this.#listener = listener;
  }

  get freshPartition(): number | undefined {
    return this.#traits.freshPartition;
  }

  get replays(): boolean {
    return this.#traits.replays ?? false;
  }

  /** False if the stream has pushed only to its fresh partition. */
  get hasOffsets(): boolean {
    return this.#noted.size > 0;
  }

  /** Applies what the producer says of itself. */
  declare(traits: ProducerTraits): void {
    if (traits.rewinds !== (this.#traits.rewinds ?? 0)) {
      this.#mark = {};
      this.#noted.clear();
    }
    this.#traits = traits;
  }

  /** True if the producer takes offered numbers for its own in this partition. */
  isOffered({ account, isFresh }: PartitionWindow): boolean {
    const { replays, resumed } = this.#traits;
    if (isFresh || replays) return isFresh;
    return resumed || this.#matches.get(account.sourceId) !== undefined;
  }

  /** Begins the turns that the batch needs. If the result is false, the session is updated later. */
  areBegun({ view, rivals }: WaitingBatch): boolean {
    const { sources, pipelineId, turns } = this.#host;
    if (this.#waits > 0 || turns.haveEnded) return false;
    const { sourceIds, partitions } = view.ids;
    let sourceId = "", source: Source | undefined;
    for (const place of partitionStarts(view.ids)) {
      if (sourceIds[place] !== sourceId) {
        sourceId = sourceIds[place]!;
        source = sourceId ? sources.get(sourceId, pipelineId) : undefined;
      }
      const window = source && sources.window(source, partitions[place]!);
      if (window === undefined || window.turnMark === this.#mark) continue;
      const start = this.#startOf(window, view, place);
      if (!rivals?.has(window.producer!)) this.#begin(start);
    }
    return this.#waits === 0;
  }

  /** As `Turn.takeForeign`. */
  takeForeign(window: PartitionWindow, sequence: bigint): boolean {
    const { turn, turnMark, partition } = window;
    // Threads push fresh events in any order, so a low number proves no repeat. Only SourceClient keeps the order.
    if (window.isFresh && !this.#traits.findsNumbers) return true;
    if (turnMark !== this.#mark || !turn!.takeForeign(sequence)) return false;
    if (turn!.wasFree(sequence) && !turn!.start.hasKeys && !this.#hasWarned) {
      this.#host.turns.warn(turn!, doubts.used(partition, sequence));
    }
    return true;
  }

  /** As `Turn.giveBack`. */
  giveBack(ids: RecordIds, place: number): void {
    const { sources, pipelineId } = this.#host;
    const source = sources.get(ids.sourceIds[place]!, pipelineId);
    const window = source && sources.known(source, ids.partitions[place]!);
    window?.turn?.giveBack(ids.sequence(place));
  }

  warn(reason: string): void {
    if (!this.#hasWarned) this.#listener.warned?.(reason);
    this.#hasWarned = true;
  }

  /** Behind a proxy, only its next number shows which stream continues a producer without an id. */
  close(): void {
    if (this.#session.producerId !== "") return;
    for (const [name, match] of this.#matches) {
      if (match !== "number") continue;
      const positions = new Map<number, bigint>();
      for (const [{ account, partition }, { next }] of this.#noted) {
        if (account.sourceId === name) positions.set(partition, next);
      }
      this.#host.turns.offers.add(name, "", positions);
    }
  }

  #startOf(
    window: PartitionWindow,
    view: RecordView,
    place: number,
  ): TurnStart {
    const { producerId, peer } = this.#session;
    const first = view.ids.sequence(place);
    const match = this.#match(window, first);
    const isNew = match === "connection" ||
      match === "number" && producerId === "";
    return {
      window,
      producer: `${producerId || peer}/${this.#traits.rewinds ?? 0}`,
      first,
      isOffered: this.isOffered(window),
      isNew: isNew && window.turn?.stream !== this.#session.link,
      hasKeys: view.hasAllKeys,
      mayBeOffered: this.#mayBeOffered,
      replays: this.replays,
      findsNumbers: this.#traits.findsNumbers ?? false,
    };
  }

  #match(window: PartitionWindow, first: bigint): OfferMatch | undefined {
    const { account: { sourceId: name }, partition, isFresh } = window;
    const { replays, resumed, findsNumbers } = this.#traits;
    if (isFresh || replays || resumed || findsNumbers) return undefined;
    if (!this.#matches.has(name) && this.#matches.size < notedPartitionsMax) {
      const { producerId, peer } = this.#session;
      const start = { name, peer, producerId, partition, first };
      const { offers } = this.#host.turns;
      this.#matches.set(name, offers.take(start));
      // Without an id, a producer that connects again would look like a new one.
      this.#mayBeOffered = resumed === undefined && producerId !== "" &&
        !offers.has(name, peer);
    }
    return this.#matches.get(name);
  }

  #begin(start: TurnStart): void {
    const { turns } = this.#host;
    const { window, hasKeys } = start, previous = window.turn;
    const turn = window.turn = new Turn(this.#session.link, start, previous);
    window.turnMark = this.#mark;
    if (window.isFresh) {
      if (!hasKeys) turns.warn(turn, doubts.keyless(window.partition));
      return;
    }
    const isNoted = this.#noted.has(window);
    // Two streams without ids can alternate with each batch.
    const staysLocal = isNoted
      ? previous?.stream.isClosed === false
      : this.#noted.size >= notedPartitionsMax;
    if (isNoted || !staysLocal) this.#noted.set(window, turn);
    if (!staysLocal) this.#note(turn);
    else if (previous) turns.warnIfOvertaken(turn);
  }

  #note(turn: Turn): void {
    const { turns } = this.#host, { hasKeys, isOffered, replays } = turn.start;
    if (replays || hasKeys && !isOffered) return turns.pass(turn);
    const begun = turns.begin(turn);
    if (begun === undefined) return;
    this.#waits++;
    void begun.then(() => {
      if (--this.#waits === 0) this.#session.update();
    });
  }
}
