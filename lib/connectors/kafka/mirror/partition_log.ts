/** Reads back what a partition has: its last message, the last messages of keys, and its old keys. */
import { returnBytes } from "../../../base/byte_pool.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import { tombstoneName } from "../../../core/records/tombstone.ts";
import { mirrorStop } from "../../shared/mirror/stops.ts";
import { bufferOf } from "../../shared/connection/node_buffer.ts";
import { damageWords } from "../damaged_batch.ts";
import type { SourceOptions } from "../definition.ts";
import { FetchedRecords } from "../fetched_records.ts";
import { kafkaMirrorHeldBytesMax, kafkaMirrorKeyBytesMax } from "../limits.ts";
import { murmur2 } from "../outgoing_messages.ts";
import { offsetTime } from "../requests.ts";
import type { Leader } from "../topic_client.ts";
import type { MirrorClient } from "./mirror_client.ts";
import { exactHeader, type Stamp, stampHeader, stampOf } from "./stamp.ts";
import { ProtocolError } from "../wire/errors.ts";

export interface PartitionPlace {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  /** The producer keeps it current. */
  leader: Leader;
}

export interface StoredMessage {
  readonly stamp: Stamp | undefined;
  /** Undefined for a tombstone. */
  readonly value: Uint8Array | undefined;
  readonly exact: string | undefined;
}

const firstId = { sourceId: "", partition: 0, sequenceNumber: 1n };
const noStage = { pipelineId: "", stageId: "" };
/** The memory of an entry in a set, beside its text. */
const entryBytes = 64;

export class PartitionLog {
  readonly place: PartitionPlace;
  readonly #client: MirrorClient;

  constructor(client: MirrorClient, place: PartitionPlace) {
    this.#client = client;
    this.place = place;
  }

  /** Undefined if the partition is empty. */
  async last(): Promise<Pick<StoredMessage, "stamp"> | undefined> {
    for await (const [from, to] of this.#backwards(1)) {
      let last: BatchView | undefined;
      for await (const batch of this.#read(from, to)) last = batch;
      if (last) {
        return { stamp: stampOf(last.metadata(last.count - 1)[stampHeader]) };
      }
    }
    return undefined;
  }

  /**
   * Finds the last message of each key, or undefined if it has none. If they are too large together, the
   * last keys are left out of the result.
   */
  async lastOf(
    keys: readonly string[],
  ): Promise<Map<string, StoredMessage | undefined>> {
    const found = new Map<string, StoredMessage | undefined>(
      keys.map((key) => [key, undefined]),
    );
    const kept = [...found.keys()], open = new Set(kept);
    const sizeOf = (key: string) => found.get(key)?.value?.length ?? 0;
    let heldBytes = 0;
    for await (const [from, to] of this.#backwards(1_024)) {
      for await (const batch of this.#read(from, to)) {
        for (let i = 0; i < batch.count; i++) {
          const key = keyText(batch.key(i));
          if (!open.has(key)) continue;
          heldBytes -= sizeOf(key);
          found.set(key, messageOf(batch, i));
          heldBytes += sizeOf(key);
          while (heldBytes > kafkaMirrorHeldBytesMax && kept.length > 1) {
            const dropped = kept.pop()!;
            heldBytes -= sizeOf(dropped);
            found.delete(dropped);
            open.delete(dropped);
          }
        }
      }
      for (const key of open) if (found.get(key)) open.delete(key);
      if (open.size === 0) break;
    }
    return found;
  }

  /**
   * Yields the keys whose last message is old, and is no tombstone. Old messages lie before new ones. If
   * the keys need too much memory, each pass over the partition takes those with some bits in their hash.
   * Without `maySplit`, it then yields nothing.
   */
  async *oldKeys(
    isOld: (stamp: Stamp | undefined) => boolean,
    bytesMax = kafkaMirrorKeyBytesMax,
    maySplit = true,
  ): AsyncGenerator<Iterable<string>> {
    const [from, to] = await this.#bounds();
    const passes = [{ mask: 0, bits: 0 }];
    for (let pass; (pass = passes.pop());) {
      const keys = new Map<string, number>();
      let heldBytes = 0;
      const drop = (key: string): void => {
        if (keys.delete(key)) heldBytes -= key.length + entryBytes;
      };
      reading: for await (const batch of this.#read(from, to)) {
        const { view, keys: { starts, ends } } = batch;
        for (let i = 0; i < batch.count; i++) {
          // The low bits of the hash have chosen the partition.
          const hash = murmur2(view, starts[i]!, ends[i]!) >>> 12;
          if ((hash & pass.mask) !== pass.bits) continue;
          const key = keyText(batch.key(i)), metadata = batch.metadata(i);
          drop(key);
          if (!isOld(stampOf(metadata[stampHeader]))) {
            if (keys.size === 0) break reading;
          } else if (key !== "" && !(tombstoneName in metadata)) {
            keys.set(key, hash);
            heldBytes += key.length + entryBytes;
          }
          if (heldBytes <= bytesMax || pass.mask >= 0xffff) continue;
          if (!maySplit) return;
          const bit = pass.mask + 1;
          pass.mask |= bit;
          passes.push({ mask: pass.mask, bits: pass.bits | bit });
          for (const [each, hash] of keys) if (hash & bit) drop(each);
        }
      }
      yield keys.keys();
    }
  }

  /** Yields ranges of offsets that double in size, from the end of the partition to its start. */
  async *#backwards(size: number): AsyncGenerator<readonly [number, number]> {
    const [first, end] = await this.#bounds();
    for (let to = end; to > first; to -= size, size *= 2) {
      yield [Math.max(first, to - size), to];
    }
  }

  /** Yields the messages of the range. Others can follow, up to the end of the broker's answer. */
  async *#read(from: number, to: number): AsyncGenerator<BatchView> {
    const { topic, topicId, partition, leader } = this.place;
    const options = {
      topic,
      tombstones: "keep",
      record_type: "",
    } as SourceOptions;
    const records = new FetchedRecords(options, noStage, partition, "");
    for (let offset = from; offset < to;) {
      const position = { epoch: -1, offset };
      const asked = {
        topic: { name: topic, id: topicId },
        partition,
        leaderEpoch: leader.epoch,
        position,
      };
      const answer = await this.#client.fetch(leader.address, asked);
      if (answer.kind === "damaged") {
        throw mirrorStop(
          `${damageWords(topic, partition, offset, answer.nextOffset)}. ` +
            'Make an intact replica the leader, or delete the topic and run "conveyor recopy"',
        );
      }
      if (answer.kind === "missing") {
        throw new ProtocolError("OFFSET_OUT_OF_RANGE");
      }
      if (answer.kind === "nothing") {
        throw new ProtocolError("OFFSET_NOT_AVAILABLE");
      }
      for (records.load(answer, position); records.hasNext;) {
        const event = records.next();
        if (event.kind !== "records") continue;
        const batch = new BatchView(event.batch.serialize(firstId));
        event.batch.release();
        yield batch;
      }
      returnBytes(answer.bytes);
      offset = answer.next.offset;
    }
  }

  async #bounds(): Promise<readonly [first: number, end: number]> {
    const end = await this.#offsetAt(offsetTime.latest);
    return [end && await this.#offsetAt(offsetTime.earliest), end];
  }

  #offsetAt(timestamp: bigint): Promise<number> {
    const { topic: name, partition: partitionIndex, leader } = this.place;
    return this.#client.offsetAt(
      leader.address,
      { name, partitionIndex, currentLeaderEpoch: leader.epoch, timestamp },
    );
  }
}

/** One character for each byte, so that any key can be written again. */
export function keyText(key: Uint8Array): string {
  return bufferOf(key).toString("latin1");
}

function messageOf(batch: BatchView, i: number): StoredMessage {
  const metadata = batch.metadata(i);
  return {
    stamp: stampOf(metadata[stampHeader]),
    value: tombstoneName in metadata ? undefined : batch.payload(i).slice(),
    exact: metadata[exactHeader],
  };
}
