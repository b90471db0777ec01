/** The settings of a stage that names a connector or a function in place of a service. */
import {
  type ConnectorConfig,
  type Stage,
  StageType,
} from "../../../proto/messages/router.ts";
import { hostedName } from "../cluster/state/pipeline_outline.ts";
import { hostedNameCharsMax } from "../limits.ts";
import { dedupeSettings } from "./dedupe_settings.ts";
import { Faults } from "./faults.ts";
import {
  functionSettings,
  pollsBy,
  pollSettings,
} from "./function_settings.ts";
import type { ConnectorSettings, ServiceSelection } from "./types.ts";

/** The selection of a hosted stage. Undefined if the stage selects registered services. */
export function hostedSelection(
  pipelineId: string,
  stage: Stage,
  path: string,
  faults: Faults,
): ServiceSelection | undefined {
  const hosted = pollsBy(stage)
    ? pollSettings(stage, `${path}.function`, faults)
    : stage.function
    ? functionSettings(stage.function, `${path}.function`, faults)
    : connectorOf(stage) ?? dedupeSettings(stage, path, faults);
  if (hosted === undefined) return undefined;
  const [what, ...types] = pollsBy(stage)
    ? [`function with "${pollsBy(stage)}"`, "source"]
    : stage.function
    ? ["function", "transform"]
    : stage.dedupe
    ? ["dedupe stage", "transform"]
    : ["connector", "source", "sink", "lookup"];
  const type = StageType[stage.stageType]?.toLowerCase() ?? "";
  if (!types.includes(type)) {
    faults.add(
      `${path}.stage_type`,
      `must be ${types.join(" or ")} for a ${what}`,
      type,
    );
  }
  if (stage.serviceSelector) {
    faults.addDescription(
      `${path}.service_selector`,
      `must not be set on a stage with a ${what}`,
    );
  }
  const serviceName = hostedName(pipelineId, stage.id);
  if (serviceName.length > hostedNameCharsMax) {
    const rule =
      `must have at most ${hostedNameCharsMax} characters with the id of the pipeline`;
    faults.add(`${path}.id`, rule, serviceName);
  }
  return {
    serviceName,
    groupId: "",
    labels: new Map(),
    loadBalance: "round_robin",
    hosted,
  };
}

export function connectorOf(stage: Stage): ConnectorSettings | undefined {
  if (pollsBy(stage)) return pollSettings(stage, "", new Faults());
  const { connector, stageType } = stage;
  return connector && {
    kind: "connector",
    name: connector.name,
    role: stageType === StageType.Source
      ? "source"
      : stageType === StageType.Lookup
      ? "lookup"
      : "sink",
    options: allOptions(connector),
  };
}

/** A backup can have options that are no JSON. Such a text is passed on, so that its reader names the fault. */
function allOptions({ options, impliedOptions }: ConnectorConfig): string {
  if (impliedOptions === undefined) return options;
  const all = {};
  for (const text of [options, impliedOptions]) {
    try {
      Object.assign(all, JSON.parse(text || "{}"));
    } catch {
      return text;
    }
  }
  return JSON.stringify(all);
}
