/** Sends seeded orders in each way that a router takes them. A sender repeats its orders until they are acked. */
import { Buffer } from "node:buffer";
import { setTimeout as delay } from "node:timers/promises";
import { SourceClient } from "@conveyor/grpc";
import { Producer } from "@platformatic/kafka";
import { assertEquals } from "@std/assert";
import { eventCaller } from "../../fixtures/services/event_caller.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import { until } from "../../fixtures/time/until.ts";
import { Chance } from "../../simulation/chance.ts";
import type { KafkaServer } from "../../fixtures/servers/kafka.ts";

/** It has no id, so only its idempotency key tells it from an equal order. */
export interface Order {
  readonly at: string;
  readonly shop: string | null;
  readonly total: number | null;
}

/** `round` counts the calls of a sender. */
type Send = (texts: readonly string[], round: number) => Promise<unknown>;

/** The pace of the load. */
const roundMs = 200;
/** After this time, a caller gives up on a router and sends the same orders to the next one. */
const patienceMs = 2_000;

export class Senders implements AsyncDisposable {
  readonly acked: Order[] = [];
  readonly #owned = new AsyncDisposableStack();
  readonly #running: Promise<void>[] = [];
  #isStopped = false;

  toKafka(kafka: KafkaServer, topic: string, partition: number): void {
    const producer = new Producer({ ...kafka.client, idempotent: true });
    this.#owned.defer(() => producer.close());
    const messageOf = (text: string) => ({
      topic,
      partition,
      value: Buffer.from(text),
    });
    this.#start((texts) => producer.send({ messages: texts.map(messageOf) }));
  }

  toFile(path: string): void {
    this.#start((texts) =>
      Deno.writeTextFile(path, `${texts.join("\n")}\n`, { append: true })
    );
  }

  toWebhooks(addresses: readonly string[]): void {
    this.#start(inTurns(addresses.map((address) => async (texts, round) => {
      const answer = await fetch(`http://${address}`, {
        method: "POST",
        headers: { "Idempotency-Key": `request-${round}` },
        body: texts.join("\n"),
        signal: AbortSignal.timeout(patienceMs),
      });
      assertEquals(await answer.json(), { accepted: texts.length });
    })));
  }

  /** Calls the unary Push for the source "numbers". */
  async toCalls(urls: readonly string[]): Promise<void> {
    const callers = await Promise.all(
      urls.map(async (url) => this.#owned.use(await eventCaller(url))),
    );
    this.#start(inTurns(callers.map((caller) => (texts, round) =>
      caller.push(
        texts.map((text, at) => ({ text, idempotencyKey: `${round}-${at}` })),
        patienceMs,
      )
    )));
  }

  /** The client repeats by itself. "numbered" gives sequence numbers, and "fresh" lets it draw keys. */
  async toStream(
    urls: readonly string[],
    source: "fresh" | "numbered",
  ): Promise<void> {
    const client = this.#owned.use(await SourceClient.connect(urls, source));
    let last = 0n;
    const recordOf = (text: string) =>
      source === "fresh" ? { text } : { text, id: { sequenceNumber: ++last } };
    this.#start((texts) => client.push(texts.map(recordOf)));
  }

  /** Each sender ends with an order of its own shop, "last N". Returns the number of senders. */
  async finish(): Promise<number> {
    this.#isStopped = true;
    return (await Promise.all(this.#running)).length;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    return this.#owned.disposeAsync();
  }

  #start(send: Send): void {
    const running = this.#run(send, this.#running.length);
    // `finish` reports the error.
    running.catch(() => {});
    this.#running.push(running);
  }

  async #run(send: Send, sender: number): Promise<void> {
    const chance = new Chance(testSeed, `sender ${sender}`);
    let round = 0;
    const deliver = async (orders: readonly Order[]) => {
      await send(orders.map((it) => JSON.stringify(it)), round++);
      this.acked.push(...orders);
    };
    while (!this.#isStopped) {
      const length = 1 + chance.below(20);
      await deliver(Array.from({ length }, () => orderOf(chance)));
      await delay(roundMs);
    }
    await deliver([{ ...orderOf(chance), shop: `last ${sender}` }]);
  }
}

/** There are few rows, so all routers change the same ones. */
function orderOf(chance: Chance): Order {
  return {
    at: new Date(Date.UTC(2026, 2, 1) + chance.below(180_000)).toJSON(),
    shop: chance.pick(["north", "south", "west", null]),
    total: chance.happens(0.1) ? null : (chance.below(90_000) - 500) / 100,
  };
}

/** Each attempt goes to the next router. */
function inTurns(sends: readonly Send[]): Send {
  let turn = 0;
  return (texts, round) =>
    until(() =>
      sends[turn++ % sends.length]!(texts, round).then(() => true, () => false)
    );
}
