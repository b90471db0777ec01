/** A pipeline as a program writes it, and its message for the router. */
import type { CallOptions } from "../lib/core/net/transport.ts";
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

/** Options of the calls that create, update, enable, disable or delete a pipeline. */
export interface ChangePipelineOptions extends CallOptions {
  /** Called with each warning, such as a connector's server that is down. @default ignored */
  readonly onWarning?: (warning: string) => void;
  /** If you store one pipeline: the pipelines that you delete next. It may share their idempotency keys without stating `own_keys`. @default none */
  readonly replaces?: readonly string[];
}

/** Options of the calls that disable a pipeline. */
export interface DisablePipelineOptions extends ChangePipelineOptions {
  /** Lets the pipeline miss the records that other readers of its sources ack. That is stored as a gap. @default false */
  readonly leave?: boolean;
}

/** What `apply` has done with a pipeline. */
export type Applied = "created" | "updated" | "unchanged";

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
