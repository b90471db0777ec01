/**
 * The command-line client for operators. Applies pipelines from YAML files, and shows the status of
 * pipelines, services and the cluster.
 *
 * ```sh
 * deno run -A jsr:@conveyor/grpc/ctl apply -f pipeline.yaml
 * ```
 *
 * A pipeline file has the fields of `conveyor.router.PipelineConfig`:
 *
 * ```yaml
 * id: orders
 * enabled: true
 * stages:
 *   - { id: shop, stage_type: source, service_selector: { service_name: shop } }
 *   - id: archive
 *     stage_type: sink
 *     service_selector: { service_name: archive }
 *     batch: { max_records: 200, linger: 20ms }
 * edges:
 *   - { from_stage: shop, to_stage: archive }
 * ```
 *
 * @module
 */
import { main } from "./ctl/main.ts";

// Never called. It shows the drivers and Workers to `deno compile`, for commands such as `copy`.
void (() => import("../lib/command/late_modules.ts"));

if (import.meta.main) await main();
