/** SourceRouter and SourceService: sources push their records here. */
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  CreditRequest,
  CreditResponse,
  PushRequest,
  SourceRouterMethods,
} from "../../../proto/messages/source.ts";
import { codecNamed } from "../../../proto/schema.ts";
import { rawMethod, type Service } from "../../../proto/service.ts";
import { pushService, sourceService } from "../../../proto/services.ts";
import { requiredString } from "../../base/options.ts";
import type { CallContext, Handlers } from "../../net/rpc/handler.ts";
import { progressName } from "../../records/flow/admission/progress_name.ts";
import type { Flow } from "../../records/flow/front/flow.ts";
import type { ClusterProducers } from "./data_plane_handler.ts";
import { batchIn, readable } from "./batch_in.ts";
import {
  ackMessage,
  grantMessage,
  pressureMessage,
  warningMessage,
} from "./push_messages.ts";
import { PushReceiver, type PushWire } from "./push_receiver.ts";

export type RecordIntakePort = Pick<
  Flow,
  "openSource" | "requestCredits" | "heldPartitions" | "numbers" | "turns"
>;

/** The methods for pushing. The messages of the stream stay bytes. */
interface PushMethods {
  readonly pushRecords: {
    readonly request: Uint8Array;
    readonly response: Uint8Array;
    readonly kind: "bidi";
  };
  readonly requestCredits: SourceRouterMethods["requestCredits"];
}

/** The two services for pushing, for the gRPC server. */
export const pushServices: readonly Service<PushMethods>[] = [
  pushService,
  sourceService,
]
  .map(({ name, methods }) => ({
    name,
    methods: {
      pushRecords: rawMethod(methods.pushRecords),
      requestCredits: methods.requestCredits,
    },
  }));

export class SourceHandler implements Required<Handlers<PushMethods>> {
  readonly #intake: RecordIntakePort;
  readonly #caughtUp: () => Promise<void>;
  readonly #producers: ClusterProducers | undefined;

  /** `caughtUp` resolves when this node knows every pipeline and offset that was confirmed. */
  constructor(
    intake: RecordIntakePort,
    caughtUp: () => Promise<void>,
    producers?: ClusterProducers,
  ) {
    this.#producers = producers;
    this.#intake = intake;
    this.#caughtUp = caughtUp;
  }

  async *pushRecords(
    requests: AsyncIterable<Uint8Array>,
    call: CallContext,
  ): AsyncGenerator<Uint8Array, void, void> {
    const stream = new PushReceiver(
      wire,
      (listener) => this.#intake.openSource(listener),
      requests,
      call,
      this.#caughtUp,
    );
    try {
      yield* stream.answers;
    } finally {
      stream.close();
    }
  }

  async requestCredits(
    request: CreditRequest,
    { peer }: CallContext,
  ): Promise<MessageInit<CreditResponse>> {
    const { sourceId, pipelineId, requestedCredits } = request;
    requiredString("source_id", sourceId);
    const name = progressName(sourceId, pipelineId);
    if (request.numberedPartition !== undefined) {
      this.#intake.turns.offers.withdraw(name, peer);
    }
    const heldPartitions = request.partitions.length === 0
      ? []
      : await this.#heldPartitions(name, request);
    const { granted, available, expiresInMs, level } = this.#intake
      .requestCredits(sourceId, Number(requestedCredits), pipelineId);
    return {
      grantedCredits: BigInt(granted),
      totalAvailable: BigInt(available),
      expiresInMs: BigInt(Math.ceil(expiresInMs)),
      currentPressure: level,
      heldPartitions,
      ...request.numberedPartition !== undefined &&
        this.#intake.numbers(
          name,
          request.numberedPartition,
          request.producerId,
        ),
    };
  }

  /** Routers ask each other without `numberedPartition`, so the question is not passed on twice. */
  async #heldPartitions(
    name: string,
    { partitions, producerId, numberedPartition }: CreditRequest,
  ): Promise<number[]> {
    const cluster = numberedPartition === undefined
      ? undefined
      : this.#producers;
    if (partitions.every((each) => cluster?.isOfLog(name, each))) {
      return partitions;
    }
    const claim = [name, partitions, producerId] as const;
    const [here, elsewhere = []] = await Promise.all([
      this.#intake.heldPartitions(...claim),
      cluster?.heldElsewhere(...claim, ""),
    ]);
    return [...new Set([...here, ...elsewhere])];
  }
}

const pushRequest = codecNamed<PushRequest>("conveyor.source.PushRequest");

const wire: PushWire = {
  batchIn: (message) => batchIn(message, 0x0a, 0x12),
  notesIn: (message) => readable(() => pushRequest.decode(message)),
  acked: ackMessage,
  granted: grantMessage,
  pressed: pressureMessage,
  warned: warningMessage,
};
