/**
 * Turns functions into services: transforms, sinks, lookups and sources that any Conveyor router
 * and any gRPC client can call. Each service has health checks and reflection, and drains on
 * SIGTERM.
 *
 * This file re-exports, which otherwise only `mod.ts` does. It is its own entry of the package, so
 * that programs that only serve do not load the router.
 *
 * @example A transform in one statement
 * ```ts
 * import { serveTransform } from "@conveyor/grpc/connector";
 *
 * await using server = await serveTransform(
 *   (record) => ({ ...record, recordType: record.recordType.toUpperCase() }),
 *   { address: "127.0.0.1:0" },
 * );
 * console.log(`transform on ${server.address}`);
 * ```
 *
 * @module
 */
export type { Connector, ConnectorOptions } from "./serve.ts";
export { notTried } from "./record_order.ts";
export type { RecordOrder } from "./record_order.ts";
export type { RegisterOptions } from "./register_options.ts";
export { AckStatus } from "../../proto/messages/source.ts";
export type { RecordAck } from "../../proto/messages/source.ts";
export { ServiceType } from "../../proto/messages/common.ts";
export type { ServiceIdentity } from "../../proto/messages/common.ts";
export type {
  AssignPartitions,
  ConfigUpdate,
  DrainCommand,
  ResumeCommand,
  RevokePartitions,
  RouterCommand,
  ServiceMetadata,
} from "../../proto/messages/registry.ts";
export type {
  RpcServerOptions,
  ServerTlsOptions,
} from "../net/rpc/server_options.ts";
export { serveTransform } from "./serve_transform.ts";
export type { PayloadViews } from "./function/sandbox/payload_views.ts";
export type {
  FunctionRecord,
  RecordFunction,
  ReturnedRecord,
  TransformContext,
  TransformFunction,
  TransformHandlers,
  TransformOptions,
  TransformOutput,
} from "./serve_transform.ts";
export { serveSink } from "./serve_sink.ts";
export type { SinkContext, SinkFunction, SinkHandlers } from "./serve_sink.ts";
export { serveLookup } from "./serve_lookup.ts";
export type { LookupFunction, LookupOutput } from "./serve_lookup.ts";
export { serveSource } from "./serve_source.ts";
export type {
  PullStart,
  SourceFunction,
  SourceHandlers,
  SourceOptions,
} from "./serve_source.ts";
export type {
  CursorRecord,
  CursorSource,
  CursorStart,
} from "./cursor_record.ts";
