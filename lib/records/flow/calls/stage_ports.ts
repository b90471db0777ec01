/** Connects stages to their services, with calls of serialized messages. */
import { type Method, rawMethod } from "../../../../proto/service.ts";
import {
  lookupService,
  sidecarDataService,
  sinkService,
  transformService,
} from "../../../../proto/services.ts";
import { releaseBytes } from "../../../net/runtime/release_bytes.ts";
import type { CallLimits, ServedKind, SinkPort, StagePorts } from "../ports.ts";

/** A gRPC method whose messages stay serialized. */
export type BytesMethod = Method<Uint8Array, Uint8Array, "unary">;

export type CallBytes = (
  method: BytesMethod,
  request: Uint8Array,
  limits: CallLimits,
) => Promise<Uint8Array>;

export interface InstanceConnection {
  readonly call: CallBytes;
  /** Changes with each new connection. */
  readonly incarnation: () => number;
  readonly hold?: SinkPort["hold"];
  /** Id of the sending sidecar, if the records are relayed. */
  readonly sender?: string;
}

const transform = transformService.methods;
const sink = sinkService.methods;
const lookup = lookupService.methods;
const dataPlane = sidecarDataService.methods;

const processBatch = rawMethod(transform.processBatch);
const batchLookup = rawMethod(lookup.batchLookup);
const writeBatch = rawMethod(sink.writeBatch);
const receiveRecords = rawMethod(dataPlane.receiveRecords);
const flush = rawMethod(sink.flush);
const flushRequest = sinkService.methods.flush.request;
const flushResponse = sinkService.methods.flush.response;

/** Creates the port to an instance. */
export function portOf(
  kind: ServedKind,
  connection: InstanceConnection,
): StagePorts[ServedKind] {
  const unary = (method: BytesMethod) => ({
    call: (request: Uint8Array, limits: CallLimits) =>
      callOnce(connection.call, method, request, limits),
  });
  switch (kind) {
    case "transform":
      return unary(processBatch);
    case "lookup":
      return unary(batchLookup);
    case "sink":
      return sinkPort(connection);
    case "relay":
      return { ...unary(receiveRecords), sender: connection.sender ?? "" };
    default:
      return kind satisfies never;
  }
}

/** Frees the request after the answer. Until then, a retry can need it. */
async function callOnce(
  call: CallBytes,
  method: BytesMethod,
  request: Uint8Array,
  limits: CallLimits,
): Promise<Uint8Array> {
  const answer = await call(method, request, limits);
  releaseBytes(request);
  return answer;
}

function sinkPort({ call, incarnation, hold }: InstanceConnection): SinkPort {
  return {
    hold,
    call: (request, limits) => callOnce(call, writeBatch, request, limits),
    flush: async (sinkId, limits) => {
      const request = flushRequest.encode({ sinkId, waitForCompletion: true });
      return flushResponse.decode(await call(flush, request, limits)).success;
    },
    get incarnation() {
      return incarnation();
    },
  };
}
