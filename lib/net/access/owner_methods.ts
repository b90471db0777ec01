// Pure
/** The methods for which a router without tokens can ask for the token of its owner. Any caller may use the others. */

/**
 * When a method needs the token.
 * - `always`: it shows records, or reads or replaces the router's files.
 * - `for default grants`: its request has pipelines, whose stages may use what only the owner has.
 * - `for secrets`: its answer has pipelines. Without the token, their secrets are hidden.
 * - `while alone`: it serves other routers, and can store or run any connector.
 */
export type OwnerNeed =
  | "always"
  | "for default grants"
  | "for secrets"
  | "while alone";

const methods: Record<OwnerNeed, Record<string, readonly string[]>> = {
  "always": {
    "conveyor.tail.RecordTail": ["Tail", "GetStageErrors"],
    "conveyor.router.DeadLetters": [
      "List",
      "Get",
      "Search",
      "Replay",
      "Discard",
      "SetAside",
      "Move",
    ],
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
    "conveyor.router.RouterAdmin": ["GetPipeline", "ListPipelines"],
    "conveyor.history.PipelineHistory": ["GetVersion"],
  },
  "while alone": {
    "conveyor.cluster.ClusterService": ["Propose", "AddNode"],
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
};

/** By the path of the method. */
export const ownerNeeds: ReadonlyMap<string, OwnerNeed> = new Map(
  Object.entries(methods).flatMap(([need, services]) =>
    Object.entries(services).flatMap(([service, names]) =>
      names.map((name) => [`/${service}/${name}`, need as OwnerNeed] as const)
    )
  ),
);
