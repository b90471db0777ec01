/**
 * Collects the status of pipelines from the sidecars of the cluster. Each sidecar knows only its
 * own records, so the called router asks all. One round of questions serves all pipelines that are
 * requested within a moment.
 */
import { type StageStatus, StageType } from "../../../proto/messages/router.ts";
import type { GetActivityResponse } from "../../../proto/messages/sidecar.ts";
import { rawMethod } from "../../../proto/service.ts";
import { sidecarDataService } from "../../../proto/services.ts";
import type { Clock } from "../../base/clock.ts";
import { ConveyorError } from "../../base/errors.ts";
import { ownEntry } from "../../base/own_entry.ts";
import {
  type RouterPlace,
  sidecarCallee,
} from "../../core/cluster/consensus/other_routers.ts";
import { outlineOf } from "../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../core/cluster/state/state.ts";
import type { Dial } from "../../core/net/rpc/dial.ts";
import type { NamedState } from "../../core/cluster/state/name_facts.ts";
import { runningPlaces } from "../../core/cluster/state/sidecar_reach.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import { shownProcess } from "../../core/net/access/shown_sentences.ts";
import { askSidecars, type SidecarAnswer } from "../ask_sidecars.ts";
import { dataPlaneService } from "../handlers/source/data_plane_handler.ts";
import { idleStatus, sumOf } from "../handlers/stage_status.ts";
import { activityTimeoutMs } from "../limits.ts";
import type { Reports } from "./pipeline_progress.ts";

/** How long reports of sidecars are reused. */
const activityKeptMs = 500;

const getActivity = rawMethod(dataPlaneService.methods.getActivity);
const activityResponse = sidecarDataService.methods.getActivity.response;
/** An empty GetActivityRequest. */
const everything = new Uint8Array(0);

export interface SidecarActivityParts extends Pick<RouterPlace, "isTokenless"> {
  readonly state: NamedState & Pick<State, "assignments">;
  readonly dial: Dial;
  readonly clock: Clock;
}

/** The answer of one sidecar. */
interface Answer {
  readonly sidecarId: string;
  readonly activity?: GetActivityResponse;
  /** Why there is no answer. */
  readonly error?: string;
}

/** Stages by id. */
export type Statuses = Record<string, StageStatus>;

export class SidecarActivity {
  readonly #parts: SidecarActivityParts;
  #look: Promise<readonly Answer[]> | undefined;
  #lookedAtMs = 0;

  constructor(parts: SidecarActivityParts) {
    this.#parts = parts;
  }

  /** The status of a pipeline's stages, summed over all sidecars, by stage id. */
  async statuses(pipelineId: string, reach?: Reach): Promise<Statuses> {
    const { state } = this.#parts;
    if (state.sidecars.size === 0) return {};
    const answers = await this.#answers();
    const pipeline = state.pipelines.get(pipelineId);
    const sources = pipeline === undefined
      ? []
      : outlineOf(pipeline).stages.filter(({ stageType }) =>
        stageType === StageType.Source
      );
    const held = runningPlaces(state, pipelineId);
    const assigned = new Set(held.map(({ sidecarId }) => sidecarId));
    // A stage on a sidecar is listed even before its first record.
    const sums = new Map<string, StageStatus>(
      held.flatMap(({ assignment: { stages } }) =>
        stages.filter(({ localEndpoint }) => localEndpoint !== undefined)
          .map(({ stageId }) => [stageId, idleStatus] as const)
      ),
    );
    const add = (stageId: string, sidecarId: string, stage: StageStatus) => {
      const process = shownProcess(`sidecar ${sidecarId}`, reach);
      const trouble = stage.trouble && `${process}: ${stage.trouble}`;
      sums.set(stageId, sumOf(sums.get(stageId), { ...stage, trouble })!);
    };
    for (const { sidecarId, activity, error } of answers) {
      const stages = ownEntry(activity?.pipelines, pipelineId)?.stages ?? {};
      for (const [id, stage] of Object.entries(stages)) {
        add(id, sidecarId, stage);
      }
      for (const { id, service } of sources) {
        const trouble = ownEntry(activity?.refusedSources, service) ??
          (assigned.has(sidecarId) ? error : undefined);
        if (trouble) add(id, sidecarId, { ...idleStatus, trouble });
      }
    }
    return Object.fromEntries(sums);
  }

  async reports(): Promise<Reports> {
    const { sidecars } = this.#parts.state;
    const answers = sidecars.size === 0 ? [] : await this.#answers();
    return {
      reports: answers.flatMap(({ activity }) =>
        activity ? [activity.pipelines] : []
      ),
      isComplete: answers.every(({ sidecarId, activity }) =>
        activity || sidecars.get(sidecarId)?.expired
      ),
    };
  }

  #answers(): Promise<readonly Answer[]> {
    const nowMs = this.#parts.clock.monotonicMs();
    if (!this.#look || nowMs - this.#lookedAtMs > activityKeptMs) {
      this.#lookedAtMs = nowMs;
      this.#look = this.#askAll();
    }
    return this.#look;
  }

  async #askAll(): Promise<readonly Answer[]> {
    const { state, dial } = this.#parts;
    const sidecars = state.sidecars.list()
      .map((it) => sidecarCallee(this.#parts, it));
    const answers = await askSidecars(sidecars, {
      method: getActivity,
      request: everything,
      timeoutMs: activityTimeoutMs,
      dial,
    });
    return answers.map(answerOf);
  }
}

function answerOf({ sidecarId, answer }: SidecarAnswer): Answer {
  if (!(answer instanceof ConveyorError)) {
    return { sidecarId, activity: activityResponse.decode(answer) };
  }
  return { sidecarId, error: `it does not answer: ${answer.message}` };
}
