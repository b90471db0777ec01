/** What a pod can do of a pipeline, and what it may know of it. Connectors, functions and addresses stay on routers. */
import {
  type ConnectorConfig,
  LoadBalanceStrategy,
  type PipelineConfig,
  type Stage,
  StageType,
} from "../../../proto/messages/router.ts";
import { isHosted } from "../../core/cluster/state/pipeline_outline.ts";

const onRouters = "// on routers";

/** True if the records of a pod's source can reach something that only a router runs or calls. */
export function hasRouterWork(
  { stages, buffer, deadLetter }: PipelineConfig,
): boolean {
  return buffer !== undefined || deadLetter?.connector !== undefined ||
    stages.some((stage) =>
      stage.stageType !== StageType.Source &&
      (isOfRouter(stage) || stage.resolvesConfig ||
        stage.serviceSelector?.loadBalance === LoadBalanceStrategy.Partition)
    );
}

/** The configuration without options, code and credentials. Sidecars can still compile it. */
export function configForPods(config: PipelineConfig): PipelineConfig {
  const { stages, buffer, deadLetter } = config;
  return {
    ...config,
    stages: stages.map(stageForPods),
    ...buffer && { buffer: nameOnly(buffer) },
    ...deadLetter?.connector && {
      deadLetter: { ...deadLetter, connector: nameOnly(deadLetter.connector) },
    },
  };
}

function stageForPods(stage: Stage): Stage {
  return isOfRouter(stage) || stage.resolvesConfig ? emptied(stage) : stage;
}

function isOfRouter(stage: Stage): boolean {
  return isHosted(stage) || stage.address !== undefined;
}

function emptied(stage: Stage): Stage {
  const { connector, function: work, address } = stage;
  return {
    ...stage,
    config: {},
    ...connector && { connector: nameOnly(connector) },
    ...work && { function: { ...work, code: onRouters, secrets: {} } },
    ...address && { address: { ...address, token: "", tls: undefined } },
  };
}

function nameOnly({ name }: ConnectorConfig): ConnectorConfig {
  return { name, options: "" };
}
