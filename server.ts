/**
 * The router as a process, configured by flags, environment and a file. The first signal drains it,
 * the second one stops it at once.
 *
 * ```sh
 * deno run -A --unstable-kv jsr:@conveyor/grpc/server
 * ```
 *
 * `--connector-hosts` with named hosts needs `--unstable-worker-options` too.
 *
 * @module
 */
import { routerCommand } from "./lib/cli/commands/serve/serve.ts";
import { runCommand } from "./lib/cli/process/run_server.ts";

// Never called. It puts the drivers and Workers into the module graph.
void (() => import("./lib/cli/late_modules.ts"));

if (import.meta.main) Deno.exit(await runCommand(routerCommand, Deno.args));
