/** The servers of a router or a sidecar. */
import { log } from "../../base/log.ts";
import { memoryBounds } from "../../base/memory_limit.ts";
import { RpcServer } from "../rpc/server.ts";
import type { Guard } from "./guard.ts";

/** Creates a server that checks roles. The caller closes it. */
export function guardedServer(guard: Guard): RpcServer {
  return guard.keep((options, gate) =>
    new RpcServer(
      options,
      report,
      gate?.interceptor,
      memoryBounds().waitingBytes,
    )
  );
}

function report(path: string, error: unknown): void {
  log.error("Call failed", { path, error });
}
