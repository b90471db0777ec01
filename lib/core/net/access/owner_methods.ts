// Pure
/** The methods for which a router without tokens can ask for the token of its owner. Any caller may use the others. */

/**
 * When a method needs the token. A member of the cluster sends the secret of router_secret.ts instead.
 * - `always`: it shows records, or reads or replaces the router's files.
 * - `for default grants`: its request has pipelines, whose stages may use what only the owner has.
 * - `for secrets`: its answer has pipelines or errors. Without the token, their secrets and the words of services are hidden.
 * - `for errors`: it serves other routers, and its answer has errors. Any other caller gets them without their words.
 * - `for stage state`: its request can name the state of a connector or a function, which can quote a record.
 * - `for routers`: it serves other routers, and can store or run any connector, or change the members.
 * - `for further routers`: as before, but a router at the address of a founder needs no token.
 */
export type OwnerNeed =
  | "always"
  | "for default grants"
  | "for secrets"
  | "for errors"
  | "for stage state"
  | "for routers"
  | "for further routers";

const methods: Record<OwnerNeed, Record<string, readonly string[]>> = {
  "always": {
    "conveyor.tail.RecordTail": ["Tail", "GetStageErrors"],
    "conveyor.router.DeadLetters": [
      "List",
      "Get",
      "Search",
      "Replay",
      "ListReplays",
      "CancelReplay",
      "Discard",
      "SetAside",
      "GetBlocked",
      "Move",
    ],
    "conveyor.sidecar.SidecarDataPlane": ["GetBlockedHere"],
    "conveyor.router.LetterSpares": ["ListSpares", "KeepSpares", "FindKnown"],
    "conveyor.backup.BackupService": [
      "CreateSnapshot",
      "StreamSnapshot",
      "UploadSnapshot",
      "RestoreSnapshot",
      "DeleteSnapshot",
    ],
    "conveyor.router.SourceAdmin": ["Verify", "Cutover"],
    "conveyor.router.DashboardLinks": ["CreateLink"],
  },
  "for default grants": {
    "conveyor.router.RouterAdmin": ["CreatePipeline", "UpdatePipeline"],
    "conveyor.router.JointChanges": ["ChangePipelines"],
    "conveyor.history.PipelineHistory": ["PreviewEdit"],
  },
  "for secrets": {
    "conveyor.router.RouterAdmin": [
      "GetPipeline",
      "ListPipelines",
      "GetClusterStatus",
    ],
    "conveyor.registry.ServiceRegistry": ["ListServices", "WatchServices"],
    "conveyor.trace.RecordTraces": ["TraceRecord"],
    "conveyor.history.PipelineHistory": ["GetVersion"],
  },
  "for errors": { "conveyor.sidecar.SidecarDataPlane": ["GetActivity"] },
  "for stage state": {
    "conveyor.checkpoint.CheckpointService": ["GetCheckpoint"],
  },
  "for routers": {
    "conveyor.cluster.ClusterService": [
      "Propose",
      "AddNode",
      "RemoveNode",
      "TransferLeadership",
    ],
    "conveyor.cluster.StagePlacement": [
      "CheckStages",
      "FindSharers",
      "SeeMark",
      "RunStep",
      "CallStage",
      "GetKeys",
      "FetchKeys",
      "ClaimKeys",
    ],
    "conveyor.sidecar.SidecarDataPlane": ["SetAsideHere"],
  },
  "for further routers": { "conveyor.cluster.Founding": ["Join"] },
};

/** By the path of the method. */
export const ownerNeeds: ReadonlyMap<string, OwnerNeed> = new Map(
  Object.entries(methods).flatMap(([need, services]) =>
    Object.entries(services).flatMap(([service, names]) =>
      names.map((name) => [`/${service}/${name}`, need as OwnerNeed] as const)
    )
  ),
);
