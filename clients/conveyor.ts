/**
 * The program `conveyor`: the commands of `ctl`, `serve` for a router, `sidecar`, and completion for
 * shells. Importing this module runs it.
 *
 * ```sh
 * deno install -g -A --unstable-kv --unstable-worker-options jsr:@conveyor/grpc/conveyor
 * conveyor serve
 * ```
 *
 * @module
 */
import "./ctl/conveyor.ts";

// Never called. It shows all commands, drivers and Workers to `deno compile`. Deno reads them at each
// start, so the installed command starts from the file above.
void (() => [
  import("../lib/cli/parts.ts"),
  import("../lib/cli/late_modules.ts"),
]);
