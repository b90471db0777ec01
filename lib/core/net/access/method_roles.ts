// Pure
/**
 * Who may call each method of routers and sidecars. An operator may call all of them, so the rows
 * list only the other roles. A method without a row is for operators only.
 *
 * A new method needs a row here and in method_names.ts. Then `deno task roles` writes the table of docs/tasks/access.md.
 */
import type { Role } from "./roles.ts";

/** The roles that may call a method, or "anyone" if it needs no token. */
export type Permitted = readonly Role[] | "anyone";

const operators: Permitted = [];
const nodes: Permitted = ["node"];
const sidecars: Permitted = ["node", "sidecar"];
const sources: Permitted = ["source", "node", "sidecar"];
const services: Permitted = ["service", "node"];
const viewers: Permitted = ["viewer", "node"];
const workers: Permitted = ["source", "service", "node", "sidecar"];
const allRoles: Permitted = ["source", "service", "viewer", "node", "sidecar"];

/** The rows, by service and method. */
export const methodRoles: Readonly<
  Record<string, Readonly<Record<string, Permitted>>>
> = {
  "conveyor.source.SourceRouter": {
    Push: sources,
    PushRecords: sources,
    RequestCredits: sources,
  },
  "conveyor.source.SourceService": {
    PushRecords: sources,
    RequestCredits: sources,
    PullRecords: services,
    Acknowledge: services,
    GetWatermark: allRoles,
  },
  "conveyor.registry.ServiceRegistry": {
    Register: services,
    Deregister: services,
    Heartbeat: services,
    JoinGroup: services,
    LeaveGroup: services,
    ListServices: allRoles,
    WatchServices: allRoles,
    GetServiceEndpoints: allRoles,
  },
  "conveyor.checkpoint.CheckpointService": {
    CommitOffset: workers,
    ReportWatermark: workers,
    SaveCheckpoint: workers,
    GetCheckpoint: workers,
    ListCheckpoints: operators,
    DeleteCheckpoint: operators,
    CommitGroupOffset: services,
    GetSourceOffset: allRoles,
    GetWatermark: allRoles,
    GetGroupOffsets: allRoles,
    GetPipelineCheckpoints: workers,
    HoldOffset: sidecars,
    SkipRefusedRecords: nodes,
    ResetSourceOffset: operators,
    ResetSourceToTime: operators,
    ResetSourceForSinks: operators,
  },
  "conveyor.router.RouterAdmin": {
    GetPipeline: viewers,
    ListPipelines: viewers,
    GetClusterStatus: viewers,
    GetMetrics: viewers,
    CreatePipeline: operators,
    UpdatePipeline: operators,
    DeletePipeline: operators,
    EnablePipeline: operators,
    DisablePipeline: operators,
  },
  "conveyor.router.JointChanges": { ChangePipelines: operators },
  "conveyor.router.DashboardLinks": { CreateLink: viewers },
  "conveyor.history.PipelineHistory": {
    ListChanges: viewers,
    GetVersion: viewers,
    PreviewEdit: viewers,
  },
  "conveyor.router.SourceAdmin": {
    AcceptGaps: operators,
    Recopy: operators,
    Trigger: operators,
    // It shows the keys of rows.
    Verify: operators,
    Cutover: operators,
  },
  "conveyor.router.DeadLetters": {
    Stats: viewers,
    ListHolders: viewers,
    // One router shows, replays and discards the dead letters of all.
    List: nodes,
    Search: nodes,
    Replay: nodes,
    ListReplays: nodes,
    CancelReplay: nodes,
    Discard: nodes,
    Keep: sidecars,
    Move: nodes,
    Get: operators,
    SetAside: operators,
    GetBlocked: operators,
  },
  "conveyor.router.LetterSpares": {
    ListSpares: nodes,
    KeepSpares: nodes,
    FindKnown: nodes,
  },
  "conveyor.trace.RecordTraces": { TraceRecord: viewers },
  // A router merges the tails of the others.
  "conveyor.tail.RecordTail": { Tail: nodes, GetStageErrors: nodes },
  "conveyor.backup.BackupService": {
    ListSnapshots: viewers,
    GetStateMetadata: viewers,
    CreateSnapshot: operators,
    StreamSnapshot: operators,
    UploadSnapshot: operators,
    RestoreSnapshot: operators,
    DeleteSnapshot: operators,
  },
  "conveyor.cluster.ClusterService": {
    ListNodes: viewers,
    Status: viewers,
    Propose: nodes,
    ReadIndex: nodes,
    RenewLeases: nodes,
    AddNode: nodes,
    PromoteLearner: nodes,
    RemoveNode: operators,
    TransferLeadership: operators,
  },
  "conveyor.cluster.StagePlacement": {
    CheckStages: nodes,
    FindSharers: nodes,
    SeeMark: nodes,
    RunStep: nodes,
    CallStage: nodes,
    GetKeys: nodes,
    FetchKeys: nodes,
    ClaimKeys: nodes,
    ReserveRate: sidecars,
    GetGroupCalls: nodes,
  },
  "conveyor.cluster.Founding": { Greet: nodes, Join: nodes },
  "conveyor.cluster.RaftTransport": { Exchange: nodes, SendSnapshot: nodes },
  "conveyor.sidecar.PodServices": { PassCall: sidecars },
  "conveyor.sidecar.SidecarCoordinator": {
    RegisterSidecar: sidecars,
    Heartbeat: sidecars,
    WatchPipelineAssignments: sidecars,
    DeregisterSidecar: sidecars,
  },
  "conveyor.sidecar.SidecarDataPlane": {
    PushRecords: sources,
    ReceiveRecords: sidecars,
    GetPendingRecords: nodes,
    GetHeldPartitions: sidecars,
    GetActivity: nodes,
    SetAsideHere: nodes,
    GetBlockedHere: nodes,
    GetSourceNeeds: sidecars,
  },
  "grpc.reflection.v1.ServerReflection": { ServerReflectionInfo: allRoles },
  "grpc.reflection.v1alpha.ServerReflection": {
    ServerReflectionInfo: allRoles,
  },
  "grpc.health.v1.Health": { Check: "anyone", List: "anyone", Watch: "anyone" },
};

const byPath: ReadonlyMap<string, Permitted> = new Map(
  Object.entries(methodRoles).flatMap(([service, methods]) =>
    Object.entries(methods).map(([method, roles]): [string, Permitted] => [
      `/${service}/${method}`,
      roles === "anyone" ? roles : [...roles, "operator"],
    ])
  ),
);

/** Who may call the method at `path`, operators included. */
export function permittedAt(path: string): Permitted {
  return byPath.get(path) ?? ["operator"];
}
