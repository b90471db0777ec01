/** Gives each push stream and each Push call to the flow of this sidecar or to a router, by the place of its source. */
import type { MessageInit } from "../../proto/codec.ts";
import type {
  CreditRequest,
  CreditResponse,
  PushEventsResponse,
  PushRequest,
} from "../../proto/messages/source.ts";
import { RecordView } from "../../proto/record_view.ts";
import { rawMethod } from "../../proto/service.ts";
import { pushService, sidecarDataService } from "../../proto/services.ts";
import { WireReader } from "../../proto/wire.ts";
import { WireWriter } from "../../proto/wire_writer.ts";
import { systemClock } from "../base/clock.ts";
import { requiredString } from "../base/options.ts";
import { onlyItem } from "../core/net/only_item.ts";
import type { CallContext } from "../core/net/rpc/handler.ts";
import { readBatch } from "../core/flow/admission/waiting_batches.ts";
import {
  type EventFlow,
  EventIntake,
} from "../router/handlers/source/events/event_intake.ts";
import { readEvents } from "../router/handlers/source/events/event_request.ts";
import { batchIn, readable } from "../router/handlers/source/batch_in.ts";
import { initIn } from "../router/handlers/source/data_plane_handler.ts";
import { grantMessage } from "../router/handlers/source/push_messages.ts";
import {
  type RecordIntakePort,
  SourceHandler,
} from "../router/handlers/source/source_handler.ts";
import { AdvancedCredit } from "./advanced_credit.ts";
import type { PassedEvents } from "./passed_events.ts";
import type { PodProducers } from "./pod_producers.ts";
import type { ProducerStream } from "./producer_stream.ts";
import type { RouterPass } from "./router_pass.ts";
import type { SidecarOffsets } from "./sidecar_offsets.ts";
import type { SourcePlaces } from "./source_places.ts";

/** Credit of a stream that has not named its source yet. More follows after its first record. */
const advancedCreditRecords = 2_000;
/** That credit outlasts every stream. */
const advancedCreditMs = 100 * 365 * 86_400_000;

const { pushRecords, requestCredits } = pushService.methods;
const routerPush = rawMethod(pushRecords);
const planePush = rawMethod(sidecarDataService.methods.pushRecords);
/** The first byte of an answer with acks, in both protocols. */
const ackTag = 0x0a;

type Messages = AsyncIterable<Uint8Array>;
type Notes = Pick<PushRequest, "producerId" | "traits">;

export interface PodPushesParts {
  readonly flow: RecordIntakePort & EventFlow;
  readonly offsets: Pick<SidecarOffsets, "expect">;
  readonly places: SourcePlaces;
  readonly producers: PodProducers;
  readonly pass: RouterPass;
  readonly passedEvents: PassedEvents;
  /** The largest credit of a stream in this flow. */
  readonly windowRecords: number;
}

export class PodPushes {
  /** How many messages with acks have come from routers. */
  passedAcks = 0;
  readonly #parts: PodPushesParts;
  readonly #own: SourceHandler;
  readonly #events: EventIntake;
  readonly #advance: number;
  readonly #view = new RecordView();

  constructor(parts: PodPushesParts) {
    this.#parts = parts;
    this.#own = new SourceHandler(parts.flow, () => Promise.resolve());
    this.#events = new EventIntake(parts.flow);
    const half = Math.ceil(parts.windowRecords / 2);
    this.#advance = Math.min(advancedCreditRecords, half);
  }

  /** SourceRouter.Push. When a source moves or the sidecar stops, a call counts as a stream with one message. */
  async push(
    message: Uint8Array,
    call: CallContext,
  ): Promise<PushEventsResponse> {
    const { producers } = this.#parts;
    const stream = producers.open(onlyItem(message), call);
    try {
      const answer = await this.#pushEvents(message, stream);
      if (stream.place === "router") this.passedAcks++;
      return answer;
    } catch (error) {
      throw stream.errorFor(error);
    } finally {
      producers.close(stream);
    }
  }

  async #pushEvents(
    message: Uint8Array,
    stream: ProducerStream,
  ): Promise<PushEventsResponse> {
    const request = readEvents(message);
    await stream.enter(request.sourceId, "", "recent");
    stream.requireWhole();
    return stream.place === "pod"
      ? this.#events.push(request, stream.call.signal)
      : this.#parts.passedEvents.push(request, stream.call);
  }

  /** SidecarDataPlane.PushRecords. `own` is the handler of this flow. */
  async *pushToPlane(
    requests: Messages,
    call: CallContext,
    own: (requests: Messages, call: CallContext) => Messages,
  ): Messages {
    const { producers, pass } = this.#parts;
    const stream = producers.open(requests, call);
    try {
      const first = await stream.next();
      if (first.done) return stream.requireWhole();
      const { sourceId, pipelineId } = initIn(first.value).init;
      await stream.enter(sourceId, pipelineId);
      stream.unread(first.value);
      yield* stream.place === "pod"
        ? own(stream, stream.call)
        : this.#counted(pass.stream(planePush, stream, stream.call));
      stream.requireWhole();
    } catch (error) {
      throw stream.errorFor(error);
    } finally {
      producers.close(stream);
    }
  }

  /** PushRecords of SourceRouter and SourceService. */
  async *pushRecords(requests: Messages, call: CallContext): Messages {
    const { producers, pass } = this.#parts;
    const stream = producers.open(requests, call);
    try {
      const notes = yield* this.#untilSource(stream);
      if (notes === undefined) return stream.requireWhole();
      const credit = new AdvancedCredit(this.#advance);
      const messages = this.#messagesOf(stream, notes, credit);
      const answers = stream.place === "pod"
        ? this.#own.pushRecords(messages, stream.call)
        : this.#counted(pass.stream(routerPush, messages, stream.call));
      for await (const answer of answers) {
        const rest = credit.repaid(answer);
        if (rest) yield rest;
      }
      stream.requireWhole();
    } catch (error) {
      throw stream.errorFor(error);
    } finally {
      producers.close(stream);
    }
  }

  async requestCredits(
    request: CreditRequest,
    call: CallContext,
  ): Promise<MessageInit<CreditResponse>> {
    const { sourceId, pipelineId } = request;
    requiredString("source_id", sourceId);
    const { places, pass } = this.#parts;
    return await places.find(sourceId, pipelineId) === "pod"
      ? this.#own.requestCredits(request)
      : pass.unary(requestCredits, request, call);
  }

  async *#counted(answers: Messages): Messages {
    for await (const answer of answers) {
      if (answer[0] === ackTag) this.passedAcks++;
      yield answer;
    }
  }

  /** Answers until a message names a source. Returns what the earlier ones said, or undefined if the stream ends first. */
  async *#untilSource(
    stream: ProducerStream,
  ): AsyncGenerator<Uint8Array, Notes | undefined, void> {
    const notes: Notes = { producerId: "" };
    // The flow pays back only one advance, so it is never renewed.
    yield grantMessage(this.#advance, systemClock.nowMs() + advancedCreditMs);
    for (;;) {
      const next = await stream.next();
      if (next.done) return undefined;
      const { sourceIds, batchId, producerId, traits } = this.#read(next.value);
      notes.producerId = producerId || notes.producerId;
      notes.traits = traits ?? notes.traits;
      if (sourceIds.size > 0) {
        await this.#enter(stream, next.value, notes);
        stream.unread(next.value);
        return notes;
      }
      if (batchId === undefined) continue;
      yield pushRecords.response.encode({ ack: { batchId } });
    }
  }

  async *#messagesOf(
    stream: ProducerStream,
    notes: Notes,
    credit: AdvancedCredit,
  ): Messages {
    const { place } = stream;
    yield pushRecords.request.encode(notes);
    for await (const message of stream) {
      // One stream can have several sources, and a later one may need a router.
      if (place === "pod") await this.#enter(stream, message, notes);
      if (stream.place !== place) return stream.leave();
      yield* credit.covered(message, stream.call.signal);
    }
  }

  async #enter(
    stream: ProducerStream,
    message: Uint8Array,
    { traits }: Notes,
  ): Promise<void> {
    const { sourceIds, partition } = this.#read(message);
    // Such a producer may open a stream for each event, and must not wait for routers that are away.
    const hasNoOffset = traits?.findsNumbers === false &&
      partition === traits.freshPartition;
    for (const sourceId of sourceIds) {
      if (sourceId === "" || !await stream.enter(sourceId)) continue;
      if (stream.place === "router") return;
      if (hasNoOffset) continue;
      await this.#parts.offsets.expect(sourceId, stream.call.signal);
    }
  }

  /** Reads a message without decoding its records. `partition` is that of the first record, or -1. */
  #read(message: Uint8Array): Notes & {
    readonly sourceIds: ReadonlySet<string>;
    readonly batchId: string | undefined;
    readonly partition: number;
  } {
    const batch = batchIn(message, 0x0a, 0x12), view = this.#view;
    readBatch(view, message, batch?.start ?? 0, batch?.end ?? 0);
    const { producerId, traits, givenUp } = readable(() =>
      pushRecords.request.decode(withoutBatch(message))
    );
    const sourceIds = new Set(view.ids.sourceIds.slice(0, view.count));
    for (const { sourceId } of givenUp) sourceIds.add(sourceId);
    const partition = view.count > 0 ? view.ids.partitions[0]! : -1;
    const batchId = batch && view.batchId;
    return { producerId, traits, sourceIds, batchId, partition };
  }
}

function withoutBatch(message: Uint8Array): Uint8Array {
  const reader = new WireReader(message), rest = new WireWriter();
  while (reader.pos < reader.end) {
    const start = reader.pos, tag = reader.tag();
    reader.skip(tag & 7, tag >>> 3);
    if (tag !== 0x0a) rest.raw(message.subarray(start, reader.pos));
  }
  return rest.finish();
}
