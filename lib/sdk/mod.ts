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
 * console.log(`transform on ${server.url}`);
 * ```
 *
 * @module
 */
export type { Connector, ConnectorOptions, RunningService } from "./serve.ts";
export { Code, ConveyorError } from "../base/errors.ts";
export type { CallHeaders } from "./call_headers.ts";
export type {
  SchemaIssue,
  SchemaOption,
  SchemaResult,
  StandardSchema,
} from "./standard_schema.ts";
export { testRecord } from "./test_record.ts";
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
} from "../core/net/rpc/server_options.ts";
export type {
  ConveyorRecord,
  RecordInit,
  RecordInput,
} from "../../clients/records.ts";
export { serveTransform } from "./serve_transform.ts";
export type { EventDate } from "../core/records/event_date.ts";
export type { PayloadViews } from "../core/records/payload_views.ts";
export type {
  FunctionRecord,
  RecordFunction,
  ReturnedRecord,
  ServedTransform,
  TransformContext,
  TransformFunction,
  TransformHandlers,
  TransformOptions,
  TransformOutput,
} from "./serve_transform.ts";
export { serveSink } from "./serve_sink.ts";
export type {
  ServedSink,
  SinkBatchOutput,
  SinkContext,
  SinkFunction,
  SinkHandlers,
} from "./serve_sink.ts";
export { serveLookup } from "./serve_lookup.ts";
export type {
  LookupFunction,
  LookupOptions,
  LookupOutput,
  ServedLookup,
} from "./serve_lookup.ts";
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
} from "./cursors/cursor_record.ts";
