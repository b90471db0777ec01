/**
 * Asks the other routers, and the sidecars that take the source, whether another producer pushes to
 * the same partitions there. No answer counts as "no", and so does one from a version that does not
 * know the question.
 */
import type { MessageInit } from "../../proto/codec.ts";
import { StageType } from "../../proto/messages/router.ts";
import type { GetHeldPartitionsRequest } from "../../proto/messages/sidecar.ts";
import type { Sidecar } from "../../proto/messages/state.ts";
import { rawMethod } from "../../proto/service.ts";
import { pushService, sidecarDataService } from "../../proto/services.ts";
import { ConveyorError } from "../base/errors.ts";
import { inTime } from "../base/pause.ts";
import {
  otherRouters,
  type RouterPlace,
} from "../core/cluster/consensus/other_routers.ts";
import {
  outlineOf,
  type PipelineOutline,
} from "../core/cluster/state/pipeline_outline.ts";
import type { State } from "../core/cluster/state/state.ts";
import type { ChannelPool } from "../core/net/channel_pool.ts";
import type { Dial } from "../core/net/rpc/dial.ts";
import { isProgressOf } from "../core/flow/admission/progress_name.ts";
import type { ProducersPort } from "../core/flow/flow_context.ts";
import { mayAsk } from "../core/cluster/state/sidecar_reach.ts";
import { askSidecars } from "./ask_sidecars.ts";
import {
  type ClusterProducers,
  dataPlaneService,
} from "./handlers/source/data_plane_handler.ts";

/** Time for another router to report a producer. Longer than a ping may take. */
const producersAskTimeoutMs = 2_500;

const { request, response } = pushService.methods.requestCredits;
const heldRequest = sidecarDataService.methods.getHeldPartitions.request;
const heldResponse = sidecarDataService.methods.getHeldPartitions.response;
const getHeldPartitions = rawMethod(
  dataPlaneService.methods.getHeldPartitions,
);
const requestCredits = rawMethod(pushService.methods.requestCredits);

/** Finds producers at other routers and at sidecars. */
export class DistantProducers implements ProducersPort, ClusterProducers {
  readonly #place: RouterPlace;
  readonly #channels: ChannelPool;
  readonly #dial: Dial;

  /** `channels` lead to the routers, and `dial` has the options for sidecars. */
  constructor(
    place: RouterPlace,
    channels: ChannelPool,
    dial: Dial,
  ) {
    this.#place = place;
    this.#channels = channels;
    this.#dial = dial;
  }

  get hasOthers(): boolean {
    return otherRouters(this.#place).size > 0 ||
      this.#place.replicated.state.sidecars.size > 0;
  }

  async heldElsewhere(
    sourceId: string,
    partitions: readonly number[],
    producerId: string,
    asking?: string,
  ): Promise<ReadonlySet<number>> {
    const claim = { sourceId, partitions, producerId };
    const bytes = request.encode(claim);
    const urls = [...otherRouters(this.#place).values()];
    const held = await Promise.all([
      this.#askSidecars(claim, asking),
      ...urls.map((url) => this.#askRouter(url, bytes)),
    ]);
    return new Set(held.flat());
  }

  async #askSidecars(
    claim: MessageInit<GetHeldPartitionsRequest> & { sourceId: string },
    asking: string | undefined,
  ): Promise<readonly number[]> {
    const { state } = this.#place.replicated;
    const sidecars = sidecarsTaking(state, claim.sourceId)
      .filter(({ sidecarId }) => sidecarId !== asking)
      .filter((sidecar) => mayAsk(state, sidecar, claim.sourceId));
    const answers = await askSidecars(sidecars, {
      method: getHeldPartitions,
      request: heldRequest.encode(claim),
      timeoutMs: producersAskTimeoutMs,
      dial: this.#dial,
    });
    return answers.flatMap(({ answer }) =>
      answer instanceof ConveyorError
        ? []
        : heldResponse.decode(answer).partitions
    );
  }

  async #askRouter(url: string, bytes: Uint8Array): Promise<readonly number[]> {
    const answer = this.#channels.call(url, requestCredits, bytes, {
      signal: new AbortController().signal,
      timeoutMs: producersAskTimeoutMs,
    }).then((answer) => response.decode(answer).heldPartitions, () => []);
    // A frozen router does not even refuse connections, so the wait needs a limit.
    return await inTime(producersAskTimeoutMs, answer) ?? [];
  }
}

/** The sidecars that run a pipeline which takes records of this source. */
function sidecarsTaking(
  { pipelines, assignments, sidecars }: Pick<
    State,
    "assignments" | "pipelines" | "sidecars"
  >,
  name: string,
): readonly Readonly<Sidecar>[] {
  if (sidecars.size === 0) return [];
  const takes = ({ id, stages }: PipelineOutline): boolean =>
    stages.some(({ stageType, service }) =>
      stageType === StageType.Source &&
      (service === "" || isProgressOf(name, service, id))
    );
  const ids = new Set(
    pipelines.list().filter((pipeline) => takes(outlineOf(pipeline)))
      .flatMap(({ pipelineId }) => assignments.ofPipeline(pipelineId))
      .map(({ sidecarId }) => sidecarId),
  );
  return [...ids].flatMap((id) => sidecars.get(id) ?? []);
}
