/** Writes spans in the protobuf format of OTLP. Comments name the fields of opentelemetry.proto.trace.v1. */
import { Buffer } from "node:buffer";
import { WireWriter } from "../../../proto/wire_writer.ts";
import type { Span } from "../flow/traces/tracer.ts";

/** Characters of a text in a span. A longer text is cut, and a longer `tracestate` is left out. */
const spanTextCharsMax = 512;

type Attributes = Readonly<Span["attributes"]>;

const kinds = { client: 3, consumer: 5 } as const;
const errorStatus = 2;
/** Enough for most spans. */
const spanBytes = 512;

export function encodeSpan(span: Span): Uint8Array {
  const { traceState, failure } = span;
  const writer = new WireWriter(spanBytes)
    .uint32(0x0a).bytes(Buffer.from(span.traceId, "hex"))
    .uint32(0x12).bytes(Buffer.from(span.spanId, "hex"))
    .uint32(0x1a).string(traceState.length > spanTextCharsMax ? "" : traceState)
    .uint32(0x22).bytes(Buffer.from(span.parentId, "hex"))
    .uint32(0x2a).string(cut(span.name))
    .uint32(0x30).uint32(kinds[span.kind]);
  writeTime(writer.uint32(0x39), span.startMs);
  writeTime(writer.uint32(0x41), span.endMs);
  writeAttributes(writer, 0x4a, span.attributes);
  if (failure) {
    writeAttributes(writer, 0x4a, { "error.type": failure.code });
    writer.uint32(0x7a).fork() // status
      .uint32(0x12).string(cut(failure.message))
      .uint32(0x18).uint32(errorStatus).ldelim();
  }
  return writer.finish();
}

/** An ExportTraceServiceRequest with serialized spans of one process. */
export function encodeExport(
  resource: Attributes,
  spans: readonly Uint8Array[],
): Uint8Array {
  const writer = new WireWriter().uint32(0x0a).fork(); // resource_spans
  writer.uint32(0x0a).fork(); // resource
  writeAttributes(writer, 0x0a, resource);
  writer.ldelim().uint32(0x12).fork(); // scope_spans
  writer.uint32(0x0a).fork().uint32(0x0a).string("conveyor").ldelim(); // scope
  for (const span of spans) writer.uint32(0x12).bytes(span);
  return writer.ldelim().ldelim().finish();
}

function writeAttributes(
  writer: WireWriter,
  tag: number,
  attributes: Attributes,
): void {
  for (const [key, value] of Object.entries(attributes)) {
    writer.uint32(tag).fork().uint32(0x0a).string(key)
      .uint32(0x12).fork().uint32(0x0a).string(cut(value)).ldelim().ldelim();
  }
}

/** Writes nanoseconds as a fixed64. */
function writeTime(writer: WireWriter, ms: number): void {
  const ns = BigInt(Math.round(ms * 1_000)) * 1_000n;
  writer.fixed32(Number(ns & 0xffff_ffffn)).fixed32(Number(ns >> 32n));
}

function cut(text: string): string {
  return text.slice(0, spanTextCharsMax);
}
