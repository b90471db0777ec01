/**
 * The command-line client for operators. Applies pipelines from YAML files, and shows the status of
 * pipelines, services and the cluster.
 *
 * ```sh
 * deno run -A jsr:@conveyor/grpc/ctl apply -f pipeline.yaml
 * ```
 *
 * A pipeline file:
 *
 * ```yaml
 * id: orders
 * enabled: true
 * stages:
 *   - { id: shop, source: shop }
 *   - { id: archive, sink: archive }
 * edges: [shop -> archive]
 * ```
 *
 * @module
 */
import { main } from "./ctl/main.ts";

// Never called. It shows the drivers and Workers to `deno compile`, for commands such as `copy`.
void (() => import("../lib/cli/late_modules.ts"));

if (import.meta.main) await main();
