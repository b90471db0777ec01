/** The settings of a stage that names a connector or a function in place of a service. */
import {
  type FunctionConfig,
  type Stage,
  StageType,
} from "../../../proto/messages/router.ts";
import { hostedName } from "../../metadata/state/pipeline_outline.ts";
import {
  functionMemoryMib,
  functionMemoryMibMax,
  functionMemoryMibMin,
  functionTimeoutMs,
  functionTimeoutMsMax,
  hostedNameCharsMax,
} from "../limits.ts";
import type { Faults } from "./faults.ts";
import { SettingReader } from "./setting_reader.ts";
import type {
  ConnectorSettings,
  FunctionSettings,
  ServiceSelection,
} from "./types.ts";

/** The selection of a hosted stage. Undefined if the stage selects registered services. */
export function hostedSelection(
  pipelineId: string,
  stage: Stage,
  path: string,
  faults: Faults,
): ServiceSelection | undefined {
  const hosted = stage.function
    ? functionSettings(stage.function, `${path}.function`, faults)
    : connectorOf(stage);
  if (hosted === undefined) return undefined;
  const types = stage.function ? ["transform"] : ["source", "sink"];
  const type = StageType[stage.stageType]?.toLowerCase() ?? "";
  if (!types.includes(type)) {
    faults.add(
      `${path}.stage_type`,
      `must be ${types.join(" or ")} for a ${hosted.kind}`,
      type,
    );
  }
  if (stage.serviceSelector) {
    faults.addDescription(
      `${path}.service_selector`,
      `must not be set on a stage with a ${hosted.kind}`,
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

export function connectorOf(
  { connector, stageType }: Stage,
): ConnectorSettings | undefined {
  return connector && {
    kind: "connector",
    name: connector.name,
    role: stageType === StageType.Source ? "source" : "sink",
    options: connector.options,
  };
}

function functionSettings(
  { code, timeout, memoryMib }: FunctionConfig,
  path: string,
  faults: Faults,
): FunctionSettings {
  const read = new SettingReader(faults);
  if (code.trim() === "") faults.add(`${path}.code`, "must not be empty", code);
  return {
    kind: "function",
    code,
    timeoutMs: read.timeMs(
      `${path}.timeout`,
      timeout,
      functionTimeoutMs,
      1,
      functionTimeoutMsMax,
    ),
    memoryMib: read.number(
      `${path}.memory_mib`,
      memoryMib,
      functionMemoryMib,
      functionMemoryMibMin,
      functionMemoryMibMax,
    ),
  };
}
