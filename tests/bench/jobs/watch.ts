/** Applies pipelines to a router, and measures the router together with its functions. */
import { pause } from "../../../lib/base/pause.ts";
import type { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { cpuMsOf, pssOf, treeOf } from "../process_usage.ts";

export interface Figures {
  readonly perSecond: number;
  readonly cpuUs: number;
  readonly peakMib: number;
}

export interface Usage {
  readonly atMs: number;
  readonly cpuMs: number;
  readonly mib: number;
}

const stallMsMax = 60_000;

/** Each pipeline is a list of stages in a line. */
export async function applyLines(
  router: HostedRouter,
  ...pipelines: readonly (readonly object[])[]
): Promise<void> {
  const files = pipelines.map((stages, n) =>
    JSON.stringify({
      id: `p${n}`,
      enabled: true,
      stages: stages.map((stage, at) => ({ id: `s${at}`, ...stage })),
      edges: [stages.map((_, at) => `s${at}`).join(" -> ")],
    })
  );
  await router.apply(files.join("\n---\n"));
}

export function usageOf({ process }: HostedRouter): Usage {
  const pids = treeOf(process.pid);
  const sum = (of: (pid: number) => number): number =>
    pids.reduce((total, pid) => total + of(pid), 0);
  const atMs = performance.now();
  return { atMs, cpuMs: sum(cpuMsOf), mib: sum(pssOf) / 2 ** 20 };
}

/** Waits for `total` records. The rates begin after a third of them, when the code is compiled. */
export async function watch(
  router: HostedRouter,
  total: number,
  progress: () => number | Promise<number>,
): Promise<Figures> {
  const samples = [{ done: 0, ...usageOf(router) }];
  while (samples.at(-1)!.done < total) {
    await pause(200);
    const done = await progress();
    const last = samples.at(-1)!;
    if (done > last.done) samples.push({ done, ...usageOf(router) });
    else if (performance.now() - last.atMs > stallMsMax) {
      throw new Error(`The job stopped at ${done} of ${total} records`);
    }
  }
  const first = samples.find(({ done }) => done >= total / 3)!;
  const last = samples.findLast(({ done }) => done < total)!;
  const count = last.done - first.done;
  if (count <= 0) throw new Error("The job is too short: raise --records");
  return {
    perSecond: count * 1_000 / (last.atMs - first.atMs),
    cpuUs: (last.cpuMs - first.cpuMs) * 1_000 / count,
    peakMib: Math.max(...samples.map(({ mib }) => mib)),
  };
}
