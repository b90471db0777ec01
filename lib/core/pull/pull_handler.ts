/**
 * SourceService for consumers: they pull the records of sink stages with the label
 * "conveyor/delivery" = "pull". Batches and acks stay bytes.
 */
import { AckRequestView } from "../../../proto/ack_request_view.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  AckResponse,
  PullRequest,
  SourceServiceMethods,
  WatermarkResponse,
} from "../../../proto/messages/source.ts";
import { rawCodec, type Service } from "../../../proto/service.ts";
import { sourceService } from "../../../proto/services.ts";
import { type CallMetadata, Code, ConveyorError } from "../../base/errors.ts";
import { relayedKey } from "../../base/metadata_keys.ts";
import { requiredString } from "../../base/options.ts";
import type { ReplicatedState } from "../cluster/consensus/replicated_state.ts";
import type { CallContext, Handlers } from "../net/rpc/handler.ts";
import { asMalformed } from "../net/rpc/malformed.ts";

/** Watermarks in one answer. More are refused, as clients accept no larger message. */
const watermarksAtOnceMax = 50_000;

/** A received acknowledgement. */
export interface ReceivedAcks {
  /** A serialized AckRequest. */
  readonly request: Uint8Array;
  /** Its decoded view. Valid until the next await. */
  readonly acks: AckRequestView;
}

/** The records to pull. `relayed` means that another node asks for its own consumer. */
export interface PullSupplyPort {
  /** Serialized batches, until the consumer leaves. NotFound if there is no such source. */
  pull(
    request: PullRequest,
    relayed: boolean,
    signal: AbortSignal,
  ): AsyncIterable<Uint8Array>;
  /** Applies acks and returns the number of settled records. */
  acknowledge(
    received: ReceivedAcks,
    relayed: boolean,
    signal: AbortSignal,
  ): Promise<number>;
}

/** The methods for pulling. Records and acks stay bytes. */
interface PullMethods {
  readonly pullRecords: {
    readonly request: PullRequest;
    readonly response: Uint8Array;
    readonly kind: "server_stream";
  };
  readonly acknowledge: {
    readonly request: Uint8Array;
    readonly response: AckResponse;
    readonly kind: "unary";
  };
  readonly getWatermark: SourceServiceMethods["getWatermark"];
}

const { name, methods } = sourceService;

/** The part of SourceService for pulling. */
export const pullService: Service<PullMethods> = {
  name,
  methods: {
    pullRecords: { ...methods.pullRecords, response: rawCodec },
    acknowledge: { ...methods.acknowledge, request: rawCodec },
    getWatermark: methods.getWatermark,
  },
};

export class PullHandler implements Required<Handlers<PullMethods>> {
  readonly #supply: PullSupplyPort;
  readonly #replicated: Pick<ReplicatedState, "upToDate">;
  readonly #view: AckRequestView = new AckRequestView();

  constructor(
    supply: PullSupplyPort,
    replicated: Pick<ReplicatedState, "upToDate">,
  ) {
    this.#supply = supply;
    this.#replicated = replicated;
  }

  async *pullRecords(
    request: PullRequest,
    { signal, metadata }: CallContext,
  ): AsyncGenerator<Uint8Array, void, void> {
    requiredString("source_id", request.sourceId);
    requiredString("consumer_id", request.consumerId);
    yield* this.#supply.pull(request, isRelayed(metadata), signal);
  }

  async acknowledge(
    request: Uint8Array,
    { signal, metadata }: CallContext,
  ): Promise<MessageInit<AckResponse>> {
    const acks = readAcks(this.#view, request);
    requiredString("source_id", acks.sourceId);
    requiredString("consumer_id", acks.consumerId);
    const settled = await this.#supply.acknowledge(
      { request, acks },
      isRelayed(metadata),
      signal,
    );
    return { acknowledged: BigInt(settled) };
  }

  /** Of all sources. If there are too many, CheckpointService has those of a single one. */
  async getWatermark(
    _request: object,
    { signal }: CallContext,
  ): Promise<MessageInit<WatermarkResponse>> {
    const { watermarks } = await this.#replicated.upToDate(signal);
    if (watermarks.size > watermarksAtOnceMax) {
      throw new ConveyorError(
        Code.ResourceExhausted,
        `Cannot list all watermarks: there are ${watermarks.size}, and one answer has ` +
          `at most ${watermarksAtOnceMax}; ask CheckpointService for a single source`,
      );
    }
    return { watermarks: watermarks.all() };
  }
}

function isRelayed(metadata: CallMetadata): boolean {
  return metadata[relayedKey] !== undefined;
}

function readAcks(view: AckRequestView, request: Uint8Array): AckRequestView {
  try {
    return view.reset(request).addResponse();
  } catch (cause) {
    throw asMalformed(cause, "read an acknowledgement");
  }
}
