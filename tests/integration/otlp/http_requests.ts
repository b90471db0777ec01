/** The protocols and requests of the tests of `otlp` over HTTP. */
import type { Signal } from "../../../lib/connectors/otlp/definition.ts";
import { requests } from "../../../lib/connectors/otlp/messages.ts";
import { encode } from "../../../lib/connectors/otlp/transcoding.ts";
import { otlpSamples } from "../../fixtures/formats/otlp_samples.ts";

export const protocols = ["grpc", "http/protobuf", "http/json"] as const;
export const json = { "content-type": "application/json; charset=utf-8" };

export const recordOf = (signal: Signal) => ({
  recordType: `otlp.${signal}`,
  payload: encode(requests[signal], otlpSamples[signal]),
});
