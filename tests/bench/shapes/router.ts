/** A router with its defaults, and the pipeline of a shape. */
import { hash } from "node:crypto";
import type { Shape } from "./shapes.ts";
import {
  fileIn,
  local,
  type Site,
  sourceId,
  type Subject,
  token,
} from "./site.ts";

/** `command` are the words that start `conveyor`. */
export function routerOf(command: readonly string[]): Subject {
  return {
    speaksOtlp: false,
    executable: "deno",
    prepare: (shape, site) => [
      "env",
      `SERVICE_TOKEN=${token}`,
      ...command,
      "serve",
      fileIn(site, "bench.yaml", JSON.stringify(pipelineOf(shape, site))),
      `--listen-addr=${local(site.entry)}`,
      `--raft-addr=${local(site.second)}`,
      `--data-dir=${site.folder}/data`,
      "--http-addr=off",
      "--log-level=WARN",
      ...securityFlags(site),
    ],
  };
}

function securityFlags(site: Site): string[] {
  if (!site.tls) return [];
  const nodeToken = `${token}_node`;
  const tokens = `source sha256:${hash("sha256", token)}\n` +
    `node sha256:${hash("sha256", nodeToken)}\n`;
  return [
    `--tls-cert=${site.tls.certFile}`,
    `--tls-key=${site.tls.keyFile}`,
    `--tls-ca=${site.tls.caFile}`,
    `--tokens-file=${fileIn(site, "tokens", tokens)}`,
    `--node-token-file=${fileIn(site, "node.token", nodeToken)}`,
  ];
}

function pipelineOf(shape: Shape, site: Site): object {
  const { service, condition, parallelism } = shape;
  const [all, eu, us] = site.sinks;
  const stages: object[] = [{ id: "in", source: sourceId }];
  const edges: (string | object)[] = [];
  const last = service ? "enrich" : "in";
  if (service) {
    stages.push({ id: last, parallelism, ...serviceOf(service, site) });
    edges.push(`in -> ${last}`);
  }
  stages.push({ id: "all", parallelism, sink: addressOf(all, site) });
  edges.push(`${last} -> all`);
  if (condition) {
    for (const [region, port] of Object.entries({ eu, us })) {
      const field = {
        metadata: "metadata.region",
        sparse: `metadata.${region}_region`,
        json: "json.region",
      }[condition];
      stages.push({ id: region, parallelism, sink: addressOf(port, site) });
      edges.push({
        from_stage: last,
        to_stage: region,
        condition: { expression: `record.${field} == '${region}'` },
      });
    }
  }
  const buffer = shape.isBuffered ? "disk" : undefined;
  return { id: "bench", enabled: true, buffer, stages, edges };
}

function serviceOf(kind: Shape["service"], site: Site): object {
  const address = addressOf(site.service, site);
  if (kind === "transform") return { transform: address };
  return {
    lookup: {
      ...address,
      key_fields: ["customer"],
      output_prefix: "customer.",
      ...kind === "cached" ? { cache_ttl: "1m", cache_entries: 10_000 } : {},
    },
  };
}

function addressOf(port: number, { tls }: Site): object {
  if (!tls) return { url: `http://${local(port)}` };
  return {
    url: `https://${local(port)}`,
    token: "${env:SERVICE_TOKEN}",
    tls: { ca: Deno.readTextFileSync(tls.caFile), server_name: "bench.test" },
  };
}
