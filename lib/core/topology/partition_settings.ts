/** The rules for a stage with `load_balance: partition`. */
import {
  LoadBalanceStrategy,
  type Stage,
  StageType,
} from "../../../proto/messages/router.ts";
import type { Faults } from "./faults.ts";

export function routesByPartition({ serviceSelector }: Stage): boolean {
  return serviceSelector?.loadBalance === LoadBalanceStrategy.Partition;
}

export function checkPartitionRouting(
  stage: Stage,
  isPulled: boolean,
  path: string,
  faults: Faults,
): void {
  const refuse = (field: string, rule: string): void =>
    faults.addDescription(`${path}.${field}`, rule);
  if (stage.address?.loadBalance === LoadBalanceStrategy.Partition) {
    refuse(
      "address.load_balance",
      "must not be partition on a stage with a url: only registered services can join a group",
    );
  }
  if (!routesByPartition(stage)) return;
  if (stage.stageType === StageType.Source || isPulled) {
    return refuse(
      "service_selector.load_balance",
      "must not be partition on a stage that sends no records to a service",
    );
  }
  const when = "if load_balance is partition";
  if (!stage.serviceSelector?.groupId) {
    refuse("service_selector.group_id", `must be set ${when}`);
  }
  if (stage.autoParallelism) {
    refuse("parallelism", `must be the number of partitions ${when}, not auto`);
  }
  if (stage.onUnavailable) {
    refuse(
      "on_unavailable",
      `must be block ${when}: a partition waits for its next member`,
    );
  }
}
