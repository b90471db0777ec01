/**
 * Conveyor as a library. Most programs need only these names:
 *
 * **Run pipelines**
 * - {@link copy} copies between files, databases and buckets.
 * - {@link runOnce} runs a pipeline to the end of its input.
 * - {@link chain} builds such a pipeline from an iterable and closures, with their types.
 * - {@link RouterServer} keeps pipelines running.
 * - {@link Pipeline} is the type of a pipeline. {@link OnceStage} adds your own data and code.
 *
 * **Work with records**
 * - {@link FunctionRecord} is a record with `json` and `text`. {@link ConveyorRecord} has only its fields.
 * - {@link RecordFunction} is the type of a function that changes records.
 *
 * **Call a router**
 * - {@link SourceClient} pushes records.
 * - {@link AdminClient} applies and inspects pipelines.
 * - {@link DeadLetterClient} lists and replays dead letters.
 *
 * **Call a service in any language**
 * - {@link TransformClient}, {@link SinkClient} and {@link LookupClient}.
 *
 * A call that fails throws a {@link ConveyorError}. The other names are mostly options and messages.
 *
 * `@conveyor/grpc/connector` turns functions into services, with `serveTransform`, `serveSink`,
 * `serveLookup` and `serveSource`. `@conveyor/grpc/clients` has only the clients, and
 * `@conveyor/grpc/router` only the router.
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
 * await using client = await TransformClient.connect(server.url, "upper");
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
export { copy } from "./lib/cli/commands/copy/copy.ts";
export type { CopyOptions } from "./lib/cli/commands/copy/copy.ts";
export { CopyError } from "./lib/cli/commands/copy/copy_result.ts";
export type {
  CopyResult,
  TargetColumn,
} from "./lib/cli/commands/copy/copy_result.ts";
export { chain } from "./lib/cli/commands/once/typed_chain.ts";
export type { AsJson, Chain } from "./lib/cli/commands/once/typed_chain.ts";
export { runOnce } from "./lib/cli/commands/once/run_once.ts";
export type {
  OncePipeline,
  OnceProgress,
  OnceResult,
  OnceStage,
  RunOnceOptions,
} from "./lib/cli/commands/once/run_once.ts";
export type {
  FunctionRecord,
  RecordFunction,
  ReturnedRecord,
  TransformContext,
  TransformOutput,
} from "./lib/sdk/serve_transform.ts";
export type { SinkContext } from "./lib/sdk/serve_sink.ts";
export { Sidecar } from "./lib/sidecar/sidecar.ts";
export type { SidecarAddresses } from "./lib/sidecar/running_sidecar.ts";
export type {
  PodService,
  SidecarOptions,
  SidecarSettings,
} from "./lib/sidecar/sidecar_options.ts";

// Never called. It puts the drivers and Workers into the module graph.
void (() => import("./lib/cli/late_modules.ts"));
