/**
 * An OpenTelemetry Collector for one test. It forwards the spans that it accepts to this process,
 * as JSON. `.ci/servers/otelcol` builds it.
 */
import { freePorts } from "../../fixtures/free_ports.ts";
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

  constructor() {
    const [grpc, http, port] = freePorts(3);
    const protocols = {
      grpc: { endpoint: `127.0.0.1:${grpc}` },
      http: { endpoint: `127.0.0.1:${http}` },
    };
    super(
      [program!, "--config"],
      JSON.stringify({
        receivers: { otlp: { protocols } },
        exporters: {
          otlp_http: {
            endpoint: `http://127.0.0.1:${port}`,
            encoding: "json",
            compression: "none",
          },
        },
        service: {
          telemetry: { metrics: { level: "none" } },
          pipelines: {
            traces: { receivers: ["otlp"], exporters: ["otlp_http"] },
          },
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
