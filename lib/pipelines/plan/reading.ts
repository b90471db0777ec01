/** Reads the options of a pipeline's connectors, and asks each connector for the facts of its stage. */
import type { PipelineConfig, Stage } from "../../../proto/messages/router.ts";
import { buffers, specOf } from "../../connectors/connectors.ts";
import { readOptions } from "../../connectors/connector_options.ts";
import type {
  BufferOptions,
  Spec,
} from "../../connectors/shared/contract/definition.ts";
import type { Facts } from "../../connectors/shared/contract/facts.ts";
import { unknownName } from "../../connectors/shared/contract/option.ts";
import { checkKeyFields } from "../../connectors/shared/lookup/lookup_checks.ts";
import { Faults } from "../../core/topology/faults.ts";
import { pollingName } from "../../core/topology/function_settings.ts";
import { connectorOf } from "../../core/topology/hosted_settings.ts";
import { letterStageOf } from "../../core/topology/letter_stage.ts";

export interface Reading {
  /** In the order of the configuration. */
  readonly stages: readonly PlannedStage[];
  /** The connector for dead letters, with the index -1. */
  readonly letterSink: PlannedStage | undefined;
  /** The faults in the options of both. */
  readonly faults: Faults;
  /** After a fault of the buffer, its options can lack values. */
  readonly buffer: BufferOptions | undefined;
  readonly bufferFaults: Faults;
}

export interface PlannedStage {
  readonly index: number;
  readonly id: string;
  readonly config: Stage;
  /** Set if the stage has a known connector. */
  readonly spec?: Spec | undefined;
  /** Set if the options of the connector are valid. Secrets are not resolved. */
  readonly options?: unknown;
  /** Empty without `options`. */
  readonly facts: Facts;
}

/** The options come from `current`. A stage keeps its stored `config`, which edits and dead letters compare. */
export function readingOf(
  config: PipelineConfig,
  current: PipelineConfig = config,
  isStored = false,
): Reading {
  const faults = new Faults(isStored), bufferFaults = new Faults(isStored);
  const letterStage = letterStageOf(current);
  return {
    stages: current.stages.map((stage, index) => ({
      ...readStage(config.id, stage, index, faults),
      config: config.stages[index]!,
    })),
    letterSink: letterStage && readStage(config.id, letterStage, -1, faults),
    faults,
    buffer: readBuffer(current, bufferFaults),
    bufferFaults,
  };
}

function readStage(
  pipelineId: string,
  config: Stage,
  index: number,
  faults: Faults,
): PlannedStage {
  const { id } = config, path = index < 0 ? "dead_letter" : `stages[${index}]`;
  const connector = connectorOf(config);
  const spec = connector && specOf(connector);
  const plain = { index, id, config, spec, facts: {} };
  if (connector === undefined) return plain;
  if (config.connector?.name === pollingName) {
    const advice =
      'is no connector: write "function:" in place of "connector:"';
    faults.addDescription(`${path}.connector.${pollingName}`, advice);
    return { ...plain, options: {} };
  }
  const before = faults.count;
  const options = readOptions(connector, `${path}.connector`, faults);
  const isValid = faults.count === before;
  if (connector.role === "lookup" && options) {
    const { keyFields = [] } = config.lookup ?? {};
    checkKeyFields(keyFields, options, `${path}.lookup`, faults);
  }
  if (!isValid) return plain;
  const facts = spec!.facts(options, { pipelineId, stageId: id });
  return { ...plain, options, facts };
}

function readBuffer(
  { buffer }: PipelineConfig,
  faults: Faults,
): BufferOptions | undefined {
  if (buffer === undefined) return undefined;
  const path = `buffer.${buffer.name}`, names = buffers.map(({ name }) => name);
  if (!names.includes(buffer.name)) {
    faults.addDescription(path, unknownName("a buffer", buffer.name, names));
    return undefined;
  }
  const options = readOptions({ ...buffer, role: "sink" }, "buffer", faults);
  const written = faults.none ? JSON.parse(buffer.options || "{}") : undefined;
  const partitions = written?.partitions;
  if (typeof partitions === "string") {
    const rule =
      "must be written as a number, because all routers must have the same";
    faults.add(`${path}.partitions`, rule, partitions);
  }
  return options as BufferOptions | undefined;
}
