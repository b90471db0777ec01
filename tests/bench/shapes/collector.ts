/**
 * The baseline: an OpenTelemetry Collector that carries the records of a shape over the same hops. Its filter
 * processor evaluates the router's conditions, so each sink gets the same records from both.
 */
import type { Shape } from "./shapes.ts";
import { fileIn, local, type Site, type Subject, token } from "./site.ts";

/** The paths of two builds. Only conditions and buffers use the larger build, so it adds no memory to the other shapes. */
export interface CollectorBuilds {
  readonly basic: string;
  readonly withFilter: string;
}

/** One pipeline of the Collector, between two ports. */
interface Hop {
  readonly from: number;
  readonly to: number;
  /** A condition in OTTL. The hop drops the records that match it. */
  readonly drops?: string;
}

export function collectorOf(builds: CollectorBuilds): Subject {
  return {
    speaksOtlp: true,
    executable: "otelcol",
    prepare: (shape, site) => [
      shape.condition || shape.isBuffered ? builds.withFilter : builds.basic,
      "--config",
      fileIn(site, "config.yaml", JSON.stringify(configOf(shape, site))),
    ],
  };
}

/** The router's work in this shape that the Collector does not do, in a word each. */
export function skippedIn(shape: Shape): string[] {
  return Object.entries({
    merge: shape.service === "lookup",
    lookup: shape.service === "cached",
    order: shape.keys,
    repeats: shape.dropsRepeats,
    tokens: shape.tls,
  }).filter(([, isSkipped]) => isSkipped).map(([word]) => word);
}

function hopsOf({ service, condition }: Shape, site: Site): Hop[] {
  const [all, eu, us] = site.sinks;
  // A router hardly calls a cached lookup, so the Collector leaves out that hop.
  const callsService = service && service !== "cached";
  const from = callsService ? site.second : site.entry;
  const hops: Hop[] = [{ from, to: all }];
  if (callsService) hops.push({ from: site.entry, to: site.service });
  if (condition) {
    for (const [region, to] of Object.entries({ eu, us })) {
      const field = {
        metadata: 'log.attributes["region"]',
        sparse: `log.attributes["${region}_region"]`,
        json: 'ParseJSON(log.body)["region"]',
      }[condition];
      hops.push({ from, to, drops: `${field} != "${region}"` });
    }
  }
  return hops;
}

function configOf(shape: Shape, site: Site): object {
  const receivers: Record<string, object> = {};
  const processors: Record<string, object> = {};
  const exporters: Record<string, object> = {};
  const pipelines: Record<string, object> = {};
  for (const { from, to, drops } of hopsOf(shape, site)) {
    receivers[`otlp/${from}`] = receiverAt(from, site);
    if (drops) {
      processors[`filter/${to}`] = {
        error_mode: "propagate",
        log_conditions: [drops],
      };
    }
    exporters[`otlp_grpc/${to}`] = exporterTo(to, shape, site);
    pipelines[`logs/${to}`] = {
      receivers: [`otlp/${from}`],
      processors: drops ? [`filter/${to}`] : [],
      exporters: [`otlp_grpc/${to}`],
    };
  }
  const telemetry = { metrics: { level: "none" }, logs: { level: "warn" } };
  const storage = { directory: site.folder, fsync: true };
  const extensions = shape.isBuffered ? { file_storage: storage } : {};
  const service = { telemetry, pipelines, extensions: Object.keys(extensions) };
  return { receivers, processors, exporters, extensions, service };
}

function receiverAt(port: number, { tls }: Site): object {
  const grpc = {
    endpoint: local(port),
    tls: tls && { cert_file: tls.certFile, key_file: tls.keyFile },
  };
  return { protocols: { grpc } };
}

function exporterTo(
  port: number,
  { isBuffered }: Shape,
  { tls }: Site,
): object {
  return {
    endpoint: local(port),
    compression: "none",
    // Without a queue, the source gets its ack only after the sink has answered.
    sending_queue: isBuffered
      ? { storage: "file_storage", block_on_overflow: true }
      : { enabled: false },
    tls: tls ? { ca_file: tls.caFile } : { insecure: true },
    headers: tls && { authorization: `Bearer ${token}` },
  };
}
