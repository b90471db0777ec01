/**
 * The load: a topic in which each order goes through its steps within a few ticks, and then never
 * changes again. So no later message mends a row that a late write has set back.
 */
import { Buffer } from "node:buffer";
import { setTimeout as delay } from "node:timers/promises";
import { Producer } from "@platformatic/kafka";
import { until } from "../../../fixtures/time/until.ts";
import type { KafkaServer } from "../../../fixtures/servers/kafka.ts";

export interface Order {
  readonly id: number;
  readonly step: number;
}

export const partitions = 6;
export const lastStep = 3;
/** The pace of the load. Faults last for ticks, so a busy machine does not shorten them. */
const tickMs = 100;
const ticksBetweenSteps = 5;
const ordersInTick = 2;

export class Orders implements AsyncDisposable {
  /** The last step that the broker has acked, by the id of the order. */
  readonly steps: Map<number, number> = new Map();
  readonly #topic: string;
  readonly #producer: Producer;
  readonly #producing: Promise<void>;
  #tick = 0;
  #isStopped = false;

  constructor(kafka: KafkaServer, topic: string) {
    this.#topic = topic;
    this.#producer = new Producer({ ...kafka.client, idempotent: true });
    this.#producing = this.#produce();
  }

  /** The id of the next new order. */
  get nextId(): number {
    return this.#tick * ordersInTick;
  }

  /** The id of the first order that starts after the present orders have ended. */
  get laterId(): number {
    return this.nextId + lastStep * ticksBetweenSteps * ordersInTick;
  }

  /** Resolves when the messages of this many further ticks are in the topic. */
  ticks(count: number): Promise<void> {
    const tick = this.#tick + count;
    return until(() => this.#tick >= tick);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#producing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #produce(): Promise<void> {
    for (; !this.#isStopped; this.#tick++) {
      const orders = ordersAt(this.#tick);
      const messages = orders.map((order) => ({
        topic: this.#topic,
        partition: order.id % partitions,
        key: Buffer.from(`${order.id}`),
        value: Buffer.from(JSON.stringify(order)),
      }));
      await Promise.all([this.#producer.send({ messages }), delay(tickMs)]);
      for (const { id, step } of orders) this.steps.set(id, step);
    }
    await this.#producer.close();
  }
}

function ordersAt(tick: number): Order[] {
  const orders: Order[] = [];
  for (let step = 0; step <= lastStep; step++) {
    const first = (tick - step * ticksBetweenSteps) * ordersInTick;
    for (let id = first; id >= 0 && id < first + ordersInTick; id++) {
      orders.push({ id, step });
    }
  }
  return orders;
}
