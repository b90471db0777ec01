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

/** Options of the calls that create, update, enable, disable or delete a pipeline. */
export interface ChangePipelineOptions extends CallOptions {
  /** Called with each warning, such as a connector's server that is down. @default ignored */
  readonly onWarning?: (warning: string) => void;
  /** If you store one pipeline: the pipelines that you stop next. Their keys are no reason for `own_keys`. @default none */
  readonly replaces?: readonly string[];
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
  const has = (test: (stage: typeof stages[number]) => unknown): boolean =>
    stages.some((stage) => stage && test(stage));
  const needs: readonly [isUsed: unknown, level: number, what: string][] = [
    [has((it) => it.onError), 9, 'a stage that has "on_error"'],
    [config?.was || has((it) => it.was), 7, '"was"'],
    [has((it) => it.rate), 7, 'a stage that has "rate"'],
    [has((it) => it.function?.cron ?? it.function?.timeZone), 7, '"cron"'],
    [has((it) => it.address), 6, 'a stage that has a "url"'],
    [has((it) => it.autoParallelism), 6, '"parallelism: auto"'],
    [has((it) => it.replacesBy?.length), 5, 'a stage that has "replaces_by"'],
    [has((it) => it.routers?.length), 4, 'a stage that has "routers"'],
    [config?.deadLetter?.connector, 4, "a connector for dead letters"],
    [
      has(({ dedupe, function: code }) =>
        dedupe || code?.every || code?.hosts?.length ||
        Object.keys(code?.secrets ?? {}).length
      ),
      3,
      "dedupe, or a function with hosts, every or secrets",
    ],
    [
      config?.buffer || has((it) => it.connector || it.function),
      2,
      "a connector, a function or a buffer",
    ],
  ];
  const [, needed, what] = needs.find(([isUsed]) => isUsed) ?? [];
  if (needed === undefined) return;
  const { hostsStages, level } = await ask();
  // A router of level 2 does not say its level.
  if (Math.max(level, hostsStages ? 2 : 0) >= needed) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot apply a pipeline with ${what}: the router must be updated to this version`,
  );
}
