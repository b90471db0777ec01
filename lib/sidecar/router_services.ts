/** The services of a router, as a sidecar serves them to producers and commands. Most calls only pass through. */
import type { Service } from "../../proto/service.ts";
import {
  adminService,
  backupService,
  checkpointService,
  clusterService,
  dashboardService,
  historyService,
  jointService,
  lettersService,
  registryService,
  sourceAdminService,
  traceService,
} from "../../proto/services.ts";
import { messageOf } from "../base/errors.ts";
import { onlyItem } from "../core/net/only_item.ts";
import type { ServiceHost } from "../core/net/rpc/handler.ts";
import type { Flow } from "../core/flow/front/flow.ts";
import { pullService } from "../core/pull/pull_handler.ts";
import { TraceHandler } from "../core/traces/trace_handler.ts";
import { eventService } from "../router/handlers/source/events/event_request.ts";
import { pushServices } from "../router/handlers/source/source_handler.ts";
import {
  stageErrorsIn,
  tailOfSidecar,
  tailService,
} from "../router/handlers/admin/tail_handler.ts";
import type { PodPushes } from "./pod_pushes.ts";
import type { RouterPass } from "./router_pass.ts";
import { answerFor, requireRouter, type RouterProofs } from "./router_proof.ts";
import { sourceOffsets, type SourceOffsetsParts } from "./source_offsets.ts";

export interface RouterServicesParts extends SourceOffsetsParts, RouterProofs {
  readonly sidecarId: string;
  readonly flow: Flow;
  readonly pass: RouterPass;
  readonly pushes: PodPushes;
}

const passed: readonly Service<Record<never, never>>[] = [
  adminService,
  backupService,
  clusterService,
  dashboardService,
  historyService,
  jointService,
  lettersService,
  pullService,
  registryService,
  sourceAdminService,
];

/** For reflection only. Clients know a sidecar by its having no health for SourceRouter. */
export const routerServiceNames: ReadonlySet<string> = new Set(
  [...passed, ...pushServices, tailService].map(({ name }) => name),
);

export function addRouterServices(
  server: ServiceHost,
  parts: RouterServicesParts,
): void {
  const { sidecarId, flow, pushes, pass } = parts;
  for (const service of passed) server.add(...pass.serve(service));
  for (const service of pushServices) server.add(service, pushes);
  server.add(eventService, pushes);
  server.add(...pass.serve(checkpointService, sourceOffsets(parts)));
  const traces = new TraceHandler(`sidecar ${sidecarId}`, flow);
  const { traceRecord } = traceService.methods;
  const traceHere: TraceHandler["traceRecord"] = async (name, call) =>
    answerFor(parts, call, traceRecord, await traces.traceRecord(name, call));
  server.add(traceService, {
    traceRecord: (name, call) =>
      name.local
        ? traceHere(name, call)
        : pass.unary(traceRecord, name, call).catch(
          async (error) => ({
            ...await traceHere(name, call),
            unanswered: { routers: messageOf(error) },
          }),
        ),
  });
  server.add(tailService, {
    getStageErrors(request, call) {
      requireRouter(parts, call);
      return stageErrorsIn(flow, request);
    },
    tail(request, call) {
      if (!request.thisRouterOnly) {
        return pass.stream(tailService.methods.tail, onlyItem(request), call);
      }
      requireRouter(parts, call);
      return tailOfSidecar(sidecarId, flow.taps, request, call.signal);
    },
  });
}
