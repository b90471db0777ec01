/**
 * The lag of the partitions that this router reads, and of disabled sources. It is measured when an operator asks, and now and then
 * for metrics and for its age. `StandingLags` keeps an old age.
 */
import type { SourceLag } from "../../../../proto/messages/router.ts";
import type { StageLag } from "../../../../proto/messages/sidecar.ts";
import { systemClock } from "../../../base/clock.ts";
import { messageOf } from "../../../base/errors.ts";
import { inTime, pause } from "../../../base/pause.ts";
import { pollMs } from "../../../base/poll.ts";
import { onBeat } from "../../../base/scheduler.ts";
import type { Metric } from "../../../core/monitoring/sample.ts";
import { fillMessage, fillMetrics } from "./buffer_fills.ts";
import type { HostedSource } from "./hosted_source.ts";
import type { StandingLags } from "./standing_lags.ts";

/** Pause between two measurements of a source's lag while nobody asks. Metrics have the last one. */
const lagLookMs = 10_000;
/** A measurement is used for at least this time. */
const lagFreshMs = 500;
/** A slow measurement is used for this many times its duration, up to the maximum. */
const lagRestFactor = 10;
const lagRestMsMax = 300_000;

export type MeasuredSource = Pick<
  HostedSource,
  "stage" | "sourceId" | "measureLag"
>;

export interface SourceLagsParts {
  readonly sources: () => Iterable<HostedSource>;
  readonly partitionsOf: (source: HostedSource) => readonly number[];
  readonly disabled: () => Iterable<MeasuredSource>;
  readonly standing: StandingLags;
}

interface Measurement {
  readonly source: MeasuredSource;
  /** The start of a lag that the source had before it was disabled. */
  readonly sinceMs: number | undefined;
  measuredMs: number;
  /** Undefined if the source has no lag, or if it was not measured yet. */
  lag: SourceLag | undefined;
  running: Promise<void> | undefined;
  dueMs: number;
}

export class SourceLags {
  readonly #parts: SourceLagsParts;
  /** By the id of the source. */
  #measurements = new Map<string, Measurement>();
  readonly #closing = new AbortController();
  readonly #looking: Promise<void>;

  constructor(parts: SourceLagsParts) {
    this.#parts = parts;
    this.#looking = this.#keepLooking();
  }

  /** The last measurements. */
  get latest(): StageLag[] {
    return this.#present().flatMap(([{ source, lag }]) => {
      const { pipelineId, stageId } = source.stage;
      return lag ? [{ pipelineId, stageId, lag }] : [];
    });
  }

  /** The last measurements that pass `test`. It is cheap if there are none. */
  latestWith(test: (lag: SourceLag) => boolean): StageLag[] {
    const passes = ({ lag }: Pick<StageLag, "lag">) => !!lag && test(lag);
    return this.#measurements.values().some(passes)
      ? this.latest.filter(passes)
      : [];
  }

  /** True if the source read nothing more at its last measurement. */
  hasEnded(sourceId: string): boolean {
    return !!this.#measurements.get(sourceId)?.lag?.ended;
  }

  /** Measures each source that is due, and waits up to `waitMs` for the results. */
  async refresh(waitMs: number): Promise<void> {
    const all = this.#present().map(([known, partitions]) =>
      systemClock.monotonicMs() < known.dueMs
        ? undefined
        : known.running ??= measure(partitions, known, this.#parts.standing)
    );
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
      help:
        "Time since the oldest part of a source's lag was first seen, or was stored in a buffer.",
      samples: known.map(({ pipelineId: pipeline, stageId: stage, lag }) => ({
        labels: { pipeline, stage },
        value: Number(lag!.ageMs) / 1_000,
      })),
    };
    yield* fillMetrics(known, systemClock.nowMs());
  }

  /** Idempotent. A running measurement ends with its source. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#looking;
  }

  async #keepLooking(): Promise<void> {
    const { signal } = this.#closing;
    for (;;) {
      await pause(pollMs(lagLookMs), signal, onBeat());
      if (signal.aborted) return;
      await this.refresh(0);
    }
  }

  /** The measurement and the partitions of each source that is this router's now. */
  #present(): (readonly [Measurement, readonly number[]])[] {
    const { sources, partitionsOf, disabled } = this.#parts;
    const before = this.#measurements;
    const present = new Map<
      string,
      readonly [Measurement, readonly number[]]
    >();
    const add = (
      source: MeasuredSource,
      partitions: readonly number[],
      keepsAge: boolean,
    ): void => {
      const last = before.get(source.sourceId);
      const sinceMs = keepsAge && last?.lag?.amount
        ? last.measuredMs - Number(last.lag.ageMs)
        : undefined;
      const known = last?.source === source ? last : {
        source,
        sinceMs,
        lag: keepsAge ? last?.lag : undefined,
        measuredMs: last?.measuredMs ?? 0,
        running: undefined,
        dueMs: 0,
      };
      if (partitions.length > 0) {
        present.set(source.sourceId, [known, partitions]);
      }
    };
    for (const source of sources()) {
      if (source.partitions !== "local") {
        add(source, partitionsOf(source), false);
      }
    }
    for (const source of disabled()) add(source, [0], true);
    this.#measurements = new Map(
      present.entries().map(([id, [known]]) => [id, known]),
    );
    return [...present.values()];
  }
}

async function measure(
  partitions: readonly number[],
  into: Measurement,
  standing: StandingLags,
): Promise<void> {
  const startMs = systemClock.monotonicMs();
  let restMs = 0;
  try {
    const lag = await into.source.measureLag(partitions);
    const nowMs = into.measuredMs = systemClock.monotonicMs();
    const earlierMs = lag?.amount
      ? Math.round(nowMs - (into.sinceMs ?? nowMs))
      : 0;
    into.lag = lag && {
      amount: BigInt(lag.amount),
      unit: lag.unit,
      ageMs: BigInt(standing.add(into.source, partitions, {
        amount: lag.amount,
        ageMs: Math.max(lag.ageMs, earlierMs),
      })),
      error: "",
      ended: lag.ended ?? "",
      ...lag.buffer && { buffer: fillMessage(lag.buffer) },
    };
    restMs = lagRestFactor * (nowMs - startMs);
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
