// Pure: no I/O, no clock, no randomness.
/**
 * Finds what a late write can have overwritten. The keys that such a write may have are suspects. If a stage takes a
 * newer record of a suspect, the watch keeps that record, so that the stage can write it once more.
 */
import type { Effect } from "../../topology/types.ts";
import type { RecordBuffer } from "../record_buffer.ts";

/** Bytes that each key and record kept for repairs counts beside its own. */
const watchedKeyBytes = 100;

/** A stage whose target may replace a record by a later one. */
export interface Writer {
  /** `PIPELINE/STAGE` */
  readonly name: string;
  readonly pipelineId: string;
  readonly stageId: string;
  /** The parts of a record that form its key at the target. */
  readonly keyParts: readonly string[];
  /** False if the router only assumes that the target replaces. */
  readonly isKnown: boolean;
  /** For a function, it changes with its first request of each kind. */
  readonly effect: () => Effect;
  /** The time in which the target can still apply a write without an answer. */
  readonly waitMs: number;
}

/** A record that a writer has taken, with its key at the target. */
export interface KeyedRecord {
  readonly key: string;
  readonly buffer: RecordBuffer;
  readonly index: number;
}

export interface KeptRecord {
  /** A serialized Record. */
  readonly bytes: Uint8Array;
  readonly lineage: number;
}

/** The bytes that all watches of a router may still take. */
export interface WatchRoom {
  bytes: number;
}

export interface WatchedStage {
  readonly writer: Writer;
  /** The first record of each suspect key. */
  readonly suspects: Map<string, string>;
  /** In the order of their writes. Two tables can share a key, so each type of record has its own entry. */
  readonly kept: Map<string, KeptRecord>;
  seen: number;
  /** False for a function that has only read so far. */
  hasWritten: boolean;
}

/** What a new owner assumes about the writes of the one before it. */
export interface Suspicion {
  /** The keys of this many first records of each stage are suspects. */
  readonly firstRecords: number;
  /** True if the source sends only the latest record of a key, as a query does. It can be newer than the late write. */
  readonly mayBeNewer?: boolean;
}

export class Watch {
  /** The id of its doubt. */
  readonly id: string;
  /** By the names of their writers. A stage is here once it has taken a record with a key. */
  readonly stages: Map<string, WatchedStage> = new Map();
  /** Rises with each change that the cluster must store before more records are acked. */
  revision = 0;
  storedRevision = 0;
  /** True once a record was settled under a suspicion. The next owner would not read all that this watch has seen. */
  hasSettled = false;
  /** True if it cannot know the newest records, as when it has run out of room. */
  hasGivenUp = false;
  readonly #suspicion: Suspicion | undefined;
  readonly #room: WatchRoom;
  #bytes = 0;
  #hasSeen = false;

  constructor(id: string, room: WatchRoom, suspicion?: Suspicion) {
    this.id = id;
    this.#room = room;
    this.#suspicion = suspicion;
  }

  get isUnstored(): boolean {
    return this.revision > this.storedRevision;
  }

  /** The stages whose late writes it looks for. */
  get written(): WatchedStage[] {
    return [...this.stages.values()].filter(({ hasWritten }) => hasWritten);
  }

  /** False if it knows that no late write can have replaced a newer record. */
  get mayNeedRepair(): boolean {
    return this.hasGivenUp || this.written.some(({ kept }) => kept.size > 0);
  }

  /** Notes the records of a call that its target can still apply. */
  suspect(writer: Writer, records: readonly KeyedRecord[]): void {
    this.revision++;
    const stage = this.#stageOf(writer);
    stage.hasWritten = true;
    for (const record of records) this.#note(stage, record, true);
  }

  /** Notes records that a stage is about to write. */
  taken(writer: Writer, records: readonly KeyedRecord[]): void {
    const { firstRecords = 0 } = this.#suspicion ?? {};
    if (firstRecords === 0 && !this.stages.has(writer.name)) return;
    const stage = this.#stageOf(writer);
    for (const record of records) {
      this.#note(stage, record, stage.seen++ < firstRecords);
    }
    this.#hasSeen = true;
  }

  /** Notes that records are settled. By then it is known whether a function has written for them. */
  settled(): void {
    for (const stage of this.stages.values()) {
      stage.hasWritten ||= stage.writer.effect() !== "reads";
      if (stage.hasWritten && this.#hasSeen) this.revision ||= 1;
    }
    this.hasSettled ||= this.revision > 0;
  }

  /** Goes on with the suspects of an earlier watch. Each record of these keys counts as a newer one. */
  resume(writer: Writer, keys: readonly string[]): void {
    const stage = this.#stageOf(writer);
    stage.hasWritten = true;
    for (const key of keys) {
      stage.suspects.set(key, "");
      this.#take(watchedKeyBytes + key.length);
    }
  }

  /** Leaves the repair to the source. */
  giveUp(): void {
    this.hasGivenUp = true;
    this.revision ||= 1;
    this.forget();
  }

  /** Frees its memory. */
  forget(): void {
    for (const { suspects, kept } of this.stages.values()) {
      suspects.clear();
      kept.clear();
    }
    this.#take(-this.#bytes);
  }

  #stageOf(writer: Writer): WatchedStage {
    const stage = this.stages.getOrInsertComputed(
      writer.name,
      () => ({
        writer,
        suspects: new Map(),
        kept: new Map(),
        seen: 0,
        hasWritten: false,
      }),
    );
    // Newer records would not replace the kept ones, and the repair would write old values.
    if (stage.writer.keyParts.join() !== writer.keyParts.join()) this.giveUp();
    return stage;
  }

  #note(
    { suspects, kept }: WatchedStage,
    { key, buffer, index }: KeyedRecord,
    isSuspect: boolean,
  ): void {
    const first = suspects.get(key);
    if (this.hasGivenUp || first === undefined && !isSuspect) return;
    const { view } = buffer, lineage = buffer.lineageOf(index);
    const identity = `${view.ids.sequence(index)} ${lineage}`;
    if (first === undefined) {
      suspects.set(key, identity);
      this.#take(watchedKeyBytes + key.length);
    }
    if (this.#suspicion?.mayBeNewer || (first ?? identity) !== identity) {
      const entry = `${key}\n${view.recordTypes[index]}`;
      const bytes = view.record(index), older = kept.get(entry);
      kept.delete(entry);
      kept.set(entry, { bytes, lineage });
      this.#take(
        bytes.length - (older?.bytes.length ?? -watchedKeyBytes - entry.length),
      );
    }
    if (this.#room.bytes < 0) this.giveUp();
  }

  #take(bytes: number): void {
    this.#bytes += bytes;
    this.#room.bytes -= bytes;
  }
}
