/** Reads and checks the request of SourceRouter.Push. */
import type {
  PushEventsRequest,
  PushEventsResponse,
} from "../../../../../proto/messages/source.ts";
import { rawMethod, type Service } from "../../../../../proto/service.ts";
import { pushService } from "../../../../../proto/services.ts";
import { WireReader } from "../../../../../proto/wire.ts";
import { invalidArgument } from "../../../../base/errors.ts";
import { requiredString } from "../../../../base/options.ts";
import { readable } from "../batch_in.ts";
import { pushedEventsMax, pushedSourceCharsMax } from "../../../limits.ts";
import { canonicalSource, requestTags } from "./canonical_events.ts";

const { push } = pushService.methods;

/** The method for the gRPC server. Its request stays bytes. */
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

export interface EventRequest {
  readonly sourceId: string;
  /** The number of events. */
  readonly count: number;
  /** The request as it has arrived. */
  readonly message: Uint8Array;
  /** The request as our codec writes it. That is usually `message` itself. */
  readonly canonical: Uint8Array;
}

/** Checks a request. Throws InvalidArgument. */
export function readEvents(message: Uint8Array): EventRequest {
  const count = readable(() => countEvents(message));
  if (count > pushedEventsMax) {
    const rule = `must be at most ${pushedEventsMax} in one call`;
    throw invalidArgument("events", rule, count);
  }
  const sourceId = canonicalSource(message);
  if (sourceId === undefined) return rewritten(message);
  checkSourceId(sourceId);
  return { sourceId, count, message, canonical: message };
}

/** Decodes a request, and gives each event an idempotency key. */
export function keyedEvents({ message }: EventRequest): PushEventsRequest {
  const { sourceId, events } = push.request.decode(message);
  for (const event of events) event.idempotencyKey ||= crypto.randomUUID();
  return { sourceId, events };
}

/** Makes a request canonical, or names its fault. */
function rewritten(message: Uint8Array): EventRequest {
  const { sourceId, events } = readable(() => push.request.decode(message));
  checkSourceId(sourceId);
  for (const [at, event] of events.entries()) {
    if (event.text !== "" && event.payload.length > 0) {
      const rule = "must be empty if the event has a payload";
      throw invalidArgument(`events[${at}].text`, rule, event.text);
    }
  }
  const canonical = push.request.encode({ sourceId, events });
  return { sourceId, count: events.length, message, canonical };
}

function checkSourceId(sourceId: string): void {
  requiredString("source_id", sourceId);
  if (sourceId.length > pushedSourceCharsMax) {
    const rule = `must have at most ${pushedSourceCharsMax} characters`;
    throw invalidArgument("source_id", rule, sourceId);
  }
}

function countEvents(message: Uint8Array): number {
  const reader = new WireReader(message);
  let count = 0;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag === requestTags.event) count++;
    reader.skip(tag & 7, tag >>> 3);
  }
  return count;
}
