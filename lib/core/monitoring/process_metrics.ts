/** Metrics of the process: version, CPU time, memory, and the delay of the event loop. */
import manifest from "../../../deno.json" with { type: "json" };
import type { Clock } from "../../base/clock.ts";
import { onBeat, type Scheduler } from "../../base/scheduler.ts";
import { processUse } from "./process_usage.ts";
import { type Metric, single } from "./sample.ts";

/** Time between checks of the event loop's delay. */
export const loopLagProbeMs = 400;
/** Time for which a delay of the event loop is reported. It is the default interval of Prometheus. */
const loopLagKeptMs = 60_000;

/** Measures the process until it is closed. */
export class ProcessMetrics {
  readonly #scheduler: Scheduler;
  readonly #clock: Clock;
  #cancel: () => void;
  /** The delays of the latest probes. */
  readonly #lagsMs: number[] = [];

  constructor(scheduler: Scheduler, clock: Clock) {
    this.#scheduler = scheduler;
    this.#clock = clock;
    this.#cancel = this.#probe();
  }

  /** The longest recent delay of the event loop. */
  get loopLagMs(): number {
    return Math.max(0, ...this.#lagsMs);
  }

  /** The median of the recent delays. A busy machine also delays an idle process now and then. */
  get usualLagMs(): number {
    const sorted = this.#lagsMs.toSorted((a, b) => a - b);
    return sorted[Math.floor(sorted.length / 2)] ?? 0;
  }

  /** The current metrics. Reading changes nothing, so several scrapers see the same. */
  *metrics(): Generator<Metric, void, void> {
    const { rss, heapUsed, external } = Deno.memoryUsage();
    yield single(
      "process_cpu_seconds_total",
      "counter",
      "CPU time used by the process.",
      processUse().cpuMs / 1_000,
    );
    yield single(
      "process_resident_memory_bytes",
      "gauge",
      "Resident memory of the process.",
      rss,
    );
    yield single(
      "conveyor_heap_used_bytes",
      "gauge",
      "JavaScript heap in use.",
      heapUsed,
    );
    yield single(
      "conveyor_external_memory_bytes",
      "gauge",
      "Memory outside of the heap that the heap refers to.",
      external,
    );
    yield single(
      "conveyor_event_loop_lag_seconds",
      "gauge",
      "Longest delay of the event loop in the last minute.",
      this.loopLagMs / 1_000,
    );
    yield {
      name: "conveyor_build_info",
      kind: "gauge",
      help: "Always 1. The label has the version of the program.",
      samples: [{ labels: { version: manifest.version }, value: 1 }],
    };
  }

  close(): void {
    this.#cancel();
  }

  #probe(): () => void {
    const dueMs = this.#clock.monotonicMs() + loopLagProbeMs;
    return onBeat(this.#scheduler).after(loopLagProbeMs, () => {
      const lateMs = this.#clock.monotonicMs() - dueMs;
      const probes = this.#lagsMs.push(lateMs);
      if (probes > loopLagKeptMs / loopLagProbeMs) this.#lagsMs.shift();
      this.#cancel = this.#probe();
    });
  }
}
