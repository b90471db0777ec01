/**
 * Pushes through `conveyor.sidecar.SidecarDataPlane`, the service of sidecars. Routers serve it
 * too, for sources that know no other. A record that was refused for now is sent again. Credit
 * comes by itself and does not expire.
 */
import type { Transport } from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { ProducerTraits } from "../proto/messages/common.ts";
import {
  AckStatus as PodAckStatus,
  type PushRecordsRequest,
  type PushRecordsResponse,
} from "../proto/messages/sidecar.ts";
import { AckStatus } from "../proto/messages/source.ts";
import { sidecarDataService } from "../proto/services.ts";
import type { PushBatch } from "./push_ledger.ts";
import type { PushAck, PushAnswer, PushWire } from "./push_wire.ts";

const { methods } = sidecarDataService;

export class SidecarPush implements PushWire {
  readonly #sourceId: string;
  readonly #pipelineId: string;
  readonly #producerId: string;
  readonly #traits: () => MessageInit<ProducerTraits>;

  /** An empty `pipelineId` selects every pipeline that takes the source. */
  constructor(
    sourceId: string,
    pipelineId: string,
    producerId: string,
    traits: () => MessageInit<ProducerTraits>,
  ) {
    this.#sourceId = sourceId;
    this.#pipelineId = pipelineId;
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
  ): AsyncGenerator<MessageInit<PushRecordsRequest>, void, void> {
    yield {
      init: {
        sourceId: this.#sourceId,
        pipelineId: this.#pipelineId,
        producerId: this.#producerId,
      },
    };
    // Sent with the first batch of a stream only.
    let traits: MessageInit<ProducerTraits> | undefined = this.#traits();
    for await (const { givenUp = [], ...batch } of batches) {
      yield { batch, givenUp, traits };
      traits = undefined;
    }
  }
}

function answerIn(
  { ack, backpressure, credits, trouble }: PushRecordsResponse,
): PushAnswer {
  if (ack) {
    const { batchId, recordAcks } = ack;
    return {
      kind: "acks",
      batchId,
      acks: recordAcks.map(({ recordId, status, error, duplicate }) => ({
        recordId,
        status: duplicate ? AckStatus.Duplicate : statuses[status],
        errorMessage: error,
      })),
    };
  }
  if (credits) {
    const { granted, bufferBytes } = credits;
    return { kind: "credit", credits: granted, expiresAtMs: 0n, bufferBytes };
  }
  if (trouble) return { kind: "trouble", reason: trouble.reason };
  if (!backpressure) return undefined;
  const { pause, waitMs } = backpressure;
  return {
    kind: "pressure",
    pauseMs: waitMs > 0 ? waitMs : pause ? Infinity : 0,
    batchRecords: undefined,
  };
}

const statuses: Readonly<Record<PodAckStatus, PushAck["status"]>> = {
  [PodAckStatus.Unspecified]: AckStatus.Unspecified,
  [PodAckStatus.Success]: AckStatus.Accepted,
  [PodAckStatus.Failed]: AckStatus.Rejected,
  [PodAckStatus.Retry]: "again",
};
