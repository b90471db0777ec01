/** Connects stages to their services, with calls of serialized messages. */
import { type Method, rawMethod } from "../../../../proto/service.ts";
import {
  lookupService,
  sidecarDataService,
  sinkService,
  transformService,
} from "../../../../proto/services.ts";
import { releaseBytes } from "../../net/runtime/release_bytes.ts";
import type { CallLimits, ServedKind, StagePorts } from "../ports.ts";

/** A gRPC method whose messages stay serialized. */
export type BytesMethod = Method<Uint8Array, Uint8Array, "unary">;

export type CallBytes = (
  method: BytesMethod,
  request: Uint8Array,
  limits: CallLimits,
) => Promise<Uint8Array>;

export interface InstanceConnection {
  readonly call: CallBytes;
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
      return unary(writeBatch);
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
