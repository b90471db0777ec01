import { assert, assertEquals } from "@std/assert";
import {
  processBounds,
  processUse,
  UsageMeter,
} from "../../../../lib/core/monitoring/process_usage.ts";

Deno.test("UsageMeter reports memory, and the CPU time since the last call, as shares", () => {
  let nowMs = 1_000;
  const use = { cpuMs: 500, memoryBytes: 250 };
  const usage = new UsageMeter(
    { nowMs: () => nowMs, monotonicMs: () => nowMs },
    { cpus: 2, memoryBytes: 1_000 },
    () => ({ ...use }),
  );
  nowMs += 1_000;
  use.cpuMs += 500;
  assertEquals(usage.read(), { cpu: 0.25, memory: 0.25 });
  assertEquals(usage.read(), { cpu: 0, memory: 0.25 });
  nowMs += 100;
  use.cpuMs += 1_000;
  use.memoryBytes = 2_000;
  assertEquals(usage.read(), { cpu: 1, memory: 1 });
});

Deno.test("UsageMeter reports no share of memory if the limit is unknown", () => {
  const time = { nowMs: () => 0, monotonicMs: () => 0 };
  const bounds = { cpus: 1, memoryBytes: undefined };
  assertEquals(new UsageMeter(time, bounds).read(), { cpu: 0, memory: 0 });
});

Deno.test("processBounds() returns the limits of the container, or else of the machine", () => {
  const { hardwareConcurrency: all } = navigator;
  const files: Record<string, string> = {
    "/sys/fs/cgroup/cpu.max": "50000 100000\n",
    "/sys/fs/cgroup/memory.max": "268435456\n",
  };
  assertEquals(processBounds((path) => files[path]), {
    cpus: 0.5,
    memoryBytes: 268_435_456,
  });
  const unlimited = { cpu: "max 100000\n", memory: "max\n" };
  const bounds = processBounds((path) =>
    path.includes("cpu") ? unlimited.cpu : unlimited.memory
  );
  assertEquals(bounds.cpus, all);
  assert(bounds.memoryBytes! > 1e8);
  assertEquals(processBounds(() => undefined), bounds);
});

Deno.test("processUse() grows with work", () => {
  const before = processUse();
  let sum = 0;
  while (processUse().cpuMs - before.cpuMs < 20) sum += Math.sqrt(sum + 1);
  assert(processUse().memoryBytes > 1e6);
});
