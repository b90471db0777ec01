/**
 * The sidecar as a process, configured by flags, environment and a file. The first signal drains
 * it, the second one stops it at once.
 *
 * ```sh
 * SIDECAR_ID=pod-7 CLUSTER_ENDPOINT=http://10.0.0.1:50051,http://10.0.0.2:50051 \
 *   LOCAL_SERVICES=enrich=transform@http://localhost:50061 \
 *   deno run -A jsr:@conveyor/grpc/sidecar
 * ```
 *
 * @module
 */
import { runCommand } from "./process/run_server.ts";
import { sidecarCommand } from "./process/sidecar_command.ts";

if (import.meta.main) Deno.exit(await runCommand(sidecarCommand, Deno.args));
