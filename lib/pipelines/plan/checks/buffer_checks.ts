/** The rules for a pipeline with a durable buffer, and for its updates. */
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import { type FieldViolation, quote } from "../../../base/errors.ts";
import { buffers } from "../../../connectors/connectors.ts";
import { sourceIdsOf } from "../../../core/topology/buffer_stages.ts";
import { ConditionCompiler } from "../../../core/topology/expressions/condition.ts";
import { Faults } from "../../../core/topology/faults.ts";
import { routesByPartition } from "../../../core/topology/partition_settings.ts";
import type { Plan } from "../plan.ts";
import { Ids } from "../shown_ids.ts";

/** Behind a buffer, these fields of a record are those of the buffer's reader. */
const idFields = ["source_id", "partition", "sequence"] as const;

export function bufferFaults(plan: Plan): readonly FieldViolation[] {
  const asStage = new Faults(), ofGraph = new Faults();
  for (const { config: { connector }, index } of plan.stages) {
    const buffer = buffers.find(({ name }) => name === connector?.name);
    if (buffer === undefined) continue;
    asStage.add(
      `stages[${index}].connector`,
      `must not be a buffer: ${buffer.forStages}`,
      buffer.name,
    );
  }
  if (plan.config.buffer && plan.pipeline) {
    checkConditions(plan.config, ofGraph);
    checkAddedStages(plan, ofGraph);
  }
  return [asStage, plan.reading.bufferFaults, ofGraph]
    .flatMap((faults) => faults.list());
}

function checkConditions(
  { stages, edges }: PipelineConfig,
  faults: Faults,
): void {
  const compiler = new ConditionCompiler(faults);
  const conditions = [
    ...edges.map(({ condition }, at) => ({
      condition,
      path: `edges[${at}].condition`,
    })),
    ...stages.flatMap(({ routingRules }, stage) =>
      routingRules.map(({ condition }, at) => ({
        condition,
        path: `stages[${stage}].routing_rules[${at}].condition`,
      }))
    ),
  ];
  for (const { condition, path } of conditions) {
    const { reads } = compiler.compile(condition, path);
    const field = idFields.find((each) => reads.has(each));
    if (field === undefined) continue;
    faults.addDescription(
      path,
      `must not read record.${field}, which the buffer replaces: set "id_metadata: true" on the buffer, and read record.metadata["conveyor.${field}"]`,
    );
  }
}

/** The ids of the added stages can be taken or too long. */
function checkAddedStages(
  { running: { compiled } }: Plan,
  faults: Faults,
): void {
  if (compiled.kind === "valid") return;
  const { field, description } = compiled.faults[0]!;
  faults.addDescription(
    "buffer",
    `adds two stages after each source, and then ${field} ${description}`,
  );
}

/** True if the pipeline has a buffer that only a single router can use. */
export function hasLocalBuffer({ config, running }: Plan): boolean {
  return !!config.buffer &&
    running.stages.some(({ facts }) => facts.isInDataDir);
}

/** The way from a buffer on disk to a cluster. */
export const toSharedBuffer =
  'first apply the pipeline with "drain: true" on its buffer, and then with the buffer "jetstream"';

/** A pipeline that a backup has brought into a cluster must be able to take the first step. */
export function bufferClusterFaults(
  plan: Plan,
  before: Plan | undefined,
  routers: number,
): readonly FieldViolation[] {
  if (routers <= 1 || !hasLocalBuffer(plan)) return [];
  const hadOne = before !== undefined && hasLocalBuffer(before);
  if (hadOne && plan.reading.buffer!.drain) return [];
  const advice = hadOne
    ? toSharedBuffer
    : `use the buffer "jetstream". If the pipeline has records on the disk of another router, go there: ${toSharedBuffer}`;
  return [{
    field: "buffer",
    description:
      `must not be on the disk of one router in a cluster of ${routers}: ${advice}`,
  }];
}

/** True if the update is safe only if the buffer is empty. Its server knows that. */
export function needsEmptyBuffer(before: Plan, after: Plan): boolean {
  const { buffer, bufferFaults } = before.reading;
  return bufferFaults.none && !!buffer?.drain && !!layoutChange(before, after);
}

/** True if the update begins a drain of a buffer that keeps settled records. */
export function drainsKept(before: Plan, after: Plan): boolean {
  const old = before.reading.buffer;
  return !!old?.keep && !old.drain && !!after.reading.buffer?.drain;
}

/** What a drain does to the records that `kept` describes. */
export function drainLoss(kept: string): string {
  return `${kept}. The drain deletes them for good once they are settled, so "offsets reset" cannot send them again`;
}

/** An edit that also removes `keep` says by itself that the records may go. */
export function drainFaults(
  after: Plan,
  kept: string,
): readonly FieldViolation[] {
  if (!after.reading.buffer!.keep) return [];
  return [{
    field: "buffer",
    description: `needs a confirmation for "drain": ${
      drainLoss(kept)
    }. Confirm with --yes, or remove "keep" in the same edit`,
  }];
}

/**
 * Refuses an update that would leave buffered records unread or out of order. An empty buffer is not
 * enough, because sources can write to it until the update has reached every router. So it must also
 * have `drain` set. `held` describes the records in such a buffer.
 */
export function bufferUpdateFaults(
  before: Plan,
  after: Plan,
  held: string | undefined,
): readonly FieldViolation[] {
  const { buffer, bufferFaults } = before.reading;
  // A router of another version may have stored a buffer whose layout this version cannot read.
  if (!bufferFaults.none) return bufferFaults.withoutValues();
  const change = layoutChange(before, after);
  if (!change || buffer!.drain && held === undefined) return [];
  const keeps = change.startsWith("source")
    ? '. An edit that renames the stage with "was" keeps them'
    : "";
  const drops = before.stages.some(({ facts }) => facts.holdsLog)
    ? ", which also drops the unread changes of the replication slot"
    : "";
  const deletes = buffer!.keep ? ', which deletes what "keep" holds' : "";
  const advice = held === undefined
    ? `first apply the present pipeline with "drain: true" on its buffer${deletes}`
    : `${held}; try again when it is empty`;
  return [{
    field: "buffer",
    description:
      `must be drained before ${change}: ${advice}, or discard the records with "conveyor delete --force"${drops}${keeps}`,
  }];
}

function layoutChange(before: Plan, after: Plan): string | undefined {
  const old = before.reading.buffer, next = after.reading.buffer;
  if (old === undefined) return undefined;
  if (next === undefined) return "it is removed";
  const [from, to] = [before, after].map(({ config }) => config.buffer!.name);
  if (from !== to) return `it changes from ${quote(from)} to ${quote(to)}`;
  for (const name of ["stream", "partitions"] as const) {
    if (old[name] !== next[name]) {
      return `"${name}" changes from ${quote(old[name])} to ${
        quote(next[name])
      }`;
    }
  }
  if (old.servers?.every((server) => !next.servers!.includes(server))) {
    return 'all its "servers" change';
  }
  const kept = sourceIdsOf(after.config);
  const gone = [...sourceIdsOf(before.config)].find((id) => !kept.has(id));
  return gone &&
    `source stage ${
      quote(Ids.showing(before.config).stage(gone))
    } is renamed or removed`;
}

/** A buffer deals the records into its own partitions. */
export function bufferWarnings({ config }: Plan): readonly string[] {
  if (!config.buffer) return [];
  return config.stages.flatMap((stage, at) =>
    routesByPartition(stage)
      ? `stages[${at}] has load_balance: partition, so its members get the partitions of the buffer, not those of the source`
      : []
  );
}
