/** SourceRouter and SourceService: sources push their records here. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  CreditRequest,
  CreditResponse,
  PushRequest,
  SourceRouterMethods,
} from "../../../../proto/messages/source.ts";
import { codecNamed } from "../../../../proto/schema.ts";
import { rawMethod, type Service } from "../../../../proto/service.ts";
import { pushService, sourceService } from "../../../../proto/services.ts";
import { requiredString } from "../../../base/options.ts";
import type { CallContext, Handlers } from "../../../core/net/rpc/handler.ts";
import { progressName } from "../../../core/flow/admission/progress_name.ts";
import type { Flow } from "../../../core/flow/front/flow.ts";
import { batchIn, readable } from "./batch_in.ts";
import { ackMessage, grantMessage, pressureMessage } from "./push_messages.ts";
import { PushReceiver, type PushWire } from "./push_receiver.ts";

export type RecordIntakePort = Pick<
  Flow,
  "openSource" | "requestCredits" | "heldPartitions"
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

  /** `caughtUp` resolves when this node knows every pipeline and offset that was confirmed. */
  constructor(
    intake: RecordIntakePort,
    caughtUp: () => Promise<void>,
  ) {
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
  ): Promise<MessageInit<CreditResponse>> {
    const { sourceId, pipelineId, requestedCredits } = request;
    requiredString("source_id", sourceId);
    const name = progressName(sourceId, pipelineId);
    const { partitions, producerId } = request;
    const heldPartitions = await this.#intake
      .heldPartitions(name, partitions, producerId);
    const { granted, available, expiresInMs, level } = this.#intake
      .requestCredits(sourceId, Number(requestedCredits), pipelineId);
    return {
      grantedCredits: BigInt(granted),
      totalAvailable: BigInt(available),
      expiresInMs: BigInt(Math.ceil(expiresInMs)),
      currentPressure: level,
      heldPartitions,
    };
  }
}

const pushRequest = codecNamed<PushRequest>("conveyor.source.PushRequest");

const wire: PushWire = {
  batchIn: (message) => batchIn(message, 0x0a, 0x12),
  notesIn: (message) => readable(() => pushRequest.decode(message)),
  acked: ackMessage,
  granted: grantMessage,
  pressed: pressureMessage,
};
