/** Where the dead letters of a pipeline are stored, how many, and for how long. */
import { configCodec } from "../../../proto/shared_codecs.ts";
import type { State } from "../../core/cluster/state/state.ts";
import { Plan } from "../../pipelines/plan/plan.ts";
import type { LetterBounds } from "../../core/flow/ports.ts";
import { pipelineLettersMax } from "../../core/limits.ts";

/** For a pipeline that was deleted. */
const builtIn: LetterBounds = {
  sinkService: "",
  recordsMax: undefined,
  ageMsMax: undefined,
};

/** By the bytes of a configuration, because the store asks for each dead letter. */
const known: WeakMap<Uint8Array, LetterBounds> = new WeakMap();

export function letterBoundsOf(
  { pipelines }: Pick<State, "pipelines">,
  pipelineId: string,
): LetterBounds {
  return boundsIn(pipelines.get(pipelineId)?.config);
}

/** The most dead letters of a pipeline on one router. */
export function letterLimitOf(
  state: Pick<State, "pipelines">,
  pipelineId: string,
): number {
  const { recordsMax } = letterBoundsOf(state, pipelineId);
  return Number(recordsMax ?? pipelineLettersMax);
}

/** The `max_age` of a pipeline, in ms. A deleted pipeline keeps it while the history has its last version. */
export function letterAgeOf(
  { pipelines, history }: Pick<State, "pipelines" | "history">,
  pipelineId: string,
): number | undefined {
  const config = pipelines.get(pipelineId)?.config ??
    history.of(pipelineId)[0]?.replaced;
  return boundsIn(config).ageMsMax;
}

function boundsIn(config: Uint8Array | undefined): LetterBounds {
  if (!config?.length) return builtIn;
  const bounds = known.get(config) ??
    new Plan(configCodec.decode(config)).pipeline?.deadLetter ?? builtIn;
  known.set(config, bounds);
  return bounds;
}
