/** The rules for a pipeline with a durable buffer, and for its updates. */
import type {
  ConnectorConfig,
  PipelineConfig,
} from "../../../proto/messages/router.ts";
import { type FieldViolation, quote } from "../../base/errors.ts";
import {
  sourceIdsOf,
  withBufferStages,
} from "../../records/pipeline/buffer_stages.ts";
import { ConditionCompiler } from "../../records/pipeline/condition.ts";
import { Faults } from "../../records/pipeline/faults.ts";
import { compilePipeline } from "../../records/pipeline/pipeline.ts";
import type { BufferOptions } from "../builtin/jetstream/definition.ts";
import { readOptions, resolvedOptions } from "./connector_options.ts";
import { unknownName } from "../option.ts";

const bufferName = "jetstream";
/** Behind a buffer, these fields of a record are those of the buffer's reader. */
const idFields = ["source_id", "partition", "sequence"] as const;

/** `config` has the long form. `compiles` is true if it is valid without its buffer. */
export function bufferFaults(
  config: PipelineConfig,
  compiles: boolean,
): readonly FieldViolation[] {
  const { buffer, stages } = config;
  const faults = new Faults();
  stages.forEach(({ connector }, at) => {
    if (connector?.name !== bufferName) return;
    faults.add(
      `stages[${at}].connector`,
      'must not be a buffer: the connector for streams is "nats"',
      bufferName,
    );
  });
  if (buffer === undefined) return faults.list();
  if (buffer.name === bufferName) {
    readOptions({ ...buffer, role: "sink" }, "buffer", faults);
    const { partitions } = faults.none && JSON.parse(buffer.options) || {};
    if (typeof partitions === "string") {
      const rule =
        "must be written as a number, because all routers must have the same";
      faults.add(`buffer.${bufferName}.partitions`, rule, partitions);
    }
  } else {
    faults.addDescription(
      `buffer.${buffer.name}`,
      unknownName("a buffer", buffer.name, [bufferName]),
    );
  }
  if (compiles) {
    checkConditions(config, faults);
    checkAddedStages(config, faults);
  }
  return faults.list();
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
function checkAddedStages(config: PipelineConfig, faults: Faults): void {
  const compiled = compilePipeline(withBufferStages(config));
  if (compiled.kind === "valid") return;
  const { field, description } = compiled.faults[0]!;
  faults.addDescription(
    "buffer",
    `adds two stages after each source, and then ${field} ${description}`,
  );
}

/**
 * Refuses an update that would leave buffered records unread or out of order. An empty buffer is not
 * enough, because sources can write to it until the update has reached every router. So it must also
 * have `drain` set. `holds` describes the records in the buffer.
 */
export async function bufferUpdateFaults(
  before: PipelineConfig,
  after: PipelineConfig,
  holds: () => Promise<readonly string[]>,
): Promise<readonly FieldViolation[]> {
  if (before.buffer === undefined) return [];
  const options = optionsOf(before.buffer);
  const change = layoutChange(options, before, after);
  if (change === undefined) return [];
  const [held] = options.drain ? await holds() : [];
  if (options.drain && held === undefined) return [];
  const advice = held === undefined
    ? 'first apply the present pipeline with "drain: true" on its buffer'
    : `${held}; apply again when they are delivered`;
  return [{
    field: "buffer",
    description:
      `must be drained before ${change}: ${advice}, or discard the records with "ctl delete --force"`,
  }];
}

function layoutChange(
  old: BufferOptions,
  before: PipelineConfig,
  after: PipelineConfig,
): string | undefined {
  if (after.buffer === undefined) return "it is removed";
  const next = optionsOf(after.buffer);
  for (const name of ["stream", "partitions"] as const) {
    if (old[name] !== next[name]) {
      return `"${name}" changes from ${quote(old[name])} to ${
        quote(next[name])
      }`;
    }
  }
  if (!old.servers.some((server) => next.servers.includes(server))) {
    return 'all its "servers" change';
  }
  const kept = sourceIdsOf(after);
  const gone = [...sourceIdsOf(before)].find((id) => !kept.has(id));
  return gone && `source stage ${quote(gone)} is renamed or removed`;
}

function optionsOf(buffer: ConnectorConfig): BufferOptions {
  return resolvedOptions({ ...buffer, role: "sink" }) as BufferOptions;
}
