// Pure
/**
 * Where the messages of each method have their names. A limited token may call a method if its role may, and if it
 * reaches each of these names. A method without a row is refused to it.
 */
import type { PreviewEditRequest } from "../../../../proto/messages/history.ts";
import type { RegisterRequest } from "../../../../proto/messages/registry.ts";
import type { RegisterSidecarRequest } from "../../../../proto/messages/sidecar.ts";
import type { ChangePipelinesRequest } from "../../../../proto/messages/joint_changes.ts";
import type { KeepDeadLettersRequest } from "../../../../proto/messages/dead_letters.ts";
import { quote } from "../../../base/errors.ts";
import { sourceIdLabel } from "../../../base/labels.ts";
import type { NameKind, Reach } from "./reach.ts";
import * as shown from "./shown_answers.ts";

/** By the path of a field in the request. A field with `?` may be empty. */
type Fields = Readonly<Record<string, NameKind | `${NameKind}?`>>;

export interface NamesRow {
  readonly fields?: Fields;
  /** Why a decoded request is out of reach, although its fields are not. */
  readonly refusal?: (request: never, reach: Reach) => string | undefined;
  /** The part of a decoded answer that the caller may see. Undefined leaves out a message of a stream. */
  readonly shown?: (answer: never, reach: Reach) => object | undefined;
  /** Why no limited token may make this call. */
  readonly refused?: string;
}

const nameless: NamesRow = {};
/** The handler leaves out the things of others before it counts or pages, with `CallContext.reach`. */
const limitedByHandler: NamesRow = {};
const applying: NamesRow = {
  refused:
    "a pipeline can name any secret, file and source, so only a token without limits may create, change, roll back or delete one",
};
const clusterWide: NamesRow = { refused: "the call concerns all teams" };

const bySource: NamesRow = { fields: { sourceId: "name" } };
const bySharedSource: NamesRow = { fields: { sourceId: "sharedSource" } };
const byService: NamesRow = { fields: { serviceId: "serviceId" } };
const bySidecar: NamesRow = { fields: { sidecarId: "name" } };
const byPipeline: NamesRow = { fields: { pipelineId: "pipeline" } };
const byStoredPipeline: NamesRow = { fields: { pipelineId: "storedPipeline" } };
const byMember: NamesRow = {
  fields: { serviceId: "serviceId", groupId: "name" },
};
const byFilter: NamesRow = { fields: { "filter.pipelineId": "pipeline?" } };
const bySourceAndReader: NamesRow = {
  fields: { sourceId: "name", pipelineId: "pipeline?" },
};
export const recordSources = "batch.records.id.sourceId";
const pushed: Fields = {
  [recordSources]: "name?",
  "batch.watermark.sourceId": "name?",
  "givenUp.sourceId": "name?",
  "traits.unanswered.sourceId": "name?",
};

export function outOfReach(name: string): string {
  return `the call names ${quote(name)}`;
}

/** A source can count its records under the id in a label. */
function refusalOfLabels(
  { labels }: { readonly labels?: Readonly<Record<string, string>> } = {},
  reach: Reach,
): string | undefined {
  const sourceId = labels?.[sourceIdLabel];
  return sourceId && !reach.has(sourceId) ? outOfReach(sourceId) : undefined;
}

function refusalOfLetters(
  { letters, expiries }: KeepDeadLettersRequest,
): string | undefined {
  if (expiries.length > 0) return "only routers move dead letters";
  return letters.some(({ pipelineId }) => pipelineId === "")
    ? 'the call leaves "letters.pipeline_id" empty'
    : undefined;
}

/** The readers of a source pause and resume together, with the same call that applies them. */
function refusalOfChanges(
  { apply, retire, successors }: ChangePipelinesRequest,
): string | undefined {
  const edits = apply.length + retire.length + successors.length;
  return edits > 0 ? applying.refused : undefined;
}

function allOf(row: NamesRow, ...methods: string[]): Record<string, NamesRow> {
  return Object.fromEntries(methods.map((method) => [method, row]));
}

/** The rows, by service and method. */
export const methodNames: Readonly<
  Record<string, Readonly<Record<string, NamesRow>>>
> = {
  "conveyor.source.SourceRouter": {
    Push: bySource,
    PushRecords: { fields: pushed },
    RequestCredits: bySourceAndReader,
  },
  "conveyor.source.SourceService": {
    PushRecords: { fields: pushed },
    RequestCredits: bySourceAndReader,
    PullRecords: { fields: { sourceId: "name", consumerId: "name?" } },
    Acknowledge: { fields: { sourceId: "name", consumerId: "name?" } },
    GetWatermark: { shown: shown.watermarks },
  },
  "conveyor.registry.ServiceRegistry": {
    Register: {
      fields: {
        "identity.name": "name",
        "identity.serviceId": "serviceId?",
        "identity.groupId": "name?",
        sidecarId: "name?",
      },
      refusal: ({ metadata }: RegisterRequest, reach) =>
        refusalOfLabels(metadata, reach),
    },
    Deregister: byService,
    Heartbeat: byService,
    JoinGroup: byMember,
    LeaveGroup: byMember,
    ListServices: { shown: shown.services },
    WatchServices: { shown: shown.serviceEvent },
    GetServiceEndpoints: {
      fields: { serviceName: "name?", groupId: "name?" },
      shown: shown.endpoints,
    },
  },
  "conveyor.checkpoint.CheckpointService": {
    CommitOffset: bySource,
    HoldOffset: bySource,
    GetSourceOffset: bySourceAndReader,
    ReportWatermark: {
      fields: { "watermark.sourceId": "name" },
      shown: shown.watermarks,
    },
    GetWatermark: { fields: { sourceId: "name?" }, shown: shown.watermarks },
    SaveCheckpoint: {
      fields: { serviceId: "checkpoint", sourceOffsets: "name?" },
    },
    GetCheckpoint: { fields: { serviceId: "checkpoint" } },
    ListCheckpoints: limitedByHandler,
    DeleteCheckpoint: { fields: { serviceId: "checkpoint" } },
    CommitGroupOffset: {
      fields: { groupId: "name", sourceId: "name", serviceId: "serviceId?" },
    },
    GetGroupOffsets: {
      fields: { groupId: "name", sourceId: "name?" },
      shown: shown.offsets,
    },
    GetPipelineCheckpoints: { ...byPipeline, shown: shown.pipelineCheckpoints },
    SkipRefusedRecords: bySharedSource,
    ResetSourceOffset: bySharedSource,
    ResetSourceToTime: bySharedSource,
    ResetSourceForSinks: bySharedSource,
  },
  "conveyor.router.RouterAdmin": {
    GetPipeline: { ...byPipeline, shown: shown.pipeline },
    EnablePipeline: byPipeline,
    DisablePipeline: { ...byPipeline, shown: shown.disabled },
    ListPipelines: { ...limitedByHandler, shown: shown.pipelines },
    GetClusterStatus: {
      fields: { "problems.pipelineId": "pipeline?" },
      shown: shown.cluster,
    },
    GetMetrics: { shown: shown.metrics },
    ...allOf(applying, "CreatePipeline", "UpdatePipeline", "DeletePipeline"),
  },
  "conveyor.router.JointChanges": {
    ChangePipelines: {
      fields: { enable: "pipeline?", disable: "pipeline?" },
      refusal: refusalOfChanges,
      shown: shown.changes,
    },
  },
  "conveyor.router.DashboardLinks": { CreateLink: nameless },
  "conveyor.history.PipelineHistory": {
    ListChanges: byPipeline,
    GetVersion: byPipeline,
    PreviewEdit: {
      fields: { pipelineId: "pipeline?" },
      // A preview reads the secrets that a file names, to compare its servers.
      refusal: ({ config }: PreviewEditRequest) => config && applying.refused,
    },
  },
  "conveyor.router.SourceAdmin": {
    ...allOf(
      byPipeline,
      "AcceptGaps",
      "Cutover",
      "Recopy",
      "Trigger",
      "Verify",
    ),
  },
  "conveyor.router.LetterSpares": allOf(
    clusterWide,
    "ListSpares",
    "KeepSpares",
    "FindKnown",
  ),
  "conveyor.router.DeadLetters": {
    ...allOf(byFilter, "Stats", "Discard"),
    List: { ...byFilter, shown: shown.failed },
    Replay: {
      fields: { ...byFilter.fields, "foundBy.filter.pipelineId": "pipeline?" },
      shown: shown.failed,
    },
    Search: { ...byFilter, shown: shown.letterGroups },
    ListReplays: { ...byFilter, shown: shown.replayJobs },
    CancelReplay: { ...byFilter, shown: shown.cancelledReplay },
    Get: { shown: shown.deadLetter },
    SetAside: byPipeline,
    GetBlocked: { ...limitedByHandler, shown: shown.failed },
    Keep: {
      fields: { "letters.pipelineId": "storedPipeline?" },
      refusal: refusalOfLetters,
    },
    ListHolders: limitedByHandler,
    Move: clusterWide,
  },
  "conveyor.trace.RecordTraces": {
    TraceRecord: { ...bySource, shown: shown.trace },
  },
  "conveyor.tail.RecordTail": {
    Tail: { ...byPipeline, shown: shown.tail },
    GetStageErrors: { ...byPipeline, shown: shown.stageErrors },
  },
  "conveyor.backup.BackupService": allOf(
    clusterWide,
    "ListSnapshots",
    "GetStateMetadata",
    "CreateSnapshot",
    "StreamSnapshot",
    "UploadSnapshot",
    "RestoreSnapshot",
    "DeleteSnapshot",
  ),
  "conveyor.cluster.ClusterService": {
    ...allOf({ shown: shown.members }, "ListNodes", "Status"),
    ...allOf(clusterWide, "Propose", "ReadIndex", "RenewLeases", "AddNode"),
    ...allOf(clusterWide, "PromoteLearner", "RemoveNode", "TransferLeadership"),
  },
  "conveyor.cluster.StagePlacement": {
    ReserveRate: byStoredPipeline,
    ...allOf(clusterWide, "CheckStages", "FindSharers", "SeeMark", "RunStep"),
    ...allOf(clusterWide, "CallStage", "GetGroupCalls"),
    ...allOf(clusterWide, "GetKeys", "FetchKeys", "ClaimKeys"),
  },
  "conveyor.cluster.Founding": allOf(clusterWide, "Greet", "Join"),
  "conveyor.cluster.RaftTransport": allOf(
    clusterWide,
    "Exchange",
    "SendSnapshot",
  ),
  "conveyor.sidecar.PodServices": {
    PassCall: { fields: { serviceName: "name" } },
  },
  "conveyor.sidecar.SidecarCoordinator": {
    RegisterSidecar: {
      fields: {
        sidecarId: "name",
        "localServices.serviceName": "name?",
        "localServices.traits.groupIds": "name?",
      },
      refusal: ({ localServices }: RegisterSidecarRequest, reach) =>
        localServices.map(({ traits }) => refusalOfLabels(traits, reach)).find(
          Boolean,
        ),
    },
    Heartbeat: bySidecar,
    WatchPipelineAssignments: bySidecar,
    DeregisterSidecar: bySidecar,
  },
  "conveyor.sidecar.SidecarDataPlane": {
    PushRecords: {
      fields: {
        ...pushed,
        "init.sourceId": "name?",
        "init.pipelineId": "pipeline?",
      },
    },
    GetHeldPartitions: { fields: { sourceId: "name", sidecarId: "name?" } },
    GetSourceNeeds: limitedByHandler,
    GetPendingRecords: byStoredPipeline,
    // A transform can give its outputs any source id, and a relay counts nothing under it.
    ReceiveRecords: {
      fields: { pipelineId: "storedPipeline", sourceSidecarId: "name?" },
    },
    GetActivity: clusterWide,
    SetAsideHere: byStoredPipeline,
    GetBlockedHere: clusterWide,
  },
  "grpc.reflection.v1.ServerReflection": { ServerReflectionInfo: nameless },
  "grpc.reflection.v1alpha.ServerReflection": {
    ServerReflectionInfo: nameless,
  },
  "grpc.health.v1.Health": allOf(nameless, "Check", "List", "Watch"),
};
