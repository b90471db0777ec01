/**
 * The baseline: an OpenTelemetry Collector that carries the records of a shape over the same hops. It has no
 * processor, so it evaluates no condition, and its second sink gets all records.
 */
import { copiesOf, type Shape } from "./shapes.ts";
import { fileIn, local, type Site, type Subject, token } from "./site.ts";

export function collectorOf(program: string): Subject {
  return {
    speaksOtlp: true,
    executable: "otelcol",
    prepare: (shape, site) => [
      program,
      "--config",
      fileIn(site, "config.yaml", JSON.stringify(configOf(shape, site))),
    ],
  };
}

function configOf(shape: Shape, site: Site): object {
  const { entry, second, service } = site;
  const sinks = site.sinks.slice(0, copiesOf(shape));
  // A router hardly calls a cached lookup, so the Collector leaves out that hop.
  const hops = shape.service && shape.service !== "cached"
    ? [{ from: entry, to: [service] }, { from: second, to: sinks }]
    : [{ from: entry, to: sinks }];
  const receivers: Record<string, object> = {};
  const exporters: Record<string, object> = {};
  const pipelines: Record<string, object> = {};
  for (const { from, to } of hops) {
    receivers[`otlp/${from}`] = receiverAt(from, site);
    for (const port of to) {
      exporters[`otlp_grpc/${port}`] = exporterTo(port, site);
    }
    pipelines[`logs/${from}`] = {
      receivers: [`otlp/${from}`],
      exporters: to.map((port) => `otlp_grpc/${port}`),
    };
  }
  const telemetry = { metrics: { level: "none" }, logs: { level: "warn" } };
  return { receivers, exporters, service: { telemetry, pipelines } };
}

function receiverAt(port: number, { tls }: Site): object {
  const grpc = {
    endpoint: local(port),
    tls: tls && { cert_file: tls.certFile, key_file: tls.keyFile },
  };
  return { protocols: { grpc } };
}

function exporterTo(port: number, { tls }: Site): object {
  return {
    endpoint: local(port),
    compression: "none",
    // Without a queue, the source gets its ack only after the sink has answered.
    sending_queue: { enabled: false },
    tls: tls ? { ca_file: tls.caFile } : { insecure: true },
    headers: tls && { authorization: `Bearer ${token}` },
  };
}
