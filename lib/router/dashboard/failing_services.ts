/** Finds the services whose calls fail or hang. Their heartbeats do not show that. */
import type { ListedProblem } from "../../../proto/messages/router.ts";
import { StageType } from "../../../proto/messages/router.ts";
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

interface FailingStage {
  readonly outline: StageOutline;
  readonly traffic: StageTraffic;
  readonly trouble: string;
  readonly places: readonly string[];
}

/** Each lookup gives the error of a stage that uses the service, or undefined. */
export class FailingServices {
  readonly #stages: FailingStage[] = [];
  readonly #byServiceId = new Map<string, string>();

  /** Paused pipelines count too, as their records can still wait. */
  constructor(
    state: State,
    pipelines: PipelineList,
    { pipelines: used }: Traffic,
    open: readonly ListedProblem[],
    hasWords: boolean,
  ) {
    const hanging = open.filter(({ kind }) => kind === "stage_hanging");
    for (const [pipelineId, { stages, isTroubled }] of used) {
      const pipeline = (isTroubled || hanging.length > 0) &&
        pipelines.get(pipelineId);
      if (!pipeline) continue;
      const ids = shownIds(state.pipelines, pipelineId);
      for (const outline of outlineOf(pipeline).stages) {
        const traffic = stages.get(outline.id);
        if (traffic === undefined) continue;
        const hang = hanging.find((each) =>
          each.pipelineId === ids.pipelineId &&
          each.stageId === ids.stage(outline.id)
        );
        for (const [whole, places] of traffic.troubles) {
          const trouble = hasWords ? whole : shownText("trouble", whole);
          this.#add(state, { outline, traffic, trouble, places });
        }
        if (hang === undefined) continue;
        const { text: trouble, places } = hang;
        this.#add(state, { outline, traffic, trouble, places });
      }
    }
  }

  ofRegistered(serviceId: string): string | undefined {
    return this.#byServiceId.get(serviceId);
  }

  ofStages(stages: readonly StageTraffic[]): string | undefined {
    return this.#stages.find(({ traffic }) => stages.includes(traffic))
      ?.trouble;
  }

  /** A failure in another pod says nothing about this one. A router calls the services of all pods. */
  ofSidecar({ sidecarId, services }: Readonly<Sidecar>): string | undefined {
    const isHere = (place: string) =>
      place === `sidecar ${sidecarId}` || place.startsWith("router ");
    return this.#stages.find(({ outline, places }) =>
      places.some(isHere) &&
      services.some(({ serviceName }) => serviceName === outline.service)
    )?.trouble;
  }

  #add(state: State, stage: FailingStage): void {
    this.#stages.push(stage);
    const { service: name, groupId, labels, stageType } = stage.outline;
    const type = StageType[stageType]?.toLowerCase();
    const query = { ...name && { name }, groupId, labels };
    for (const { identity } of selectServices(state, query)) {
      if (serviceTypeText(identity.serviceType) !== type) continue;
      this.#byServiceId.getOrInsert(identity.serviceId, stage.trouble);
    }
  }
}
