/**
 * Conveyor as a library. `runOnce` runs a pipeline to the end of its input, and `RouterServer` keeps
 * pipelines running. This module also has clients for the router, and for transforms, sinks and
 * lookups in any language. Clients of the router take one address or those of a cluster.
 * `@conveyor/grpc/clients` has only the clients, `@conveyor/grpc/router` only the router, and
 * `@conveyor/grpc/connector` turns TypeScript functions into services.
 *
 * @example Transform a batch of records
 * ```ts
 * import { TransformClient } from "@conveyor/grpc";
 * import { serveTransform } from "@conveyor/grpc/connector";
 *
 * await using server = await serveTransform(
 *   (record) => ({ ...record, recordType: record.recordType.toUpperCase() }),
 *   { address: "127.0.0.1:0" },
 * );
 * await using client = await TransformClient.connect(`http://${server.address}`, "upper");
 * const { results } = await client.processBatch({
 *   records: [{ id: { sourceId: "orders", sequenceNumber: 1n }, recordType: "order" }],
 * });
 * console.log(results[0]?.outputRecords[0]?.recordType); // ORDER
 * ```
 *
 * @module
 */
export * from "./clients/mod.ts";
export * from "./lib/router/mod.ts";
export { runOnce } from "./lib/command/once/run_once.ts";
export type {
  OncePipeline,
  OnceProgress,
  OnceResult,
  OnceStage,
  RunOnceOptions,
} from "./lib/command/once/run_once.ts";
export { Sidecar } from "./lib/sidecar/sidecar.ts";
export type { SidecarAddresses } from "./lib/sidecar/running_sidecar.ts";
export type {
  PodService,
  SidecarOptions,
  SidecarSettings,
} from "./lib/sidecar/sidecar_options.ts";

// Never called. It puts the drivers and Workers into the module graph.
void (() => import("./lib/command/late_modules.ts"));
