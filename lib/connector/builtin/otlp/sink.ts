/** Sends each record as one OTLP request. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { requireValue } from "../../../data/tombstone.ts";
import { Misfit } from "../../../formats/misfit.ts";
import { exactJson } from "../../../formats/typed_values.ts";
import type { SinkDriver, WriteCall } from "../../contract.ts";
import { sendEach } from "../../parts/send_each.ts";
import { type OtlpSinkOptions, type Signal, signals } from "./definition.ts";
import { grpcExporter } from "./grpc_exporter.ts";
import { httpExporter } from "./http_exporter.ts";
import { requests } from "./messages.ts";
import { countItems, type Exporter, readAs, recordTypeOf } from "./protocol.ts";
import { encode } from "./transcoding.ts";

export const driver: SinkDriver<OtlpSinkOptions> = {
  async check(options) {
    const exporter = await exporterOf(options);
    await exporter.check().finally(() => exporter.close());
    return [];
  },
  async open(options, { log }) {
    const { origin } = new URL(options.url);
    const exporter = await exporterOf(options);
    let lastWarning = "";
    const send = async (
      recordType: string,
      payload: Uint8Array,
      call: WriteCall,
    ): Promise<void> => {
      const signal = signalOf(recordType, options.signal);
      const request = requestOf(signal, payload);
      // Many servers answer Internal to malformed bytes, which would look like an outage.
      const items = countItems(signal, request);
      const { rejected, message } = await exporter.send(signal, request, call);
      // OTLP forbids a retry after a partial success, and does not say which items were rejected.
      if (rejected > 0) {
        throw new ConveyorError(
          Code.InvalidArgument,
          `${origin} rejected ${rejected} of ${items} items: ${message}`,
        );
      }
      if (message === "" || message === lastWarning) return;
      lastWarning = message;
      log.warn("Request accepted with a warning", { warning: message });
    };
    return {
      write: (batch, call) =>
        sendEach(batch, call, options.concurrency, (i) => {
          requireValue(batch, i);
          return send(batch.recordType(i), batch.payload(i), call);
        }),
      close: () => exporter.close(),
    };
  },
};

function exporterOf(options: OtlpSinkOptions): Exporter | Promise<Exporter> {
  return (options.protocol === "grpc" ? grpcExporter : httpExporter)(options);
}

/** A payload is a request as protobuf or as JSON. No field of a request has the tag "{". */
function requestOf(signal: Signal, payload: Uint8Array): Uint8Array {
  if (payload[0] !== 0x7b) return payload;
  return readAs(signal, () => {
    const request = encode(requests[signal], exactJson(payload));
    if (request.length > 0) return request;
    // A server would ignore all fields of other JSON, and answer with success.
    throw new Misfit(`has no "${requests[signal].fields[0]!.jsonName}"`);
  });
}

function signalOf(
  recordType: string,
  fallback: Signal | undefined,
): Signal {
  const signal = signals.find((each) => recordTypeOf(each) === recordType) ??
    fallback;
  if (signal !== undefined) return signal;
  const types = signals.map(recordTypeOf).join(", ");
  throw new ConveyorError(
    Code.InvalidArgument,
    `Without "signal", the record type must be one of ${types}, found ${
      quote(recordType)
    }`,
  );
}
