// Pure: no I/O, no clock, no randomness.
/**
 * Finds what a late write can have overwritten. The keys that such a write may have are suspects. If a stage takes a
 * newer record of a suspect, the watch keeps that record, so that the stage can write it once more.
 */
import { watchedKeyBytes } from "../../limits.ts";
import type { RecordBuffer } from "../record_buffer.ts";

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
  /** True if it has run out of room, and has forgotten its records. */
  isFull = false;
  readonly #firstRecords: number;
  readonly #room: WatchRoom;
  #bytes = 0;

  /** The keys of the `firstRecords` of each stage are suspects. */
  constructor(id: string, room: WatchRoom, firstRecords = 0) {
    this.id = id;
    this.#room = room;
    this.#firstRecords = firstRecords;
  }

  get isUnstored(): boolean {
    return this.revision > this.storedRevision;
  }

  /** Notes the records of a call that its target can still apply. */
  suspect(writer: Writer, records: readonly KeyedRecord[]): void {
    this.revision++;
    const stage = this.#stageOf(writer);
    for (const record of records) this.#note(stage, record, true);
  }

  /** Notes records that a stage is about to write. */
  taken(writer: Writer, records: readonly KeyedRecord[]): void {
    if (this.#firstRecords === 0 && !this.stages.has(writer.name)) return;
    this.revision ||= 1;
    const stage = this.#stageOf(writer);
    for (const record of records) {
      this.#note(stage, record, stage.seen++ < this.#firstRecords);
    }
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
    return this.stages.getOrInsertComputed(
      writer.name,
      () => ({ writer, suspects: new Map(), kept: new Map(), seen: 0 }),
    );
  }

  #note(
    { suspects, kept }: WatchedStage,
    { key, buffer, index }: KeyedRecord,
    isSuspect: boolean,
  ): void {
    const first = suspects.get(key);
    if (this.isFull || first === undefined && !isSuspect) return;
    const { view } = buffer, lineage = buffer.lineageOf(index);
    const identity = `${view.ids.sequence(index)} ${lineage}`;
    if (first === undefined) {
      suspects.set(key, identity);
      this.#take(watchedKeyBytes + key.length);
    } else if (first !== identity) {
      const entry = `${key}\n${view.recordTypes[index]}`;
      const bytes = view.record(index), older = kept.get(entry);
      kept.delete(entry);
      kept.set(entry, { bytes, lineage });
      this.#take(
        bytes.length - (older?.bytes.length ?? -watchedKeyBytes - entry.length),
      );
    }
    if (this.#room.bytes >= 0) return;
    this.isFull = true;
    this.forget();
  }

  #take(bytes: number): void {
    this.#bytes += bytes;
    this.#room.bytes -= bytes;
  }
}
