/** A pipeline as a program writes it, and its message for the router. */
import type { MessageInit } from "../proto/codec.ts";
import type { Edge, PipelineConfig } from "../proto/messages/router.ts";
import { schema } from "../proto/schema.ts";
import { refuseUnknownFields } from "../proto/unknown_fields.ts";

const configType = schema.lookupType("conveyor.router.PipelineConfig");

/** A pipeline to create or to update. An edge can be a chain of stages: `"a -> b -> c"`. */
export type PipelineInit = Omit<MessageInit<PipelineConfig>, "edges"> & {
  /** Connections between stages. */
  readonly edges?: readonly (MessageInit<Edge> | string)[] | undefined;
};

/** Throws if the pipeline has an unknown field, which the encoder would drop. */
export function pipelineMessage(
  config: PipelineInit,
): MessageInit<PipelineConfig> {
  const message = Array.isArray(config?.edges)
    ? {
      ...config,
      edges: config.edges.map((edge) =>
        typeof edge === "string" ? { fromStage: edge } : edge
      ),
    }
    : config as MessageInit<PipelineConfig>;
  refuseUnknownFields(configType, message, "config");
  return message;
}
