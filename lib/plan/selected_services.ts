/** The services that a pipeline selects by name, and cannot work without. */
import { ServiceType } from "../../proto/messages/common.ts";
import { type PipelineConfig, StageType } from "../../proto/messages/router.ts";
import { quote } from "../base/errors.ts";

/** A selected service: the place of its selector, its name and its type. */
export interface Selected {
  readonly pipelineId: string;
  /** Empty: the built-in store of dead letters. */
  readonly stageId: string;
  readonly place: string;
  readonly name: string;
  readonly type: ServiceType;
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
      const { serviceName = "", labels = {} } = serviceSelector ?? {};
      const isPulled = labels["conveyor/delivery"] === "pull";
      if (type === undefined || serviceName === "" || isPulled) return [];
      const place = `stage ${quote(stageId)} of pipeline ${quote(id)}`;
      return [{ pipelineId: id, stageId, place, name: serviceName, type }];
    },
  );
  const name = deadLetter?.sinkService ?? "";
  if (name === "") return selected;
  const place = `the dead letters of pipeline ${quote(id)}`;
  const type = ServiceType.Sink;
  return [...selected, { pipelineId: id, stageId: "", place, name, type }];
}
