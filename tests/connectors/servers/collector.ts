/**
 * An OpenTelemetry Collector for one test. It forwards the spans that it accepts to this process,
 * as JSON. `.ci/servers/otelcol` builds it.
 */
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { findProgram, ServerProgram, serversFolder } from "./server_program.ts";

const program = findProgram("otelcol", `${serversFolder}/otelcol`);

/** The reason why the Collector cannot run, or undefined. */
export const collectorMissing: string | undefined = program
  ? undefined
  : "the OpenTelemetry Collector is not installed; run .ci/servers/otelcol";

export interface ReceivedSpan {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly traceState?: string;
  readonly name: string;
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
  readonly status: { readonly code?: number; readonly message?: string };
  /** Those of the span and of its process. */
  readonly attributes: Readonly<Record<string, string>>;
}

export class Collector extends ServerProgram {
  readonly spans: ReceivedSpan[] = [];
  /** By protocol. */
  readonly urls: { readonly grpc: string; readonly "http/protobuf": string };
  readonly #listener: Deno.HttpServer;

  /** With the settings of `exporters`, all signals go there, and a request waits for their answers. */
  constructor(exporters?: readonly object[]) {
    const [grpc, http, port] = freePorts(3);
    const protocols = {
      grpc: { endpoint: `127.0.0.1:${grpc}` },
      http: { endpoint: `127.0.0.1:${http}` },
    };
    const own = {
      endpoint: `http://127.0.0.1:${port}`,
      encoding: "json",
      compression: "none",
    };
    const named = exporters?.map((settings, at) => [
      `otlp_http/${at}`,
      { ...settings, sending_queue: { enabled: false }, timeout: "60s" },
    ]) ?? [["otlp_http", own]];
    const pipeline = {
      receivers: ["otlp"],
      exporters: named.map(([name]) => name),
    };
    super(
      [program!, "--config"],
      JSON.stringify({
        receivers: { otlp: { protocols } },
        exporters: Object.fromEntries(named),
        service: {
          telemetry: { metrics: { level: "none" } },
          pipelines: { traces: pipeline, metrics: pipeline, logs: pipeline },
        },
      }),
    );
    this.urls = {
      grpc: `http://${protocols.grpc.endpoint}`,
      "http/protobuf": `http://${protocols.http.endpoint}`,
    };
    this.#listener = Deno.serve({
      hostname: "127.0.0.1",
      port: port!,
      onListen: () => {},
    }, (request) => this.#receive(request));
  }

  start(): Promise<void> {
    return this.launch(async () => {
      await (await fetch(this.urls["http/protobuf"])).text();
      return true;
    });
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await super[Symbol.asyncDispose]();
    await this.#listener.shutdown();
  }

  async #receive(request: Request): Promise<Response> {
    const { resourceSpans } = await request.json();
    for (const { resource, scopeSpans: [{ spans }] } of resourceSpans) {
      for (const span of spans) {
        const attributes = Object.fromEntries(
          [...resource.attributes, ...span.attributes].map((
            { key, value },
          ) => [key, value.stringValue]),
        );
        this.spans.push({ ...span, attributes });
      }
    }
    return Response.json({});
  }
}
