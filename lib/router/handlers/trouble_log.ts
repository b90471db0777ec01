/**
 * Logs once when a stage starts to wait and why, when it resumes, and when a condition fails on
 * records.
 */
import type { Flow } from "../../records/flow/front/flow.ts";
import { troubleLogMs } from "../limits.ts";
import { type Log, log } from "../../base/log.ts";
import { onBeat, type Scheduler } from "../../base/scheduler.ts";
import { textOf } from "./stage_status.ts";

export type WatchedFlow = Pick<
  Flow,
  "failedConditions" | "troubledIds" | "report"
>;

export class TroubleLog {
  readonly #flow: WatchedFlow;
  readonly #scheduler: Scheduler;
  readonly #log: Pick<Log, "info" | "warn">;
  /** Stages that were logged as waiting, by pipeline. */
  #waiting: ReadonlyMap<string, ReadonlySet<string>> = new Map();
  #cancel: () => void;

  constructor(
    flow: WatchedFlow,
    scheduler: Scheduler,
    to: Pick<Log, "info" | "warn"> = log,
  ) {
    this.#flow = flow;
    this.#scheduler = scheduler;
    this.#log = to;
    this.#cancel = this.#lookLater();
  }

  /** Stops watching. Idempotent. */
  close(): void {
    this.#cancel();
  }

  #lookLater(): () => void {
    return onBeat(this.#scheduler).after(troubleLogMs, () => {
      this.#look();
      this.#cancel = this.#lookLater();
    });
  }

  /** Pipelines without problems are skipped: there may be thousands. */
  #look(): void {
    for (const each of this.#flow.failedConditions.splice(0)) {
      this.#log.warn("Condition failed on a record and counts as false", {
        ...each,
      });
    }
    const waiting = new Map<string, ReadonlySet<string>>();
    const before = this.#waiting;
    for (
      const pipeline of new Set([...this.#flow.troubledIds, ...before.keys()])
    ) {
      const stages = this.#stagesThatWait(pipeline, before.get(pipeline));
      if (stages.size > 0) waiting.set(pipeline, stages);
    }
    this.#waiting = waiting;
  }

  #stagesThatWait(
    pipeline: string,
    before: ReadonlySet<string> = new Set(),
  ): ReadonlySet<string> {
    const waiting = new Set<string>();
    const { stages = new Map() } = this.#flow.report(pipeline) ?? {};
    for (const [stage, { trouble, buffered }] of stages) {
      const reason = textOf(trouble);
      const said = before.has(stage);
      if (reason !== "") waiting.add(stage);
      if (reason !== "" && !said) {
        const lasts = trouble.code === "FAILED_PRECONDITION";
        this.#log.warn("Stage waiting", { pipeline, stage, buffered, reason }, {
          stage,
          ...lasts && { kind: "needs_repair" },
        });
      }
      if (reason === "" && said) {
        this.#log.info("Stage resumed", { pipeline, stage });
      }
    }
    return waiting;
  }
}
