/**
 * Measures the use of CPU and memory as shares from 0 to 1. The limit is that of the container, if
 * it can be read, or else that of the machine.
 */
import process from "node:process";
import type { Clock } from "../../base/clock.ts";
import { groupLimit } from "../../base/memory_bounds.ts";
import { permittedText } from "../../base/memory_limit.ts";

/** The limits of a process. */
export interface ProcessBounds {
  /** Number of CPUs. It can be a fraction. */
  readonly cpus: number;
  /** Undefined if unknown. */
  readonly memoryBytes: number | undefined;
}

/** The resources that a process uses. */
export interface ProcessUse {
  /** CPU time since the start of the process. */
  readonly cpuMs: number;
  readonly memoryBytes: number;
}

/** Used shares of the limits. */
export interface ProcessUsage {
  readonly cpu: number;
  /** 0 if the limit is unknown. */
  readonly memory: number;
}

/** Measures one process. */
export class UsageMeter {
  readonly #clock: Clock;
  readonly #bounds: ProcessBounds;
  readonly #use: () => ProcessUse;
  #readAtMs: number;
  #cpuMs: number;

  constructor(
    clock: Clock,
    bounds: ProcessBounds = processBounds(),
    use: () => ProcessUse = processUse,
  ) {
    this.#clock = clock;
    this.#bounds = bounds;
    this.#use = use;
    this.#readAtMs = clock.monotonicMs();
    this.#cpuMs = use().cpuMs;
  }

  /** The memory in use, and the CPU time since the last call. */
  read(): ProcessUsage {
    const nowMs = this.#clock.monotonicMs();
    const { cpuMs, memoryBytes } = this.#use();
    const passedMs = nowMs - this.#readAtMs;
    const { cpus, memoryBytes: most } = this.#bounds;
    const cpu = passedMs > 0 ? share(cpuMs - this.#cpuMs, passedMs * cpus) : 0;
    this.#readAtMs = nowMs;
    this.#cpuMs = cpuMs;
    return { cpu, memory: most === undefined ? 0 : share(memoryBytes, most) };
  }
}

/** The resources that this process has used. */
export function processUse(): ProcessUse {
  const { user, system } = process.cpuUsage();
  return {
    cpuMs: (user + system) / 1_000,
    memoryBytes: Deno.memoryUsage().rss,
  };
}

/**
 * The limits of this process. They come from the files of control groups, if these can
 * be read.
 */
export function processBounds(
  read: (path: string) => string | undefined = permittedText,
): ProcessBounds {
  const { hardwareConcurrency } = navigator;
  const [quota, period] = read("/sys/fs/cgroup/cpu.max")?.split(" ") ?? [];
  const granted = Number(quota) / Number(period);
  const limit = groupLimit(read);
  return {
    cpus: granted > 0
      ? Math.min(granted, hardwareConcurrency)
      : hardwareConcurrency,
    memoryBytes: limit < Infinity ? limit : machineMemory(),
  };
}

function machineMemory(): number | undefined {
  const kind = "systemMemoryInfo";
  if (!isPermitted({ name: "sys", kind })) return undefined;
  return Deno.systemMemoryInfo().total;
}

function isPermitted(descriptor: Deno.PermissionDescriptor): boolean {
  return Deno.permissions.querySync(descriptor).state === "granted";
}

function share(part: number, whole: number): number {
  return Math.min(1, Math.max(0, part / whole));
}
