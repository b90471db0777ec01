/** The servers of a router or a sidecar. */
import { log } from "../../../base/log.ts";
import { portBounds } from "../rpc/port_bounds.ts";
import { RpcServer } from "../rpc/server.ts";
import type { Guard } from "./guard.ts";
import { permittedAt } from "./method_roles.ts";

/** Creates a server that checks roles. The caller closes it. */
export function guardedServer(guard: Guard): RpcServer {
  return guard.keep((options, gate) =>
    new RpcServer(
      options,
      report,
      gate?.interceptor,
      portBounds(log, isUrgent),
    )
  );
}

/** True for a probe, and for the methods that no crowd of producers or services calls. */
function isUrgent(path: string): boolean {
  const roles = permittedAt(path);
  if (roles === "anyone") return path === "/grpc.health.v1.Health/Check";
  return !roles.includes("source") && !roles.includes("service");
}

function report(path: string, error: unknown): void {
  log.error("Call failed", { path, error });
}
