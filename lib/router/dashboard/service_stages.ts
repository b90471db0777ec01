/** Leads from a service to the stages that use it, and from a stage to its service. */
import { StageType } from "../../../proto/messages/router.ts";
import type { Pipeline } from "../../../proto/messages/state.ts";
import {
  outlineOf,
  type StageOutline,
} from "../../core/cluster/state/pipeline_outline.ts";
import { selectServices } from "../../core/cluster/state/selection.ts";
import type { State } from "../../core/cluster/state/state.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import { shownIds, storedIds } from "../../pipelines/plan/shown_ids.ts";
import { lateRecordMs } from "../../core/monitoring/limits.ts";
import {
  everyUse,
  serviceKey,
  serviceTypeText,
  serviceUses,
} from "./service_uses.ts";
import type { PipelineList } from "./shown_parts.ts";
import type { Traffic } from "./traffic.ts";
import type { ServiceRow, StageLink } from "./types.ts";

/** Stages that the row of a service leads to. Further ones are left out. */
const stageLinksMax = 3;

const calledTypes = ["transform", "sink", "lookup"];

/** The ids are the stored ones. */
interface Place {
  readonly pipelineId: string;
  readonly stageId: string;
}

/** Gives a row the stages that use its service. Those that wait come first, also in a paused pipeline. */
export function stageLinker(
  state: State,
  pipelines: PipelineList,
  traffic: Traffic,
): (row: ServiceRow) => readonly StageLink[] {
  const uses = serviceUses(pipelines);
  const waiting = waitingStages(state, pipelines, traffic);
  const linkOf = ({ pipelineId, stageId }: Place, waits: boolean) => {
    const ids = shownIds(state.pipelines, pipelineId);
    return { pipeline: ids.pipelineId, stage: ids.stage(stageId), waits };
  };
  return (row) => {
    const keys = keysOf(state, row);
    const links = new Map<string, StageLink>();
    for (const places of [waiting, uses]) {
      const first = keys
        .flatMap<Place>((key) =>
          places.get(key)?.slice(0, stageLinksMax) ?? []
        );
      for (const place of first) {
        const name = JSON.stringify([place.pipelineId, place.stageId]);
        links.getOrInsert(name, linkOf(place, places === waiting));
      }
    }
    return [...links.values()].slice(0, stageLinksMax);
  };
}

function keysOf(state: State, row: ServiceRow): readonly string[] {
  const { id, type, name, address } = row;
  if (type === "sidecar") {
    return (state.sidecars.get(id)?.services ?? []).flatMap(({ serviceName }) =>
      calledTypes.map((each) => serviceKey(each, serviceName))
    );
  }
  if (id !== "" || address === "") return [serviceKey(type, name)];
  // The row of an address without a name has that of its stage.
  return [serviceKey(type, name, address), serviceKey(type, "", address)];
}

/** The stages that cannot pass their records on, by the key of their service. */
function waitingStages(
  state: State,
  pipelines: PipelineList,
  traffic: Traffic,
): ReadonlyMap<string, readonly Place[]> {
  const found = new Map<string, Place[]>();
  for (
    const [pipelineId, { stages, figures, isTroubled }] of traffic.pipelines
  ) {
    const pipeline = (isTroubled || figures.oldestMs >= lateRecordMs) &&
      pipelines.get(pipelineId);
    if (!pipeline) continue;
    for (const outline of outlineOf(pipeline).stages) {
      const stage = stages.get(outline.id);
      if (stage === undefined) continue;
      if (
        stage.troubles.size === 0 && stage.figures.oldestMs < lateRecordMs
      ) continue;
      for (const { key } of servicesOf(state, pipeline, outline)) {
        found.getOrInsert(key, []).push({ pipelineId, stageId: outline.id });
      }
    }
  }
  return found;
}

/** The name or the URL of the service that a stage calls. Empty if it calls none. The ids are the shown ones. */
export function serviceOfStage(
  state: State,
  pipelineId: string,
  stageId: string,
  reach: Reach | undefined,
): string {
  const pipeline = stageId && state.pipelines.shownAs(pipelineId);
  if (!pipeline) return "";
  const stored = storedIds(state.pipelines, pipelineId).stage(stageId);
  const outline = outlineOf(pipeline).stages.find(({ id }) => id === stored);
  const [service] = outline ? servicesOf(state, pipeline, outline, reach) : [];
  return service?.label ?? "";
}

/** The file names no service of a group, so a limited login gets only those that it reaches. */
function servicesOf(
  state: State,
  pipeline: Readonly<Pipeline>,
  outline: StageOutline,
  reach?: Reach,
): readonly { readonly key: string; readonly label: string }[] {
  const use = everyUse(pipeline).find(({ stageId }) => stageId === outline.id);
  if (use) return [{ key: use.key, label: use.address || use.name }];
  if (outline.service !== "") return [];
  const { groupId, labels, stageType } = outline;
  const type = StageType[stageType]?.toLowerCase() ?? "";
  return selectServices(state, { groupId, labels, includeUnhealthy: true })
    .filter(({ identity }) => serviceTypeText(identity.serviceType) === type)
    .filter(({ identity }) => reach?.has(identity.name) ?? true)
    .map(({ identity: { name } }) => ({
      key: serviceKey(type, name),
      label: name,
    }));
}
