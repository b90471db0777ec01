/**
 * Decides which sources send blocks. The flow can turn a block into records wherever it needs them, so this is a
 * choice of speed alone, and an edit of the pipeline may outdate it.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type { BatchPolicy } from "../../../proto/messages/router.ts";
import { isMirror } from "../../connectors/shared/mirror/options.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";

/** True if the source can send blocks, and all its records go straight to sinks that take them. */
export function sendsBlocks({ config, stages }: Plan, id: string): boolean {
  const stageOf = (id: string) => stages.find((each) => each.id === id);
  const source = stageOf(id);
  const edges = config.edges.filter(({ fromStage }) => fromStage === id);
  return !!source?.facts.sendsBlocks && !config.buffer &&
    source.config.routingRules.length === 0 && edges.length > 0 &&
    edges.every(({ toStage, condition }) => {
      const sink = stageOf(toStage);
      // The blocks of a mirror's source stand for changes, which other sinks would turn into records.
      return !condition && sink?.facts.takesBlocks &&
        isMirror(sink.options) === !!source.facts.feedsMirror;
    });
}

export function feedsOnlyText({ config, stages }: Plan, id: string): boolean {
  return config.edges.every(({ fromStage, toStage }) =>
    fromStage !== id ||
    stages.some((it) => it.id === toStage && it.facts.writesText)
  );
}

/** The default batches of a sink that has its own for blocks, if all stages before it send blocks. */
export function blockBatch(
  plan: Plan,
  { id, facts: { takesBlocks } }: PlannedStage,
): MessageInit<BatchPolicy> | undefined {
  if (typeof takesBlocks !== "object") return undefined;
  const keepsBatches = (source: string) =>
    plan.stages.some((it) => it.id === source && it.facts.keepsBatches);
  const getsBlocks = plan.config.edges.every(({ fromStage, toStage }) =>
    toStage !== id || sendsBlocks(plan, fromStage) && !keepsBatches(fromStage)
  );
  return getsBlocks ? takesBlocks : undefined;
}
