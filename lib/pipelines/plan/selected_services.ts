/** The services that a pipeline selects by name, and cannot work without. */
import { ServiceType } from "../../../proto/messages/common.ts";
import type { RegisteredService } from "../../../proto/messages/registry.ts";
import {
  type PipelineConfig,
  StageType,
} from "../../../proto/messages/router.ts";
import { quote } from "../../base/errors.ts";
import {
  isSelected,
  type ListingSelector,
} from "../../core/cluster/state/listings.ts";

/** A selected service: the place of its selector, its name and its type. */
export interface Selected {
  readonly pipelineId: string;
  /** Empty: the built-in store of dead letters. */
  readonly stageId: string;
  readonly place: string;
  readonly name: string;
  readonly type: ServiceType;
  readonly selector: ListingSelector;
}

const typeOf: Readonly<Partial<Record<StageType, ServiceType>>> = {
  [StageType.Transform]: ServiceType.Transform,
  [StageType.Sink]: ServiceType.Sink,
  [StageType.Lookup]: ServiceType.Lookup,
};

/**
 * Sources may push without being registered. A sink stage whose records are pulled needs no
 * service.
 */
export function selectedBy(
  { id, stages, deadLetter }: PipelineConfig,
): Selected[] {
  const selected = stages.flatMap(
    ({ id: stageId, stageType, serviceSelector }): Selected[] => {
      const type = typeOf[stageType];
      const { serviceName = "", groupId = "", labels = {} } = serviceSelector ??
        {};
      const isPulled = labels["conveyor/delivery"] === "pull";
      if (type === undefined || serviceName === "" || isPulled) return [];
      const place = `stage ${quote(stageId)} of pipeline ${quote(id)}`;
      const selector = { serviceName, groupId, labels: Object.entries(labels) };
      return [{
        pipelineId: id,
        stageId,
        place,
        name: serviceName,
        type,
        selector,
      }];
    },
  );
  const name = deadLetter?.sinkService ?? "";
  if (name === "") return selected;
  const place = `the dead letters of pipeline ${quote(id)}`;
  const type = ServiceType.Sink;
  const selector = { serviceName: name, groupId: "", labels: [] };
  return [...selected, {
    pipelineId: id,
    stageId: "",
    place,
    name,
    type,
    selector,
  }];
}

/** True if the listed service of a pod has the selected type, name, labels and group. */
export function selects(
  { type, selector }: Selected,
  { identity, metadata }: RegisteredService,
): boolean {
  const { serviceType, name, groupId } = identity!;
  const listing = { name, groupIds: [groupId], labels: metadata?.labels ?? {} };
  return (serviceType || type) === type && isSelected(selector, listing);
}
