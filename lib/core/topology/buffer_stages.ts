/**
 * Expands the durable buffer of a pipeline into ordinary stages. Each source stage leads to a sink
 * that writes the buffer. A source that reads the buffer takes over its edges and rules.
 */
import {
  type ConnectorConfig,
  type Edge,
  type PipelineConfig,
  type Stage,
  StageType,
  UnavailablePolicy,
} from "../../../proto/messages/router.ts";

/** The added stages have the id of their source stage with these endings. Cursors are stored by that id. */
export const writerSuffix = ".to-buffer";
export const readerSuffix = ".from-buffer";

/** The pipeline with stages in place of `buffer`. `config` has the long form. */
export function withBufferStages(config: PipelineConfig): PipelineConfig {
  const { buffer, stages, edges } = config;
  if (buffer === undefined) return config;
  const sources = sourceIdsOf(config);
  return {
    ...config,
    buffer: undefined,
    stages: stages.flatMap((stage) => {
      const { id, routingRules } = stage;
      if (!sources.has(id)) return [stage];
      return [
        { ...stage, routingRules: [] },
        hostedStage(id + writerSuffix, StageType.Sink, buffer),
        {
          ...hostedStage(id + readerSuffix, StageType.Source, buffer),
          routingRules,
        },
      ];
    }),
    edges: [
      ...edges.map((edge) =>
        sources.has(edge.fromStage)
          ? { ...edge, fromStage: edge.fromStage + readerSuffix }
          : edge
      ),
      ...Array.from(
        sources,
        (id) => ({ fromStage: id, toStage: id + writerSuffix }),
      ),
    ],
  };
}

/** The ways through the stream, for a drawing of the pipeline. The flow has no such edges. */
export function bufferEdges(config: PipelineConfig): readonly Edge[] {
  return Array.from(
    config.buffer ? sourceIdsOf(config) : [],
    (id) => ({ fromStage: id + writerSuffix, toStage: id + readerSuffix }),
  );
}

/** The ids of the source stages. */
export function sourceIdsOf({ stages }: PipelineConfig): ReadonlySet<string> {
  return new Set(
    stages.flatMap(({ id, stageType }) =>
      stageType === StageType.Source ? [id] : []
    ),
  );
}

export function hostedStage(
  id: string,
  stageType: StageType,
  connector: ConnectorConfig,
): Stage {
  return {
    id,
    name: "",
    stageType,
    connector,
    routingRules: [],
    parallelism: 0,
    config: {},
    onUnavailable: UnavailablePolicy.Block,
    queueRecords: 0,
  };
}
