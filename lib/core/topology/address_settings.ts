/** The settings of a stage that names the address of its service. */
import { type Stage, StageType } from "../../../proto/messages/router.ts";
import { pullPartitionsMax } from "../cluster/limits.ts";
import { hostedName } from "../cluster/state/pipeline_outline.ts";
import { hostedNameCharsMax } from "../limits.ts";
import type { Faults } from "./faults.ts";
import { SettingReader } from "./setting_reader.ts";
import { loadBalanceOf } from "./stage_policies.ts";
import type { ServiceSelection } from "./types.ts";

/** Undefined for a stage without an address. The plan checks the texts that can have references. */
export function addressSelection(
  pipelineId: string,
  { id, address, stageType, serviceSelector }: Stage,
  stagePath: string,
  faults: Faults,
): ServiceSelection | undefined {
  if (address === undefined) return undefined;
  const read = new SettingReader(faults), path = `${stagePath}.address`;
  const isSource = stageType === StageType.Source;
  const own = hostedName(pipelineId, id);
  if (own.length > hostedNameCharsMax) {
    const rule =
      `must have at most ${hostedNameCharsMax} characters with the id of the pipeline`;
    faults.add(`${stagePath}.id`, rule, own);
  }
  if (serviceSelector) {
    faults.addDescription(
      `${stagePath}.service_selector`,
      "must not be set on a stage with a url",
    );
  }
  read.count(`${path}.partitions`, address.partitions, 1, pullPartitionsMax);
  if (address.partitions > 0 && !isSource) {
    faults.add(
      `${path}.partitions`,
      "must be set only on a source",
      address.partitions,
    );
  }
  if (address.loadBalance > 0 && isSource) {
    faults.addDescription(
      `${path}.load_balance`,
      "must not be set on a source",
    );
  }
  const name = read.name(`${path}.name`, address.name, false);
  return {
    // The offsets of a source count under this name, so it must differ from that of other stages.
    serviceName: !isSource && name || own,
    groupId: "",
    labels: new Map(),
    loadBalance: loadBalanceOf(address, true, path, read),
    address,
  };
}
