/** The stages that a router hosts for a pipeline, in the form in which it starts them. */
import type { StageName } from "../../connectors/shared/contract/contract.ts";
import type { Facts } from "../../connectors/shared/contract/facts.ts";
import { hostedCount } from "../../core/cluster/state/pipeline_outline.ts";
import { readerSuffix } from "../../core/topology/buffer_stages.ts";
import { withLetterSink } from "../../core/topology/letter_stage.ts";
import type {
  ConnectorSettings,
  FunctionSettings,
} from "../../core/topology/types.ts";
import type { Plan } from "./plan.ts";

type ConnectorStage = StageName & ConnectorSettings;
export type HostedStage = ConnectorStage | StageName & FunctionSettings;

export interface Creator {
  readonly stage: ConnectorStage;
  /** Names what the stage creates on its server. */
  readonly created: string;
}

/** The connectors and functions, with those of a buffer and of `dead_letter`. Empty if the graph has a fault. */
export function hostedStages(
  { config, running }: Plan,
): readonly HostedStage[] {
  if (hostedCount(config) === 0) return [];
  const stages = running.pipeline ? withLetterSink(running.pipeline) : [];
  return stages.flatMap(({ id: stageId, selector: { hosted } }) =>
    hosted && hosted.kind !== "dedupe"
      ? [{ ...hosted, pipelineId: config.id, stageId }]
      : []
  );
}

export function creatorsOf(plan: Plan): readonly Creator[] {
  return hostedStages(plan).flatMap((stage) => {
    const { creates: created } = factsOf(plan, stage);
    return stage.kind === "connector" && created ? [{ stage, created }] : [];
  });
}

/** The sources whose records have what a mirror needs. */
export function mirrorFeeds(plan: Plan): readonly ConnectorStage[] {
  return hostedStages(plan).filter((stage) => stage.kind === "connector")
    .filter((stage) => factsOf(plan, stage).feedsMirror);
}

/** The sources for which `apply` waits, because they would miss earlier changes. */
export function awaitedSources(plan: Plan): readonly ConnectorStage[] {
  return hostedStages(plan).filter((stage) => stage.kind === "connector")
    .filter((stage) => {
      const { creates, startsAtFirstRead } = factsOf(plan, stage);
      return stage.role === "source" && (creates || startsAtFirstRead);
    });
}

/** The sources that listen on a port. */
export function portSources(plan: Plan): readonly ConnectorStage[] {
  return hostedStages(plan).filter((stage) => stage.kind === "connector")
    .filter((stage) => factsOf(plan, stage).listens);
}

/** The sources whose servers keep all that is not read. */
export function logHolders(plan: Plan): readonly ConnectorStage[] {
  return hostedStages(plan).filter((stage) => stage.kind === "connector")
    .filter((stage) => factsOf(plan, stage).holdsLog);
}

/** The stages that read the pipeline's buffer. */
export function bufferReaders(plan: Plan): readonly ConnectorStage[] {
  if (plan.config.buffer === undefined) return [];
  return hostedStages(plan).filter((stage) => stage.kind === "connector")
    .filter(({ stageId }) => stageId.endsWith(readerSuffix));
}

/** True if `before` runs, and listens on the port of a stage of `plan`. A reference is compared as text. */
export function holdsPort(before: Plan, plan: Plan, stage: StageName): boolean {
  const portOf = ({ listens }: Facts) => listens?.split(":").at(-1);
  const port = portOf(factsOf(plan, stage));
  return before.config.enabled &&
    before.stages.some(({ facts }) => portOf(facts) === port);
}

function factsOf({ running }: Plan, { stageId }: StageName): Facts {
  return running.parts.find(({ id }) => id === stageId)!.facts;
}
