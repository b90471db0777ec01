/**
 * `@conveyor/client`: the clients for records, and the kit for services. `@conveyor/grpc` has each of
 * these names too, and adds the router and the clients that manage it.
 *
 * @module
 */
export { Code, ConveyorError } from "../../base/errors.ts";
export { configureLog } from "../../base/log.ts";
export type { ConnectOptions } from "../../core/net/channel_options.ts";
export type { CallOptions } from "../../core/net/transport.ts";
export type {
  ConveyorRecord,
  ReceivedRecord,
  RecordInput,
} from "../../../clients/records.ts";

export { SourceClient } from "../../../clients/source_client.ts";
export type {
  PushAllOptions,
  SourceConnectOptions,
} from "../../../clients/source_client.ts";
export { PushError } from "../../../clients/push_error.ts";
export type { PushSummary } from "../../../clients/push_error.ts";
export type { RecordOutcome } from "../../../clients/push_ledger.ts";
export type { PushOptions } from "../../../clients/push_wait.ts";
export { AckStatus } from "../../../proto/messages/source.ts";
export { TransformClient } from "../../../clients/transform_client.ts";
export { TransformStatus } from "../../../proto/messages/transform.ts";
export { SinkClient } from "../../../clients/sink_client.ts";
export { WriteError } from "../../../clients/write_error.ts";
export {
  DeliveryGuarantee,
  WriteStatus,
} from "../../../proto/messages/sink.ts";
export { LookupClient } from "../../../clients/lookup_client.ts";
export { LookupStatus } from "../../../proto/messages/lookup.ts";

export {
  notTried,
  serveLookup,
  serveSink,
  serveSource,
  serveTransform,
  ServiceType,
  testRecord,
} from "../../sdk/mod.ts";
export type {
  ConnectorOptions,
  CursorSource,
  FunctionRecord,
  LookupFunction,
  LookupOptions,
  RecordFunction,
  RegisterOptions,
  ReturnedRecord,
  RunningService,
  SinkContext,
  SinkFunction,
  SinkHandlers,
  SourceFunction,
  SourceHandlers,
  SourceOptions,
  TransformContext,
  TransformHandlers,
  TransformOptions,
} from "../../sdk/mod.ts";
