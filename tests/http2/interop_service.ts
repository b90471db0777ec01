/** The service that gRPC implementations use to test each other, in the form that grpc-js needs. */
import { Buffer } from "node:buffer";
import protobuf from "protobufjs";
import type { grpc } from "../../lib/core/net/runtime/grpc.ts";

const { root } = protobuf.parse(`
syntax = "proto3";
package grpc.testing;
message Empty {}
message Payload { int32 type = 1; bytes body = 2; }
message EchoStatus { int32 code = 1; string message = 2; }
message SimpleRequest {
  int32 response_size = 2;
  Payload payload = 3;
  EchoStatus response_status = 7;
}
message SimpleResponse { Payload payload = 1; }
message StreamingInputCallRequest { Payload payload = 1; }
message StreamingInputCallResponse { int32 aggregated_payload_size = 1; }
message ResponseParameters { int32 size = 1; int32 interval_us = 2; }
message StreamingOutputCallRequest {
  repeated ResponseParameters response_parameters = 2;
  Payload payload = 3;
  EchoStatus response_status = 7;
}
message StreamingOutputCallResponse { Payload payload = 1; }
`);

export type Empty = Record<never, never>;

/** Bytes without a meaning. */
export interface Payload {
  readonly body: Uint8Array;
}

/** The status with which the call must end. */
export interface EchoStatus {
  readonly code: number;
  readonly message: string;
}

/** Requests one payload of this size. */
export interface SimpleRequest {
  readonly responseSize?: number;
  readonly payload?: Payload | null;
  readonly responseStatus?: EchoStatus | null;
}

/** Carries a payload, in either direction. */
export interface PayloadMessage {
  readonly payload?: Payload | null;
}

export function payload(size: number): PayloadMessage {
  return { payload: { body: new Uint8Array(size) } };
}

/** The total size of the received payloads. */
export interface PayloadSum {
  readonly aggregatedPayloadSize: number;
}

/** Requests payloads of these sizes, each after a pause. */
export interface OutputRequest {
  readonly responseParameters?: readonly {
    readonly size: number;
    readonly intervalUs?: number;
  }[];
  readonly payload?: Payload | null;
  readonly responseStatus?: EchoStatus | null;
}

function method<I extends object, O extends object>(
  name: string,
  request: string,
  response: string,
  requestStream = false,
  responseStream = false,
): grpc.MethodDefinition<I, O> {
  const serialize = (type: string) => (message: object): Buffer =>
    Buffer.from(root.lookupType(type).encode(message).finish());
  const deserialize = (type: string) => (bytes: Uint8Array): object => {
    const found = root.lookupType(type);
    return found.toObject(found.decode(bytes), { defaults: true });
  };
  return {
    path: `/grpc.testing.TestService/${name}`,
    requestStream,
    responseStream,
    requestSerialize: serialize(request),
    requestDeserialize: deserialize(request) as (bytes: Uint8Array) => I,
    responseSerialize: serialize(response),
    responseDeserialize: deserialize(response) as (bytes: Uint8Array) => O,
  };
}

/** All methods except `UnimplementedCall`, which a test expects to be missing. */
export const testService = {
  emptyCall: method<Empty, Empty>("EmptyCall", "Empty", "Empty"),
  unaryCall: method<SimpleRequest, PayloadMessage>(
    "UnaryCall",
    "SimpleRequest",
    "SimpleResponse",
  ),
  streamingInputCall: method<PayloadMessage, PayloadSum>(
    "StreamingInputCall",
    "StreamingInputCallRequest",
    "StreamingInputCallResponse",
    true,
  ),
  streamingOutputCall: method<OutputRequest, PayloadMessage>(
    "StreamingOutputCall",
    "StreamingOutputCallRequest",
    "StreamingOutputCallResponse",
    false,
    true,
  ),
  fullDuplexCall: method<OutputRequest, PayloadMessage>(
    "FullDuplexCall",
    "StreamingOutputCallRequest",
    "StreamingOutputCallResponse",
    true,
    true,
  ),
} as const;

/** A handler for each method of `testService`. */
export interface TestHandlers extends grpc.UntypedServiceImplementation {
  readonly emptyCall: grpc.handleUnaryCall<Empty, Empty>;
  readonly unaryCall: grpc.handleUnaryCall<SimpleRequest, PayloadMessage>;
  readonly streamingInputCall: grpc.handleClientStreamingCall<
    PayloadMessage,
    PayloadSum
  >;
  readonly streamingOutputCall: grpc.handleServerStreamingCall<
    OutputRequest,
    PayloadMessage
  >;
  readonly fullDuplexCall: grpc.handleBidiStreamingCall<
    OutputRequest,
    PayloadMessage
  >;
}

/** Metadata that the server sends back, in the headers and in the trailers. */
export const echoedHeader = "x-grpc-test-echo-initial";
export const echoedTrailer = "x-grpc-test-echo-trailing-bin";
