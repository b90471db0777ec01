/** A pipeline as a program writes it, and its message for the router. */
import { Code, ConveyorError } from "../lib/base/errors.ts";
import type { CallOptions } from "../lib/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type {
  Edge,
  GetPipelineResponse,
  PipelineConfig,
} from "../proto/messages/router.ts";
import { schema } from "../proto/schema.ts";
import { refuseUnknownFields } from "../proto/unknown_fields.ts";

const configType = schema.lookupType("conveyor.router.PipelineConfig");

/** A pipeline to create or to update. An edge can be a chain of stages: `"a -> b -> c"`. */
export type PipelineInit = Omit<MessageInit<PipelineConfig>, "edges"> & {
  /** Connections between stages. */
  readonly edges?: readonly (MessageInit<Edge> | string)[] | undefined;
};

/** Options of the calls that create, update, enable or delete a pipeline. */
export interface ChangePipelineOptions extends CallOptions {
  /** Called with each warning of a connector, such as a server that is down. @default ignored */
  readonly onWarning?: (warning: string) => void;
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

/** Throws FailedPrecondition if the router that `ask` calls is too old for the pipeline. */
export async function requireSupport(
  config: MessageInit<PipelineConfig>,
  ask: () => Promise<GetPipelineResponse>,
): Promise<void> {
  const stages: NonNullable<typeof config.stages> =
    Array.isArray(config?.stages) ? config.stages : [];
  const letterSink = config?.deadLetter?.connector;
  const isHosted = config?.buffer || letterSink ||
    stages.some((stage) =>
      stage?.connector || stage?.function || stage?.dedupe
    );
  if (!isHosted) return;
  const isLater = stages.some((stage) => {
    const { hosts, every, secrets } = stage?.function ?? {};
    return stage?.dedupe || every || hosts?.length ||
      Object.keys(secrets ?? {}).length;
  });
  const { hostsStages, level } = await ask();
  const isPlaced = stages.some((stage) => stage?.routers?.length);
  if (
    isPlaced || letterSink ? level >= 4 : isLater ? level >= 3 : hostsStages
  ) return;
  const what = isPlaced
    ? 'a stage that has "routers"'
    : letterSink
    ? "a connector for dead letters"
    : isLater
    ? "dedupe, or a function with hosts, every or secrets"
    : "a connector, a function or a buffer";
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot apply a pipeline with ${what}: the router must be updated to this version`,
  );
}
