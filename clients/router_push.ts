/** Pushes through `conveyor.source.SourceRouter`, the service of routers. */
import { systemClock } from "../lib/base/clock.ts";
import type { Transport } from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { ProducerTraits } from "../proto/messages/common.ts";
import type { PushRequest, PushResponse } from "../proto/messages/source.ts";
import { pushService } from "../proto/services.ts";
import type { PushBatch } from "./push_ledger.ts";
import type { PushAnswer, PushCredit, PushWire } from "./push_wire.ts";

const { methods } = pushService;

export class RouterPush implements PushWire {
  readonly #sourceId: string;
  readonly #producerId: string;
  readonly #traits: () => MessageInit<ProducerTraits>;

  constructor(
    sourceId: string,
    producerId: string,
    traits: () => MessageInit<ProducerTraits>,
  ) {
    this.#sourceId = sourceId;
    this.#producerId = producerId;
    this.#traits = traits;
  }

  async *open(
    transport: Transport,
    batches: AsyncIterable<PushBatch>,
    signal: AbortSignal,
  ): AsyncGenerator<PushAnswer, void, void> {
    const requests = this.#requestsOf(batches);
    const options = { signal };
    for await (
      const answer of transport.stream(methods.pushRecords, requests, options)
    ) yield answerIn(answer);
  }

  async *#requestsOf(
    batches: AsyncIterable<PushBatch>,
  ): AsyncGenerator<MessageInit<PushRequest>, void, void> {
    // Sent in the first message of a stream only.
    let head: MessageInit<PushRequest> = {
      producerId: this.#producerId,
      traits: this.#traits(),
    };
    for await (const { givenUp = [], ...batch } of batches) {
      yield { batch, givenUp, ...head };
      head = {};
    }
  }

  async askForCredit(
    transport: Transport,
    records: number,
    signal: AbortSignal,
  ): Promise<PushCredit> {
    const { message } = await transport.unary(
      methods.requestCredits,
      { sourceId: this.#sourceId, requestedCredits: BigInt(records) },
      { signal },
    );
    const { grantedCredits, expiresInMs } = message;
    return {
      credits: grantedCredits,
      expiresAtMs: expiresInMs === 0n
        ? 0n
        : BigInt(Math.floor(systemClock.nowMs())) + expiresInMs,
    };
  }
}

function answerIn(
  { ack, backpressure, credits }: PushResponse,
): PushAnswer {
  if (ack) {
    return { kind: "acks", batchId: ack.batchId, acks: ack.recordAcks };
  }
  if (credits) return { kind: "credit", ...credits };
  if (!backpressure) return undefined;
  const { pause, recommendedBatchSize, resumeAfterMs } = backpressure;
  return {
    kind: "pressure",
    pauseMs: resumeAfterMs > 0n ? Number(resumeAfterMs) : pause ? Infinity : 0,
    batchRecords: recommendedBatchSize || undefined,
  };
}
