/**
 * Only the clients, and their messages. A program that imports this module gets no router, no driver
 * and none of their libraries. `@conveyor/grpc` exports all of it too.
 *
 * @module
 */
export { Code, ConveyorError } from "../lib/base/errors.ts";
export type { Advice, Problem } from "../lib/base/problem.ts";
export type {
  CallMetadata,
  ConveyorErrorOptions,
  FieldViolation,
  RelatedNames,
} from "../lib/base/errors.ts";
export type { RetryPolicy } from "../lib/base/retry.ts";
export type {
  ClientTlsOptions,
  ConnectOptions,
} from "../lib/core/net/channel_options.ts";
export type {
  Answer,
  CallOptions,
  Transport,
} from "../lib/core/net/transport.ts";
export type { Client } from "./client.ts";
export { TransformClient } from "./transform_client.ts";
export type {
  ProcessStreamOptions,
  ReceivedBatch,
  ReceivedResult,
  TransformConfig,
} from "./transform_client.ts";
export type { Records } from "./record_stream.ts";
export type {
  ConveyorRecord,
  ReceivedRecord,
  RecordBatchInit,
  RecordInit,
  RecordInput,
} from "./records.ts";
export type { EventDate } from "../lib/core/records/event_date.ts";
export type { PayloadViews } from "../lib/core/records/payload_views.ts";
export { SinkClient } from "./sink_client.ts";
export type { WriteStreamOptions } from "./sink_client.ts";
export { WriteError } from "./write_error.ts";
export { LookupClient } from "./lookup_client.ts";
export { SourceClient } from "./source_client.ts";
export type {
  ProducerOptions,
  PushAllOptions,
  SidecarConnectOptions,
  SidecarPushOptions,
  SourceConnectOptions,
} from "./source_client.ts";
export { PushError } from "./push_error.ts";
export type { PushSummary } from "./push_error.ts";
export type { RecordOutcome } from "./push_ledger.ts";
export type { PushOptions } from "./push_wait.ts";
export { AckStatus } from "../proto/messages/source.ts";
export { AdminClient } from "../lib/pipelines/apply/admin_client.ts";
export type {
  GetPipelineOptions,
  PipelineDescription,
} from "../lib/pipelines/apply/admin_client.ts";
export type {
  Applied,
  ChangePipelineOptions,
  DisablePipelineOptions,
  PipelineInit,
} from "./pipeline_init.ts";
export type {
  Pipeline,
  PipelineAddress,
  PipelineCondition,
  PipelineConnector,
  PipelineStage,
} from "./forms/pipeline.ts";
export { RegistryClient } from "./registry_client.ts";
export type { DeregisterOptions } from "./registry_client.ts";
export { CoordinatorClient } from "./coordinator_client.ts";
export { CheckpointClient } from "./checkpoint_client.ts";
export type {
  CommittedPosition,
  PartitionOptions,
  Positions,
  RefusedRange,
  ResetOptions,
} from "./checkpoint_client.ts";
export { DeadLetterClient } from "./dead_letter_client.ts";
export type {
  DiscardOptions,
  GetLetterOptions,
  LetterInit,
  LetterSelection,
  ListLettersOptions,
  ReceivedLetter,
  ReplayOptions,
  SelectOptions,
} from "./dead_letter_client.ts";
export { ReplayStatus } from "../proto/messages/dead_letters.ts";
export type {
  DeadLetter,
  DeadLetterCount,
  DeadLetterFilter,
  DeadLetterStats,
  ExpiringDeadLetters,
  KeepingBuffer,
  LetterHolder,
  MovedDeadLetters,
  ReplayJob,
  ReplayResult,
  SetAsideResult,
} from "../proto/messages/dead_letters.ts";
export { RecordState } from "../proto/messages/trace.ts";
export type { RecordPlace, RecordTrace } from "../proto/messages/trace.ts";
export { BackupClient } from "./backup_client.ts";
export type { DownloadOptions } from "./backup_client.ts";
export { CompressionType } from "../proto/messages/backup.ts";
export type {
  CreateSnapshotResponse,
  RestoreSnapshotResponse,
  SnapshotInfo,
  StateMetadata,
} from "../proto/messages/backup.ts";
export { ClusterClient } from "./cluster_client.ts";
export type { RemoveNodeOptions } from "./cluster_client.ts";
export {
  EventType as AssignmentEventType,
  ServiceType as LocalServiceType,
} from "../proto/messages/sidecar.ts";
export type {
  DeregisterSidecarRequest,
  DeregisterSidecarResponse,
  DirectoryRequest,
  DrainCommand as SidecarDrainCommand,
  HeartbeatResponse as SidecarHeartbeatResponse,
  KnownAssignments,
  LocalService,
  LocalServiceHealth,
  LocalServiceTraits,
  PipelineAssignment,
  PipelineAssignmentEvent,
  PipelineRevocation,
  PodDirectory,
  PodReplica,
  RegisterSidecarRequest,
  RegisterSidecarResponse,
  RemoteSidecar,
  RouterSources,
  SidecarCommand,
  SidecarHeartbeatRequest,
  SidecarLoad,
  StageAssignment,
  WatchAssignmentsRequest,
} from "../proto/messages/sidecar.ts";
export { EventType as ServiceEventType } from "../proto/messages/registry.ts";
export type {
  AssignPartitions,
  ComponentHealth,
  ConfigUpdate,
  DrainCommand,
  EndpointInfo,
  GetServiceEndpointsRequest,
  HeartbeatRequest,
  HeartbeatResponse,
  JoinGroupRequest,
  JoinGroupResponse,
  ListServicesRequest,
  RegisteredService,
  RegisterRequest,
  RegisterResponse,
  ResumeCommand,
  RevokePartitions,
  RouterCommand,
  ServiceEvent,
  ServiceHealth,
  ServiceLoad,
  ServiceMetadata,
  ServicePod,
  WatchServicesRequest,
} from "../proto/messages/registry.ts";
export { HealthStatus, ServiceType } from "../proto/messages/common.ts";
export type {
  CheckpointSummary,
  CommitGroupOffsetRequest,
  GetCheckpointResponse,
  GetPipelineCheckpointsResponse,
  GetWatermarkResponse,
  PartitionOffsets,
  SaveCheckpointRequest,
  SaveCheckpointResponse,
  ServiceCheckpoint,
  WatermarkResponse,
} from "../proto/messages/checkpoint.ts";
export {
  NodeRole as RaftRole,
  NodeSuffrage,
  ReplicationState,
} from "../proto/messages/cluster.ts";
export type {
  AddNodeRequest,
  ClusterNode,
  LeaderHint,
  ListNodesResponse,
  NodeProgress,
  StatusResponse,
} from "../proto/messages/cluster.ts";
export {
  ClusterHealth,
  ErrorPolicy,
  LoadBalanceStrategy,
  LookupMissPolicy,
  NodeRole,
  StageType,
  UnavailablePolicy,
  UnroutedPolicy,
} from "../proto/messages/router.ts";
export type {
  AndCondition,
  BatchPolicy,
  BufferFill,
  Condition,
  ConnectorConfig,
  DeadLetterPolicy,
  DedupeConfig,
  Edge,
  ExcludedRouter,
  FunctionConfig,
  Gap,
  GetClusterStatusResponse,
  ListedProblem,
  LookupConfig,
  MetadataMatch,
  MirrorStatus,
  NodeStatus,
  NotCondition,
  OrCondition,
  PendingRecords,
  PipelineConfig,
  PipelineProgress,
  PipelineStatus,
  ProblemQuery,
  ProblemReport,
  RetryPolicy as StageRetryPolicy,
  RoutingRule,
  ServiceAddress,
  ServiceSelector,
  ServiceTls,
  SourceLag,
  SourceSchedule,
  Stage,
  StageGaps,
  StageLimit,
  StageStatus,
  TableStatus,
  WayBack,
} from "../proto/messages/router.ts";
export type { Codec, MessageInit } from "../proto/codec.ts";
export type { Method, MethodKind } from "../proto/service.ts";
export type {
  Endpoint,
  Record,
  RecordBatch,
  RecordId,
  Related,
  ServiceIdentity,
  Watermark,
} from "../proto/messages/common.ts";
export type { Duration, Timestamp } from "../proto/messages/google.ts";
export type {
  Capabilities as TransformCapabilities,
  ProcessBatchResponse,
  TransformResult,
} from "../proto/messages/transform.ts";
export { TransformStatus } from "../proto/messages/transform.ts";
export type {
  CapacityResponse,
  FlushResponse,
  RecordWriteResult,
  WriteBatchResponse,
  WriteOptions,
} from "../proto/messages/sink.ts";
export { DeliveryGuarantee, WriteStatus } from "../proto/messages/sink.ts";
export type {
  BatchLookupResponse,
  BatchStats,
  Capabilities as LookupCapabilities,
  LookupResponse,
} from "../proto/messages/lookup.ts";
export { LookupStatus } from "../proto/messages/lookup.ts";
