/**
 * The slots, groups and buffers of a run that keeps no state. Their names follow from the id of the
 * pipeline, so a router can have the same ones. Such a run must neither read nor remove those.
 */
import { systemClock } from "../../base/clock.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  messageOf,
  quote,
} from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import {
  type Creator,
  creatorsOf,
} from "../../pipelines/plan/hosted_stages.ts";
import type { Plan } from "../../pipelines/plan/plan.ts";
import { failureOf } from "../../core/flow/failure.ts";
import { writerSuffix } from "../../core/topology/buffer_stages.ts";
import { runStep } from "../hosting/stages/hosted_connector.ts";
import type {
  ConnectorHost,
  ConnectorStage,
} from "../hosting/stages/remote_driver.ts";
import { lastingTroubleMs } from "./limits.ts";
import { errorOf, interrupted, type OnceOptions } from "./once_run.ts";
import { isLasting } from "./stall.ts";

export class BorrowedPlaces {
  readonly #places: readonly Creator[];
  readonly #host: ConnectorHost;

  constructor(plan: Plan, host: ConnectorHost) {
    this.#host = host;
    this.#places = creatorsOf(plan).filter(({ stage: { role, stageId } }) =>
      role === "source" || stageId.endsWith(writerSuffix)
    );
  }

  get names(): readonly string[] {
    return this.#places.map(({ created }) => created);
  }

  /** Rejects with FailedPrecondition if a server has one of them already. */
  async requireFree(options: OnceOptions): Promise<void> {
    for (const { stage, created } of this.#places) {
      if (!await this.#exists(stage, options)) continue;
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot run stage ${
          quote(stage.stageId)
        } without --data-dir: ${created} exists already, and the run would remove it. ` +
          "If a router or a data directory uses it, give this pipeline another id. If a killed run has left it, remove it",
      );
    }
  }

  /** Returns a warning for each place that stays. */
  async remove(): Promise<readonly string[]> {
    const warnings = await Promise.all(
      this.#places.map(({ stage, created }) =>
        runStep(this.#host, stage, "remove").catch((error) =>
          `Cannot remove ${created}, so remove it by hand: ${messageOf(error)}`
        )
      ),
    );
    return warnings.filter((warning) => warning !== undefined);
  }

  async #exists(
    stage: ConnectorStage,
    { waitMs, signal }: OnceOptions,
  ): Promise<boolean> {
    const endMs = systemClock.monotonicMs() + waitMs;
    while (!signal.aborted) {
      try {
        return await runStep(this.#host, stage, "exists");
      } catch (error) {
        const failure = failureOf(asConveyorError(error));
        if (isLasting(failure) || systemClock.monotonicMs() >= endMs) {
          throw errorOf({ ...failure, stageId: stage.stageId }, waitMs);
        }
      }
      await pause(lastingTroubleMs, signal);
    }
    throw interrupted();
  }
}
