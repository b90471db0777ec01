/** Refuses the dead letters that this router cannot replay, and gives the others to its flow. */
import { Code, ConveyorError } from "../../base/errors.ts";
import type { ReplayPort } from "../../core/dead_letters/letter_replay.ts";
import type {
  Replay,
  ReplayOutcome,
} from "../../core/flow/admission/replayer.ts";
import { sourceLineage } from "../../core/flow/lineage.ts";
import {
  isUntransformed,
  missingServices,
  type ReplayState,
} from "./replay_checks.ts";

/** Runs the replays of one router. */
export class LetterReplays implements ReplayPort {
  readonly #state: ReplayState;
  readonly #flow: ReplayPort;

  constructor(state: ReplayState, flow: ReplayPort) {
    this.#state = state;
    this.#flow = flow;
  }

  /**
   * Like `Flow.replayFirst`. An outcome rejects with FailedPrecondition if a service is missing, or if
   * a transformed record would start at the source.
   */
  replayFirst(wanted: readonly Replay[]): Promise<ReplayOutcome>[] {
    const accepted: Replay[] = [];
    for (const replay of wanted) {
      const reason = this.#whyNot(replay, accepted.at(-1));
      if (reason !== undefined) {
        if (accepted.length > 0) break;
        const message = `Cannot replay dead letter: ${reason}`;
        const error = new ConveyorError(Code.FailedPrecondition, message);
        return [Promise.reject(error)];
      }
      const isFromSource = replay.stageId === undefined;
      accepted.push(
        isFromSource ? { ...replay, lineage: sourceLineage } : replay,
      );
    }
    return this.#flow.replayFirst(accepted);
  }

  /** `last` has passed these checks, so the services of its stage need no second one. */
  #whyNot(
    { pipelineId, stageId, lineage }: Replay,
    last: Replay | undefined,
  ): string | undefined {
    const state = this.#state;
    // The flow refuses a record whose pipeline is gone.
    const isFromSource = stageId === undefined &&
      state.pipelines.get(pipelineId);
    if (isFromSource && !isUntransformed(state, pipelineId, lineage)) {
      return "it has the output of a transform but not the source's record, so a replay from the " +
        "source would transform it twice; replay it at its stage, without --from-source";
    }
    if (last?.pipelineId === pipelineId && last.stageId === stageId) {
      return undefined;
    }
    const missing = missingServices(state, pipelineId, stageId);
    return missing && `no router and no pod reaches ${missing}`;
  }
}
