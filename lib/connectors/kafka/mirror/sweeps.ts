/**
 * The removals of old keys that wait, so that their topics are read together. A sweep must run before the next
 * message of its topic, because positions never go down in a partition.
 */
import { quote } from "../../../base/errors.ts";
import { mirrorTablesAtOnce } from "../../shared/mirror/limits.ts";
import { kafkaMirrorKeyBytesMax } from "../limits.ts";
import type { Stamp } from "./stamp.ts";
import type { KafkaTarget } from "./target.ts";
import type { Partition } from "./topics.ts";

export interface Sweep {
  /** The record that has asked for it. */
  readonly index: number;
  readonly partitions: readonly Partition[];
  readonly isOld: (stamp: Stamp | undefined) => boolean;
  /** Queues the tombstones. */
  remove(partition: Partition, keys: Iterable<string>): Promise<void>;
}

export class Sweeps {
  readonly #target: KafkaTarget;
  /** By topic, in the order of their records. */
  readonly #waiting = new Map<string, Sweep>();

  constructor(target: KafkaTarget) {
    this.#target = target;
  }

  has(topic: string): boolean {
    return this.#waiting.has(topic);
  }

  async add(topic: string, sweep: Sweep): Promise<void> {
    if (this.#waiting.set(topic, sweep).size >= mirrorTablesAtOnce) {
      await this.run();
    }
  }

  async run(): Promise<void> {
    const { session, producer } = this.#target, [topic] = this.#waiting.keys();
    if (topic === undefined) return;
    await producer.flush();
    await session.takeTime(
      `removing old keys from the topic ${quote(topic)}`,
      this.#removeAll([...this.#waiting.values()]),
    );
    this.#waiting.clear();
  }

  /** The partitions share the memory for keys. A partition with too many is read again, alone. */
  async #removeAll(sweeps: readonly Sweep[]): Promise<void> {
    const { changes } = this.#target.producer, { index } = changes;
    const all = sweeps.flatMap((sweep) =>
      sweep.partitions.map((partition) => ({ sweep, partition }))
    );
    const bytesMax = kafkaMirrorKeyBytesMax /
      Math.max(all.length, mirrorTablesAtOnce);
    const found = await Promise.allSettled(
      all.map(({ sweep, partition: { log } }) =>
        Array.fromAsync(log.oldKeys(sweep.isOld, bytesMax, false))
      ),
    );
    for (const [n, { sweep, partition }] of all.entries()) {
      const few = found[n]!;
      // The cursor names the table of an error, and tells the producer which records are complete.
      changes.moveTo(sweep.index);
      if (few.status === "rejected") throw few.reason;
      const passes = few.value.length > 0
        ? few.value
        : partition.log.oldKeys(sweep.isOld);
      for await (const keys of passes) await sweep.remove(partition, keys);
    }
    if (index < changes.batch.count) changes.moveTo(index);
    else changes.index = index;
  }
}
