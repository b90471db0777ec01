/** Reads the request of SourceRouter.Push, and makes records of its events. */
import type { RecordBatch } from "../../../proto/messages/common.ts";
import type {
  PushEventsRequest,
  PushEventsResponse,
} from "../../../proto/messages/source.ts";
import { codecNamed } from "../../../proto/schema.ts";
import { rawMethod, type Service } from "../../../proto/service.ts";
import { pushService } from "../../../proto/services.ts";
import { WireReader } from "../../../proto/wire.ts";
import { invalidArgument } from "../../base/errors.ts";
import { requiredString } from "../../base/options.ts";
import { readable } from "../handlers/batch_in.ts";
import { pushedEventsMax, pushedSourceCharsMax } from "../limits.ts";

const { push } = pushService.methods;
const batchCodec = codecNamed<RecordBatch>("conveyor.common.RecordBatch");
const encoder = new TextEncoder();
/** PushEventsRequest.events */
const eventTag = 0x12;

/** The method for the gRPC server. Its request stays bytes until its events are counted. */
export const eventService: Service<{
  readonly push: {
    readonly request: Uint8Array;
    readonly response: PushEventsResponse;
    readonly kind: "unary";
  };
}> = {
  name: pushService.name,
  methods: { push: { ...push, request: rawMethod(push).request } },
};

export interface EventRequest extends PushEventsRequest {
  /** The serialized request. The payloads can be parts of it. */
  readonly message: Uint8Array;
}

/** The events of one call, as a serialized RecordBatch. */
export interface EventBatch {
  readonly batchId: string;
  readonly count: number;
  readonly bytes: Uint8Array;
}

/** Checks a request, and gives each event an idempotency key. Throws InvalidArgument. */
export function readEvents(message: Uint8Array): EventRequest {
  const count = readable(() => countEvents(message));
  if (count > pushedEventsMax) {
    const rule = `must be at most ${pushedEventsMax} in one call`;
    throw invalidArgument("events", rule, count);
  }
  const { sourceId, events } = readable(() => push.request.decode(message));
  requiredString("source_id", sourceId);
  if (sourceId.length > pushedSourceCharsMax) {
    const rule = `must have at most ${pushedSourceCharsMax} characters`;
    throw invalidArgument("source_id", rule, sourceId);
  }
  for (const [at, event] of events.entries()) {
    if (event.text !== "" && event.payload.length > 0) {
      const rule = "must be empty if the event has a payload";
      throw invalidArgument(`events[${at}].text`, rule, event.text);
    }
    event.idempotencyKey ||= crypto.randomUUID();
  }
  return { sourceId, events, message };
}

function countEvents(message: Uint8Array): number {
  const reader = new WireReader(message);
  let count = 0;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag === eventTag) count++;
    reader.skip(tag & 7, tag >>> 3);
  }
  return count;
}

/** Numbers the events from `first` on. */
export function batchOfEvents(
  { sourceId, events }: PushEventsRequest,
  partition: number,
  first: bigint,
): EventBatch {
  const batchId = `${first}`;
  const records = events.map((event, at) => ({
    id: {
      sourceId,
      partition,
      sequenceNumber: first + BigInt(at),
      idempotencyKey: encoder.encode(event.idempotencyKey),
    },
    recordType: event.recordType,
    key: event.key === "" ? undefined : encoder.encode(event.key),
    payload: event.text === "" ? event.payload : encoder.encode(event.text),
    metadata: event.metadata,
    eventTime: event.eventTime,
  }));
  const bytes = batchCodec.encode({ batchId, records });
  return { batchId, count: records.length, bytes };
}
