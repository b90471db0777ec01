/** The dead letters of this router, under the ids that operators see. The store keeps the stored ids. */
import type { DeadLetterFilter } from "../../../proto/messages/dead_letters.ts";
import { lettersService } from "../../../proto/services.ts";
import { invalidArgument, quote } from "../../base/errors.ts";
import { NamePatterns } from "../../base/name_patterns.ts";
import {
  type NamedState,
  nameFactsOf,
} from "../../core/cluster/state/name_facts.ts";
import { Reach } from "../../core/net/access/reach.ts";
import { storedPlan } from "../../pipelines/plan/stored_plan.ts";
import type {
  DeadLetterHandler,
  ResolvedFilter,
} from "../../core/dead_letters/dead_letter_handler.ts";
import {
  type HasPipelines,
  shownPlace,
  storedPlace,
} from "../handlers/shown_calls.ts";

export type OwnLetters = Pick<DeadLetterHandler, keyof DeadLetterHandler>;

const letterCodec = lettersService.methods.get.response;

export function shownLetters(state: NamedState, own: OwnLetters): OwnLetters {
  const stored = <
    Request extends { readonly filter?: DeadLetterFilter | undefined },
  >(request: Request): Request => ({
    ...request,
    filter: request.filter &&
      withReach(state, storedFilter(state, request.filter)),
  });
  const shown = (bytes: Uint8Array): Uint8Array =>
    state.pipelines.withRenames.size === 0
      ? bytes
      : letterCodec.encode(shownPlace(state, letterCodec.decode(bytes)));
  return {
    keep: own.keep,
    get: async (request) => shown(await own.get(request)),
    async *list(request, context) {
      for await (const bytes of own.list(stored(request), context)) {
        yield shown(bytes);
      }
    },
    async *search(request, context) {
      for await (const found of own.search(stored(request), context)) {
        const groups = found.groups.map((each) => shownPlace(state, each));
        yield { ...found, groups };
      }
    },
    replay: (request, context) => own.replay(stored(request), context),
    discard: (request) => own.discard(stored(request)),
    async stats(request) {
      const stats = await own.stats(stored(request));
      const counts = stats.counts?.map((each) => shownPlace(state, each));
      return { ...stats, counts };
    },
  };
}

function withReach(
  state: NamedState,
  filter: DeadLetterFilter,
): ResolvedFilter {
  if (!filter.only) return filter;
  const reach = new Reach(NamePatterns.of(filter.only), nameFactsOf(state));
  return { ...filter, isInReach: (id) => reach.has(id, "storedPipeline") };
}

/** A filter has one stage id, which can have another stored id in each pipeline. */
function storedFilter(
  state: HasPipelines,
  filter: DeadLetterFilter,
): DeadLetterFilter {
  const { pipelines } = state, { pipelineId, stageId } = filter;
  const isUnclear = !pipelineId &&
    pipelines.withRenames.values().some((each) =>
      storedPlan(pipelines.get(each)!).config.stages
        .some(({ id, shownId }) => shownId && [id, shownId].includes(stageId))
    );
  if (!isUnclear) return storedPlace(state, filter);
  const rule = `must be set, because a stage ${quote(stageId)} was renamed`;
  throw invalidArgument("filter.pipeline_id", rule, pipelineId);
}
