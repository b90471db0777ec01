/** The part of OTLP that is needed to pass requests on as bytes. */
import { type Method, rawCodec } from "../../../proto/service.ts";
import { WireReader } from "../../../proto/wire.ts";
import { WireWriter } from "../../../proto/wire_writer.ts";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import { Misfit } from "../shared/formats/misfit.ts";
import type { Backlog } from "../shared/contract/backlog.ts";
import type { WriteCall } from "../shared/contract/contract.ts";
import type { OtlpSourceOptions, Signal } from "./definition.ts";

export const serviceNames: Readonly<Record<Signal, string>> = {
  traces: "opentelemetry.proto.collector.trace.v1.TraceService",
  metrics: "opentelemetry.proto.collector.metrics.v1.MetricsService",
  logs: "opentelemetry.proto.collector.logs.v1.LogsService",
};

export function exportMethod(
  signal: Signal,
): Method<Uint8Array, Uint8Array, "unary"> {
  const path = `/${serviceNames[signal]}/Export`;
  return { path, kind: "unary", request: rawCodec, response: rawCodec };
}

export function recordTypeOf(signal: Signal): string {
  return `otlp.${signal}`;
}

/** The field numbers at each level of a message. */
type FieldPath = readonly (readonly number[])[];

/** From a request over resources and scopes to the items. A metric has one of five kinds of points. */
const itemPaths: Readonly<Record<Signal, FieldPath>> = {
  traces: [[1], [2], [2]],
  metrics: [[1], [2], [2], [5, 7, 9, 10, 11], [1]],
  logs: [[1], [2], [2]],
};

/** The spans, data points or log records of a request. Throws InvalidArgument if it is malformed. */
export function countItems(signal: Signal, request: Uint8Array): number {
  return readAs(signal, () => count(request, itemPaths[signal], 0));
}

/** Turns each fault of `read` into InvalidArgument. */
export function readAs<T>(signal: Signal, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new ConveyorError(
      Code.InvalidArgument,
      `Cannot read the bytes as an OTLP request with ${signal}: ${
        faultOf(error)
      }`,
    );
  }
}

export function faultOf(error: unknown): string {
  return error instanceof Misfit ? error.sentence : messageOf(error);
}

function count(message: Uint8Array, path: FieldPath, depth: number): number {
  if (depth === path.length) return 1;
  let items = 0;
  for (const part of partsOf(message, path[depth]!)) {
    items += count(part, path, depth + 1);
  }
  return items;
}

/** The content of an answer. A message without rejected items is a warning. */
export interface PartialSuccess {
  readonly rejected: number;
  readonly message: string;
}

/** A transport of the sink. Its errors have the codes of a driver. */
export interface Exporter {
  /** Checks the address and the login with an empty request, which stores nothing. */
  check(): Promise<void>;
  /** `request` is protobuf. */
  send(
    signal: Signal,
    request: Uint8Array,
    call: WriteCall,
  ): Promise<PartialSuccess>;
  close(): void | Promise<void>;
}

/** A transport of the source. */
export interface Receiver {
  listen(accept: Accept, backlog: Backlog): void | Promise<void>;
  renew(options: OtlpSourceOptions): void | Promise<void>;
  dismissSenders(): void;
  close(): void | Promise<void>;
}

/**
 * Answers a request of the source, or throws a ConveyorError. Both messages are protobuf. `onLeft`
 * adds a listener for a sender that stops waiting.
 */
export type Accept = (
  signal: Signal,
  request: Uint8Array,
  onLeft: (listener: () => void) => void,
) => Promise<Uint8Array>;

const partialSuccessTag = 1 << 3 | 2;
const rejectedTag = 1 << 3;
const messageTag = 2 << 3 | 2;

export function writeAnswer({ rejected, message }: PartialSuccess): Uint8Array {
  return new WireWriter().uint32(partialSuccessTag).fork()
    .uint32(rejectedTag).int64(rejected).uint32(messageTag).string(message)
    .ldelim().finish();
}

export function readAnswer(answer: Uint8Array): PartialSuccess {
  let rejected = 0;
  let message = "";
  for (const part of partsOf(answer, [1])) {
    for (const reader = new WireReader(part); reader.pos < part.length;) {
      const tag = reader.tag();
      if (tag === rejectedTag) rejected = Number(reader.int64());
      else if (tag === messageTag) message = reader.string();
      else reader.skip(tag & 7, tag >>> 3);
    }
  }
  return { rejected, message };
}

/** The nested messages in the fields with these numbers. */
function* partsOf(
  message: Uint8Array,
  numbers: readonly number[],
): Generator<Uint8Array> {
  for (const reader = new WireReader(message); reader.pos < message.length;) {
    const tag = reader.tag();
    if ((tag & 7) === 2 && numbers.includes(tag >>> 3)) yield reader.bytes();
    else reader.skip(tag & 7, tag >>> 3);
  }
}
