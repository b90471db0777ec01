/** Compiles a pipeline with what its connectors say about their stages. */
import type { BatchPolicy, Stage } from "../../../proto/messages/router.ts";
import { codecNamed } from "../../../proto/schema.ts";
import { commitName } from "../../core/records/table_change.ts";
import { isMirror } from "../../connectors/shared/mirror/options.ts";
import { writerSuffix } from "../../core/topology/buffer_stages.ts";
import {
  allOf,
  always,
  type Condition,
} from "../../core/topology/expressions/condition.ts";
import {
  compilePipeline,
  type PipelineResult,
  withStages,
} from "../../core/topology/pipeline.ts";
import { assumedKey, guessedKey } from "../../core/topology/assumed_key.ts";
import type { StageRoutes } from "../../core/topology/types.ts";
import { connectorBatch } from "./checks/batch_checks.ts";
import { blockBatch } from "./block_paths.ts";
import { commitStages, mirrorStages, needsWholeRows } from "./mirror_paths.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";

const policyCodec = codecNamed<BatchPolicy>("conveyor.router.BatchPolicy");

export function compileWithFacts(
  plan: Plan,
  isStored: boolean,
): PipelineResult {
  const { current, stages, reading } = plan;
  const batched = {
    ...current,
    stages: stages.map((it) => withBatch(plan, it)),
  };
  const result = compilePipeline(batched, isStored);
  if (result.kind === "invalid") return result;
  const pipeline = withStages(result.pipeline, (stage) => {
    const { selector } = stage, { hosted } = selector;
    const planned = stages[stage.index]!, { facts } = planned;
    // A mirror orders its rows by their versions.
    const targetKey = !isMirror(planned.options) &&
      assumedKey(stage, planned.config, facts);
    return {
      ...stage,
      ...hosted?.kind === "function" && {
        selector: {
          ...selector,
          hosted: {
            ...hosted,
            ...stage.onError && { onError: stage.onError },
            // An edit must read rotated secrets again.
            ...hosted.network && !hosted.secrets && !hosted.config &&
              stage.kind === "transform" &&
              { keptForConfig: JSON.stringify(stage.config) },
            ...hosted.network && targetKey && targetKey.from === "stage" &&
              { network: { ...hosted.network, isReplacing: true } },
          },
        },
      },
      ...targetKey && { targetKey },
      ...(facts.keysFrom || facts.listens) && { keysByContent: true },
      ...facts.callsAnyApi && { callsAnyApi: true },
      ...facts.worksBetweenWrites && { worksBetweenWrites: true },
      ...facts.requestsPer && { requestsPer: facts.requestsPer },
    };
  });
  if (!reading.letterSink?.facts.worksBetweenWrites) {
    return { kind: "valid", pipeline };
  }
  const deadLetter = { ...pipeline.deadLetter, worksBetweenWrites: true };
  return { kind: "valid", pipeline: { ...pipeline, deadLetter } };
}

/** The graph that a router runs. The stages before and at a mirror stop at a record that fails. */
export function runnable({ running }: Plan): PipelineResult {
  const { compiled, stages, reading } = running;
  // A router of another version may have stored options that this version refuses. They can be a mirror's.
  if (stages.some(({ spec, options }) => spec?.loadMirror && !options)) {
    return { kind: "invalid", faults: reading.faults.withoutValues() };
  }
  if (compiled.kind === "invalid") return compiled;
  const stopping = mirrorStages(running), committing = commitStages(running);
  const getsCommits = (index: number): boolean =>
    committing.has(compiled.pipeline.stages[index]!.id);
  const hasWriter = compiled.pipeline.stages.some(({ targetKey }) => targetKey);
  const pipeline = withStages(compiled.pipeline, (stage) => {
    if (stopping.has(stage.id)) {
      const routes = committing.has(stage.id)
        ? withCommitsFor(getsCommits, stage.routes)
        : stage.routes;
      return {
        ...stage,
        ...needsWholeRows(running, stage.id) && { sendsWholeRows: true },
        routes,
        stopsAtFailure: true,
        targetKey: undefined,
      };
    }
    // A buffer passes a late write on if it has forgotten the first copy. A write to the router's own file cannot be late.
    const passesOn = hasWriter && stage.id.endsWith(writerSuffix) &&
      !stages[stage.index]!.facts.isInDataDir;
    return passesOn ? { ...stage, targetKey: guessedKey } : stage;
  });
  return { kind: "valid", pipeline };
}

const commitType = `${commitName}.notice`;
const isNoCommit: Condition = {
  reads: new Set(["type"]),
  holds: ({ recordType }) => recordType !== commitType,
};

/** Keeps the notice "commit" from the other branches. In a trickle it would double their records. */
function withCommitsFor(
  getsCommits: (stage: number) => boolean,
  routes: StageRoutes,
): StageRoutes {
  if (routes.kind === "rules") return routes;
  const all = routes.kind === "edges"
    ? routes.edges
    : routes.targets.map((target) => ({ target, condition: always }));
  if (all.every(({ target }) => getsCommits(target))) return routes;
  const edges = all.map(({ target, condition }) => ({
    target,
    condition: getsCommits(target) ? condition : allOf([isNoCommit, condition]),
  }));
  return { kind: "edges", edges };
}

/** A stage that sets only the size of its batches keeps the linger of its connector. */
function withBatch(plan: Plan, stage: PlannedStage): Stage {
  const config = plan.current.stages[stage.index]!;
  const defaults = blockBatch(plan, stage) ?? connectorBatch(stage);
  if (defaults === undefined || config.batch?.linger) return config;
  // Encoding and decoding fills in the missing fields.
  const batch = policyCodec.decode(policyCodec.encode(defaults));
  // Without a linger no batch waits to be full, so a small queue only makes batches smaller.
  const room = !batch.linger && config.queueRecords || Infinity;
  const maxRecords = Math.min(batch.maxRecords, room);
  return {
    ...config,
    batch: {
      ...config.batch ?? { ...batch, maxRecords },
      linger: batch.linger,
    },
  };
}
