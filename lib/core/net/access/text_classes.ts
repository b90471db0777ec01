// Pure
/**
 * Where each text of an answer comes from. service_words.ts decides by this class what a caller without the right to
 * see records gets. A text, bytes or a map without a row here is hidden from that caller, and fails a test.
 */

/**
 * These classes are shown whole:
 * - `own`: Conveyor's words, with ids, addresses, and the names of tables, files and streams. A map's keys are such names.
 * - `configured`: a part of a pipeline's file, or of a service's registration. hidden_secrets.ts hides the secrets.
 * - `caller's`: it answers what the caller has sent, stored or changed.
 * - `filtered`: its author has passed each foreign part through `shownText`.
 *
 * These can quote a record, a server or a user's code:
 * - `error`: any message.
 * - `trouble`: a code and a message, as in `UNAVAILABLE: message`.
 * - `wait`: what a table of a mirror waits for.
 * - `problem`: the sentence of a problem. After its end, it lists the known phrases of its errors.
 * - `detail`: the detail of a problem.
 */
export type TextClass =
  | "own"
  | "configured"
  | "caller's"
  | "filtered"
  | "error"
  | "trouble"
  | "wait"
  | "problem"
  | "detail";

/** Fields by the full name of their message, without a leading "conveyor.". */
type Fields = Readonly<Record<string, readonly string[]>>;

const reflection: Fields = {
  ServerReflectionResponse: ["validHost"],
  ServerReflectionRequest: [
    "host",
    "fileByFilename",
    "fileContainingSymbol",
    "allExtensionNumbersOfType",
    "listServices",
  ],
  ExtensionRequest: ["containingType"],
  FileDescriptorResponse: ["fileDescriptorProto"],
  ExtensionNumberResponse: ["baseTypeName"],
  ServiceResponse: ["name"],
  ErrorResponse: ["errorMessage"],
};

function inPackage(name: string, fields: Fields): Fields {
  return Object.fromEntries(
    Object.entries(fields).map(([type, names]) => [`${name}.${type}`, names]),
  );
}

const fields: Readonly<Record<TextClass, Fields>> = {
  error: {
    "registry.ComponentHealth": ["message"],
    "registry.ServiceHealth": ["message"],
    "router.SourceLag": ["error"],
    "router.StageStatus": ["conditionFailure"],
  },
  trouble: {
    "router.StageStatus": ["trouble"],
    "sidecar.FailingReplica": ["trouble"],
    "trace.RecordPlace": ["reason"],
  },
  wait: { "router.TableStatus": ["waitsFor"] },
  problem: { "router.ListedProblem": ["text"] },
  detail: { "router.ListedProblem": ["detail"] },
  filtered: {
    "sidecar.PushBackpressure": ["reason"],
    "sidecar.PushTrouble": ["reason"],
  },
  own: {
    ...inPackage("grpc.reflection.v1", reflection),
    ...inPackage("grpc.reflection.v1alpha", reflection),
    "grpc.health.v1.HealthListResponse": ["statuses"],
    "backup.SnapshotInfo": ["snapshotId"],
    "backup.StateMetadata": ["version"],
    "checkpoint.CheckpointSummary": ["serviceId", "checkpointId"],
    "checkpoint.GetCheckpointResponse": ["checkpointId", "sourceOffsets"],
    "checkpoint.GetGroupOffsetsResponse": ["sourceOffsets"],
    "checkpoint.GetOffsetResponse": ["cursors"],
    "checkpoint.GetPipelineCheckpointsResponse": ["sourceOffsets"],
    "checkpoint.ResetSourceToTimeResponse": ["cursors"],
    "checkpoint.SaveCheckpointResponse": ["checkpointId"],
    "checkpoint.ServiceCheckpoint": ["serviceId", "checkpointId"],
    "cluster.ClusterNode": ["address", "storeId", "note"],
    "cluster.LeaderHint": ["address"],
    "cluster.StatusResponse": ["clusterId", "halted"],
    "common.Related": ["kind", "names", "command"],
    "common.Watermark": ["sourceId"],
    "history.HistoryLine": ["author", "kind"],
    "history.PreviewEditResponse": ["effects", "grantFlags"],
    "registry.AssignPartitions": ["groupId"],
    "registry.DrainCommand": ["reason"],
    "registry.EndpointInfo": ["serviceId"],
    "registry.RevokePartitions": ["groupId"],
    "registry.ServicePod": ["sidecarId"],
    "router.AcceptGapsResponse": ["accepted"],
    "router.DeadLetterCount": ["pipelineId", "stageId", "errorCode"],
    "router.ExcludedRouter": ["stageId", "reason"],
    "router.Gap": ["what", "wayOut"],
    "router.GetClusterStatusResponse": ["alert", "version"],
    "router.GetMetricsResponse": ["metrics"],
    "router.ListedProblem": [
      "kind",
      "severity",
      "pipelineId",
      "stageId",
      "subject",
      "advice",
      "places",
      "code",
    ],
    "router.ListPipelinesResponse": ["nextPageToken"],
    "router.MirrorStatus": ["unfollowed", "warnings"],
    "router.NodeStatus": ["address", "note"],
    "router.PendingRecords": ["place", "error"],
    "router.PipelineStatus": [
      "stageStatuses",
      "sidecarStatuses",
      "gaps",
      "mirrors",
      "lags",
      "lagWarnings",
      "deadLetters",
    ],
    "router.RecopyResponse": ["tables"],
    "router.SourceLag": ["unit", "ended"],
    "router.SourceSchedule": ["stageId"],
    "router.StageGaps": ["summary"],
    "router.StageLimit": ["kind", "reason", "option", "advice"],
    "router.StageStatus": ["advice"],
    "router.TableStatus": ["name", "phase"],
    "router.TriggerResponse": ["stageIds"],
    "router.WayBack": ["release", "reason"],
    "sidecar.FailingReplica": ["id"],
    "sidecar.GetActivityResponse": ["pipelines", "refusedSources"],
    "sidecar.RouterActivity": ["version", "rejected"],
    "sidecar.StageActivities": ["stages", "counts"],
    "sidecar.StageCounts": ["sent"],
    "sidecar.StageLag": ["pipelineId", "stageId"],
    "source.WatermarkResponse": ["sourceId"],
    "trace.RecordPlace": [
      "process",
      "pipelineId",
      "stageId",
      "deadLetterId",
      "traceId",
    ],
    "trace.RecordTrace": ["unanswered"],
  },
  configured: {
    "checkpoint.ResetSourceOffsetResponse": ["since"],
    "common.Endpoint": ["host"],
    "common.ServiceIdentity": [
      "serviceId",
      "name",
      "version",
      "capabilities",
      "groupId",
    ],
    "registry.ComponentHealth": ["name"],
    "registry.ConfigUpdate": ["config"],
    "registry.ServiceHealth": ["components"],
    "registry.ServiceMetadata": ["labels", "recordTypesHandled"],
    "router.Condition": ["always", "recordType", "expression"],
    "router.ConnectorConfig": ["name", "options", "impliedOptions"],
    "router.DeadLetterPolicy": ["sinkService"],
    "router.DedupeConfig": ["key"],
    "router.Edge": ["fromStage", "toStage"],
    "router.FunctionConfig": ["code", "hosts", "cron", "timeZone", "secrets"],
    "router.LookupConfig": ["keyFields", "outputPrefix"],
    "router.MetadataMatch": ["key", "pattern"],
    "router.PipelineConfig": [
      "id",
      "name",
      "description",
      "metadata",
      "was",
      "shownId",
    ],
    "router.RoutingRule": ["name", "targetStages"],
    "router.ServiceAddress": ["url", "token", "name"],
    "router.ServiceSelector": ["serviceName", "groupId", "labels"],
    "router.ServiceTls": ["ca", "cert", "key", "serverName"],
    "router.Stage": [
      "id",
      "name",
      "config",
      "replacesBy",
      "was",
      "shownId",
      "source",
      "transform",
      "lookupService",
      "sink",
    ],
  },
  "caller's": {
    "checkpoint.GetCheckpointResponse": ["data"],
    "checkpoint.ResetSourceOffsetResponse": ["warnings"],
    "checkpoint.ResetSourceToTimeResponse": ["warnings"],
    "checkpoint.ServiceCheckpoint": ["data"],
    "common.Record": ["recordType", "key", "payload", "metadata", "cells"],
    "common.RecordBatch": ["batchId"],
    "common.RecordId": ["sourceId", "idempotencyKey"],
    "registry.RegisterResponse": ["registrationId", "leaseId"],
    "router.AppliedPipeline": ["warnings", "error"],
    "router.ChangePipelinesResponse": ["warnings"],
    "router.CreatePipelineResponse": ["pipelineId", "error", "warnings"],
    "router.DashboardLink": ["url"],
    "router.DeletePipelineResponse": ["error", "warnings"],
    "router.DisablePipelineResponse": ["error", "warnings"],
    "router.EnablePipelineResponse": ["error", "warnings"],
    "router.PipelineFault": ["field", "description"],
    "router.UpdatePipelineResponse": ["error", "warnings"],
    "sidecar.PushAck": ["batchId"],
    "sidecar.PushRecordsResponse": ["usedNumbers"],
    "sidecar.RecordAck": ["error"],
    "source.BatchAck": ["batchId"],
    "source.PushResponse": ["usedNumbers"],
    "source.RecordAck": ["errorMessage"],
  },
};

/** By the full name of the field, without a leading "conveyor.": `router.SourceLag.error`. */
export const textClasses: ReadonlyMap<string, TextClass> = new Map(
  Object.entries(fields).flatMap(([textClass, types]) =>
    Object.entries(types).flatMap(([type, names]) =>
      names.map((name) => [`${type}.${name}`, textClass as TextClass] as const)
    )
  ),
);
