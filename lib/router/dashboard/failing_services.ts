/** Finds the services whose calls fail or hang. Their heartbeats do not show that. */
import type { ListedProblem } from "../../../proto/messages/router.ts";
import { StageType } from "../../../proto/messages/router.ts";
import type { FailingReplica } from "../../../proto/messages/sidecar.ts";
import type { Sidecar } from "../../../proto/messages/state.ts";
import {
  outlineOf,
  type StageOutline,
} from "../../core/cluster/state/pipeline_outline.ts";
import { selectServices } from "../../core/cluster/state/selection.ts";
import type { State } from "../../core/cluster/state/state.ts";
import { shownText } from "../../core/net/access/service_words.ts";
import { shownIds } from "../../pipelines/plan/shown_ids.ts";
import { serviceTypeText } from "./service_uses.ts";
import type { PipelineList } from "./shown_parts.ts";
import type { StageTraffic, Traffic } from "./traffic.ts";

/** Errors in a row from which a replica that answers is in trouble. One bad record causes fewer. */
const troubleErrorsMin = 3;
/** If a failing replica has had no call for this long, its health is unknown. */
const failureAgeMsMax = 60_000;

export interface ServiceFailure {
  readonly health: "in trouble" | "unknown";
  readonly message: string;
}

interface FailingStage {
  readonly outline: StageOutline;
  readonly traffic: StageTraffic;
  readonly failure: ServiceFailure;
  /** The replica whose own calls have failed. Undefined if only the stage says that it waits. */
  readonly replicaId?: string;
  /** The processes at which the stage waits. */
  readonly places: readonly string[];
}

function isAtFault({ isAway, errors }: FailingReplica): boolean {
  return isAway || errors >= troubleErrorsMin;
}

function isRecent({ ageMs }: FailingReplica): boolean {
  return ageMs <= failureAgeMsMax;
}

/** The error of a replica that is in trouble. Empty if none is. */
export function presentFailure(replicas: readonly FailingReplica[]): string {
  return replicas.find((it) => isAtFault(it) && isRecent(it))?.trouble ?? "";
}

/** Each lookup gives the failure of a stage that uses the service, or undefined. */
export class FailingServices {
  /** Those in trouble come first. */
  readonly #stages: FailingStage[] = [];
  readonly #byServiceId = new Map<string, ServiceFailure>();

  /** Paused pipelines count too, as their records can still wait. */
  constructor(
    state: State,
    pipelines: PipelineList,
    { pipelines: used }: Traffic,
    open: readonly ListedProblem[],
    hasWords: boolean,
  ) {
    const hanging = open.filter(({ kind }) => kind === "stage_hanging");
    const shown = (text: string): string =>
      hasWords ? text : shownText("trouble", text);
    for (const [pipelineId, { stages, isTroubled, isFailing }] of used) {
      const pipeline = (isTroubled || isFailing || hanging.length > 0) &&
        pipelines.get(pipelineId);
      if (!pipeline) continue;
      const ids = shownIds(state.pipelines, pipelineId);
      for (const outline of outlineOf(pipeline).stages) {
        const traffic = stages.get(outline.id);
        if (traffic === undefined) continue;
        for (const cause of causesOf(traffic, shown)) {
          this.#stages.push({ outline, traffic, ...cause });
        }
        const hang = hanging.find((each) =>
          each.pipelineId === ids.pipelineId &&
          each.stageId === ids.stage(outline.id)
        );
        if (hang === undefined) continue;
        const failure = inTrouble(hang.text);
        this.#stages.push({ outline, traffic, failure, places: hang.places });
      }
    }
    const rankOf = ({ failure }: FailingStage): number =>
      Number(failure.health === "unknown");
    this.#stages.sort((a, b) => rankOf(a) - rankOf(b));
    for (const stage of this.#stages) {
      for (const id of serviceIdsOf(state, stage)) {
        this.#byServiceId.getOrInsert(id, stage.failure);
      }
    }
  }

  ofRegistered(serviceId: string): ServiceFailure | undefined {
    return this.#byServiceId.get(serviceId);
  }

  ofStages(stages: readonly StageTraffic[]): ServiceFailure | undefined {
    return this.#stages.find(({ traffic }) => stages.includes(traffic))
      ?.failure;
  }

  /** A failure in another pod says nothing about this one. A router calls the services of all pods. */
  ofSidecar(
    { sidecarId, services }: Readonly<Sidecar>,
  ): ServiceFailure | undefined {
    const isHere = (place: string) =>
      place === `sidecar ${sidecarId}` || place.startsWith("router ");
    return this.#stages.find(({ outline, places, replicaId }) =>
      (replicaId?.startsWith(`${sidecarId}/`) ?? places.some(isHere)) &&
      services.some(({ serviceName }) => serviceName === outline.service)
    )?.failure;
  }
}

function inTrouble(message: string): ServiceFailure {
  return { health: "in trouble", message };
}

/** If a stage waits, all its replicas are in trouble only if it names none. */
function causesOf(
  { troubles, failing }: StageTraffic,
  shown: (text: string) => string,
): Omit<FailingStage, "outline" | "traffic">[] {
  const waits = troubles.size > 0;
  if (waits && !failing.some(isRecent)) {
    return Array.from(
      troubles,
      ([trouble, places]) => ({ failure: inTrouble(shown(trouble)), places }),
    );
  }
  return failing.filter((it) => waits || isAtFault(it)).map((replica) => ({
    replicaId: replica.id,
    places: [],
    failure: isRecent(replica) ? inTrouble(shown(replica.trouble)) : {
      health: "unknown",
      message: `Its last call has failed, over a minute ago: ${
        shown(replica.trouble)
      }`,
    },
  }));
}

function serviceIdsOf(
  state: State,
  { outline, replicaId }: FailingStage,
): readonly string[] {
  if (replicaId !== undefined) return [replicaId];
  const { service: name, groupId, labels, stageType } = outline;
  const type = StageType[stageType]?.toLowerCase();
  return selectServices(state, { ...name && { name }, groupId, labels })
    .filter(({ identity }) => serviceTypeText(identity.serviceType) === type)
    .map(({ identity }) => identity.serviceId);
}
