/**
 * The lag of the partitions that this router reads. It is measured when an operator asks, and now and then
 * for metrics and for its age. Nothing is stored.
 */
import type { SourceLag } from "../../../proto/messages/router.ts";
import type { StageLag } from "../../../proto/messages/sidecar.ts";
import { systemClock } from "../../base/clock.ts";
import { messageOf } from "../../base/errors.ts";
import { inTime, pause } from "../../base/pause.ts";
import type { Metric } from "../../monitor/sample.ts";
import {
  lagFreshMs,
  lagLookMs,
  lagRestFactor,
  lagRestMsMax,
} from "../limits.ts";
import type { HostedSource } from "./hosted_source.ts";

export interface SourceLagsParts {
  readonly sources: () => Iterable<HostedSource>;
  readonly partitionsOf: (source: HostedSource) => readonly number[];
}

interface Measurement {
  /** Undefined if the source has no lag, or if it was not measured yet. */
  lag: SourceLag | undefined;
  running: Promise<void> | undefined;
  dueMs: number;
}

export class SourceLags {
  readonly #parts: SourceLagsParts;
  readonly #measurements = new WeakMap<HostedSource, Measurement>();
  readonly #closing = new AbortController();
  readonly #looking: Promise<void>;

  constructor(parts: SourceLagsParts) {
    this.#parts = parts;
    this.#looking = this.#keepLooking();
  }

  /** The last measurements. */
  get latest(): StageLag[] {
    return Array.from(this.#parts.sources()).flatMap((source) => {
      const { lag } = this.#measurements.get(source) ?? {};
      const { pipelineId, stageId } = source.stage;
      return lag ? [{ pipelineId, stageId, lag }] : [];
    });
  }

  /** Measures each source that is due, and waits up to `waitMs` for the results. */
  async refresh(waitMs: number): Promise<void> {
    const all = Array.from(this.#parts.sources(), (each) => this.#start(each));
    if (waitMs > 0) await inTime(waitMs, Promise.all(all));
  }

  *metrics(): Generator<Metric> {
    const known = this.latest.filter(({ lag }) => lag!.unit !== "");
    yield {
      name: "conveyor_source_lag",
      kind: "gauge",
      help: "What the server of a source has beyond the settled records.",
      samples: known.map(({ pipelineId: pipeline, stageId: stage, lag }) => ({
        labels: { pipeline, stage, unit: lag!.unit },
        value: Number(lag!.amount),
      })),
    };
    yield {
      name: "conveyor_source_lag_seconds",
      kind: "gauge",
      help: "Time since the oldest part of a source's lag was first seen.",
      samples: known.map(({ pipelineId: pipeline, stageId: stage, lag }) => ({
        labels: { pipeline, stage },
        value: Number(lag!.ageMs) / 1_000,
      })),
    };
  }

  /** Idempotent. A running measurement ends with its source. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#looking;
  }

  async #keepLooking(): Promise<void> {
    const { signal } = this.#closing;
    for (;;) {
      await pause(lagLookMs, signal);
      if (signal.aborted) return;
      await this.refresh(0);
    }
  }

  #start(source: HostedSource): Promise<void> | undefined {
    if (source.partitions === "local") return undefined;
    const partitions = this.#parts.partitionsOf(source);
    if (partitions.length === 0) return void this.#measurements.delete(source);
    const known = this.#measurements.get(source) ??
      { lag: undefined, running: undefined, dueMs: 0 };
    this.#measurements.set(source, known);
    if (systemClock.monotonicMs() < known.dueMs) return undefined;
    return known.running ??= measure(source, partitions, known);
  }
}

async function measure(
  source: HostedSource,
  partitions: readonly number[],
  into: Measurement,
): Promise<void> {
  const startMs = systemClock.monotonicMs();
  let restMs = 0;
  try {
    const lag = await source.measureLag(partitions);
    into.lag = lag && {
      amount: BigInt(lag.amount),
      unit: lag.unit,
      ageMs: BigInt(lag.ageMs),
      error: "",
      ended: lag.ended ?? "",
    };
    restMs = lagRestFactor * (systemClock.monotonicMs() - startMs);
  } catch (error) {
    into.lag = {
      amount: 0n,
      unit: "",
      ageMs: 0n,
      error: messageOf(error),
      ended: "",
    };
  }
  into.running = undefined;
  into.dueMs = systemClock.monotonicMs() +
    Math.min(lagRestMsMax, Math.max(lagFreshMs, restMs));
}
