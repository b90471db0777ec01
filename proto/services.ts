/** The gRPC services of the wire contract, for their clients and their servers. */
import type { BackupServiceMethods } from "./messages/backup.ts";
import type { CheckpointServiceMethods } from "./messages/checkpoint.ts";
import type {
  ClusterServiceMethods,
  FoundingMethods,
  RaftTransportMethods,
} from "./messages/cluster.ts";
import type {
  DeadLettersMethods,
  LetterSparesMethods,
} from "./messages/dead_letters.ts";
import type { HealthMethods } from "./messages/health.ts";
import type { PipelineHistoryMethods } from "./messages/history.ts";
import type { DashboardLinksMethods } from "./messages/dashboard_links.ts";
import type { JointChangesMethods } from "./messages/joint_changes.ts";
import type { LookupServiceMethods } from "./messages/lookup.ts";
import type { StagePlacementMethods } from "./messages/placement.ts";
import type { ServiceRegistryMethods } from "./messages/registry.ts";
import type {
  RouterAdminMethods,
  SourceAdminMethods,
} from "./messages/router.ts";
import type {
  PodServicesMethods,
  SidecarCoordinatorMethods,
  SidecarDataPlaneMethods,
} from "./messages/sidecar.ts";
import type { SinkServiceMethods } from "./messages/sink.ts";
import type {
  SourceRouterMethods,
  SourceServiceMethods,
} from "./messages/source.ts";
import type { RecordTailMethods } from "./messages/tail.ts";
import type { RecordTracesMethods } from "./messages/trace.ts";
import type { TransformServiceMethods } from "./messages/transform.ts";
import { serviceOf } from "./service.ts";

export const adminService = serviceOf<RouterAdminMethods>(
  "conveyor.router.RouterAdmin",
);
export const backupService = serviceOf<BackupServiceMethods>(
  "conveyor.backup.BackupService",
);
export const checkpointService = serviceOf<CheckpointServiceMethods>(
  "conveyor.checkpoint.CheckpointService",
);
export const clusterService = serviceOf<ClusterServiceMethods>(
  "conveyor.cluster.ClusterService",
);
export const dashboardService = serviceOf<DashboardLinksMethods>(
  "conveyor.router.DashboardLinks",
);
export const foundingService = serviceOf<FoundingMethods>(
  "conveyor.cluster.Founding",
);
export const healthService = serviceOf<HealthMethods>("grpc.health.v1.Health");
export const historyService = serviceOf<PipelineHistoryMethods>(
  "conveyor.history.PipelineHistory",
);
export const jointService = serviceOf<JointChangesMethods>(
  "conveyor.router.JointChanges",
);
export const lettersService = serviceOf<DeadLettersMethods>(
  "conveyor.router.DeadLetters",
);
export const sparesService = serviceOf<LetterSparesMethods>(
  "conveyor.router.LetterSpares",
);
export const lookupService = serviceOf<LookupServiceMethods>(
  "conveyor.lookup.LookupService",
);
export const podService = serviceOf<PodServicesMethods>(
  "conveyor.sidecar.PodServices",
);
export const pushService = serviceOf<SourceRouterMethods>(
  "conveyor.source.SourceRouter",
);
export const raftService = serviceOf<RaftTransportMethods>(
  "conveyor.cluster.RaftTransport",
);
export const recordTailService = serviceOf<RecordTailMethods>(
  "conveyor.tail.RecordTail",
);
export const registryService = serviceOf<ServiceRegistryMethods>(
  "conveyor.registry.ServiceRegistry",
);
export const sidecarDataService = serviceOf<SidecarDataPlaneMethods>(
  "conveyor.sidecar.SidecarDataPlane",
);
export const sidecarService = serviceOf<SidecarCoordinatorMethods>(
  "conveyor.sidecar.SidecarCoordinator",
);
export const sinkService = serviceOf<SinkServiceMethods>(
  "conveyor.sink.SinkService",
);
export const sourceAdminService = serviceOf<SourceAdminMethods>(
  "conveyor.router.SourceAdmin",
);
export const sourceService = serviceOf<SourceServiceMethods>(
  "conveyor.source.SourceService",
);
export const placementService = serviceOf<StagePlacementMethods>(
  "conveyor.cluster.StagePlacement",
);
export const traceService = serviceOf<RecordTracesMethods>(
  "conveyor.trace.RecordTraces",
);
export const transformService = serviceOf<TransformServiceMethods>(
  "conveyor.transform.TransformService",
);
