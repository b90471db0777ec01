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
import { commandLine, exit } from "../../lib/base/platform.ts";
import { commands } from "../../lib/command/commands.ts";
import { runCtl } from "../../lib/command/run_ctl.ts";

// Deno reads the parts ahead, so this program needs no permission to read its own code.
void (() => import("../../lib/command/parts.ts"));

if (import.meta.main) {
  exit(await runCtl("ctl", commands, commandLine()));
}
