/**
 * Translates between the two ids of a renamed pipeline or stage. A rename moves no state: the routers store and
 * run the pipeline under the id that has the state, and only operators see the new one.
 *
 * The file says `{ id: orders, was: read }`, with the edge `orders -> out`.
 * The routers store `{ id: read, shown_id: orders, was: read }`, with the edge `read -> out`.
 * So the cursor, the slot and the idempotency keys still come from `p/read`.
 * `status` shows `orders`, and `offsets reset p/orders` resets `p/read`.
 */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { quote } from "../../base/errors.ts";
import {
  hostedName,
  storedConfig,
} from "../../core/cluster/state/pipeline_outline.ts";
import type { PipelinesView } from "../../core/cluster/state/pipelines.ts";
import {
  readerSuffix,
  sourceIdsOf,
  writerSuffix,
} from "../../core/topology/buffer_stages.ts";
import { shellWord } from "../../base/option_words.ts";

/** A stored pipeline or stage. */
export type Identified = Pick<PipelineConfig, "id" | "shownId" | "was">;

export function shownId({ id, shownId }: Identified): string {
  return shownId ?? id;
}

/** Replaces each stage by the one at its index. Edges and rules follow the new ids. */
export function withStages(
  config: PipelineConfig,
  stages: PipelineConfig["stages"],
): PipelineConfig {
  const ids = new Map(config.stages.map(({ id }, at) => [id, stages[at]!.id]));
  const idOf = (id: string): string => ids.get(id) ?? id;
  return {
    ...config,
    stages: stages.map((stage) => ({
      ...stage,
      routingRules: stage.routingRules.map((rule) => ({
        ...rule,
        targetStages: rule.targetStages.map(idOf),
      })),
    })),
    edges: config.edges.map((edge) => ({
      ...edge,
      fromStage: idOf(edge.fromStage),
      toStage: idOf(edge.toStage),
    })),
  };
}

/** The router names the subject of a message before it quotes anybody. */
const subjectStage =
  /(?<=(?:^Stage|^Cannot compare stage|(?:^|Gap: |gaps, the latest: )A write of stage) ")[^"]+(?=")/;
const subjectPipeline =
  /(?<=(?:^Cannot verify|^Cannot cut over|Cannot store another dead letter of) pipeline )"[^"]+"/g;
/** Captures the command and its first argument. */
const advisedCommand =
  /\b((?:[Rr]un|See|again):? "?conveyor (?:gaps accept|letters set-aside|offsets reset|recopy|verify|cutover|status|enable|delete) )('(?:[^']|'\\'')*'|[^\s"]*[^\s".,;])/;
/** A quoted name or value, or the words of a server. */
const foreignText = /(?<![\w'])"(?:[^"\\]|\\.)*"|The (?:server says|cause): .*/;
const commandOrForeignText = new RegExp(
  `${advisedCommand.source}|${foreignText.source}`,
  "gs",
);

/** The ids of one pipeline in one direction. An id that it does not know stays. */
export class Ids {
  readonly pipelineId: string;
  /** True if nothing was renamed. */
  readonly areSame: boolean;
  readonly #from: string;
  readonly #stages: ReadonlyMap<string, string>;

  constructor(from: string, to = from, stages: readonly Pair[] = []) {
    this.#from = from;
    this.pipelineId = to;
    this.areSame = from === to && stages.length === 0;
    this.#stages = new Map(stages);
  }

  /** From stored ids to shown ones. */
  static showing(stored: PipelineConfig): Ids {
    return new Ids(stored.id, shownId(stored), renamedStages(stored));
  }

  /** From shown ids to stored ones. */
  static storing(stored: PipelineConfig): Ids {
    const stages = renamedStages(stored).map(([a, b]): Pair => [b, a]);
    return new Ids(shownId(stored), stored.id, stages);
  }

  readonly stage = (id: string): string => this.#stages.get(id) ?? id;

  /** For a map by stage id. */
  keys<Value>(
    byStage: Readonly<Record<string, Value>> = {},
  ): Record<string, Value> {
    return Object.fromEntries(
      Object.entries(byStage).map(([id, value]) => [this.stage(id), value]),
    );
  }

  /** For a message of the router. Only its subject and its advised commands change, because the rest can quote a user. */
  readonly text = (message: string): string =>
    this.withPipeline(message.replace(subjectStage, this.stage)).replace(
      commandOrForeignText,
      (found, command: string | undefined, word: string) =>
        command ? command + this.#argument(word) : found,
    );

  /** For a message that can come from a service. Only the pipeline in the router's own refusals changes. */
  withPipeline(message: string): string {
    return message.replace(
      subjectPipeline,
      (id) => id === quote(this.#from) ? quote(this.pipelineId) : id,
    );
  }

  /** For the advice of a problem. It quotes no user, so a stage in mid-sentence changes too. */
  advice(advice: string): string {
    return this.text(advice).replace(/(?<= stage ")[^"]+(?=")/g, this.stage);
  }

  /** For a pipeline or a source in a command, as a shell reads it. */
  #argument(word: string): string {
    const id = word.replace(/^'(.*)'$/, "$1").replaceAll("'\\''", "'");
    if (id === this.#from) return shellWord(this.pipelineId);
    if (!id.startsWith(`${this.#from}/`)) return word;
    const stageId = this.stage(id.slice(this.#from.length + 1));
    return shellWord(hostedName(this.pipelineId, stageId));
  }
}

type Pair = readonly [from: string, to: string];

/** The stages of a buffer have the id of their source. */
function renamedStages(stored: PipelineConfig): readonly Pair[] {
  const buffered = stored.buffer && sourceIdsOf(stored);
  return stored.stages.filter(({ shownId }) => shownId).flatMap((
    { id, shownId },
  ) =>
    (buffered?.has(id) ? ["", writerSuffix, readerSuffix] : [""])
      .map((suffix): Pair => [id + suffix, shownId + suffix])
  );
}

/** Each sample of a metric asks for the ids of its pipeline. */
const configs = new WeakMap<Uint8Array, PipelineConfig>();

function configIn(bytes: Uint8Array): PipelineConfig {
  const config = configs.get(bytes) ?? storedConfig(bytes)!;
  configs.set(bytes, config);
  return config;
}

/** The ids that operators see for the pipeline with this stored id. */
export function shownIds(
  pipelines: Pick<PipelinesView, "get" | "withRenames">,
  storedId: string,
): Ids {
  const pipeline = pipelines.get(storedId);
  return pipeline && pipelines.withRenames.has(storedId)
    ? Ids.showing(configIn(pipeline.config))
    : new Ids(storedId);
}

/** As the `pipelineId` of `shownIds`, for a loop over all pipelines. */
export function shownPipelineId(
  pipelines: Pick<PipelinesView, "get" | "withRenames">,
  storedId: string,
): string {
  return pipelines.withRenames.has(storedId)
    ? shownIds(pipelines, storedId).pipelineId
    : storedId;
}

/** The stored ids for a pipeline that an operator names. A stored id from a log works too. */
export function storedIds(pipelines: PipelinesView, id: string): Ids {
  const pipeline = pipelines.shownAs(id);
  return pipeline && pipelines.withRenames.has(pipeline.pipelineId)
    ? Ids.storing(configIn(pipeline.config))
    : new Ids(id);
}

/** For `PIPELINE/STAGE`. The id of any other source stays. */
export function storedSourceId(
  pipelines: PipelinesView,
  sourceId: string,
): string {
  const at = sourceId.lastIndexOf("/");
  if (at < 0) return sourceId;
  const ids = storedIds(pipelines, sourceId.slice(0, at));
  return hostedName(ids.pipelineId, ids.stage(sourceId.slice(at + 1)));
}
