import { assert, assertEquals } from "@std/assert";
import {
  loopLagProbeMs,
  ProcessMetrics,
} from "../../../../lib/core/monitoring/process_metrics.ts";

Deno.test("ProcessMetrics reports memory, and the longest delay of the last minute to every scraper", () => {
  let nowMs = 0;
  let probe: (() => void) | undefined;
  const metrics = new ProcessMetrics(
    {
      soon: () => {},
      after: (_ms, work) => {
        probe = work;
        return () => probe = undefined;
      },
    },
    { nowMs: () => nowMs, monotonicMs: () => nowMs },
  );
  const lag = (): number =>
    [...metrics.metrics()].find(({ name }) => name.includes("lag"))!
      .samples[0]!.value;
  for (const late of [20, 700, 30]) {
    nowMs += loopLagProbeMs + late;
    probe!();
  }
  assertEquals([lag(), lag()], [0.7, 0.7]);
  assertEquals(metrics.usualLagMs, 30);
  for (let probes = 0; probes < 60_000 / loopLagProbeMs; probes++) {
    nowMs += loopLagProbeMs;
    probe!();
  }
  assertEquals(lag(), 0);
  const [cpu, rss] = [...metrics.metrics()];
  assert(cpu!.samples[0]!.value > 0);
  assert(rss!.samples[0]!.value > 1e6);
  metrics.close();
  assertEquals(probe, undefined);
});
