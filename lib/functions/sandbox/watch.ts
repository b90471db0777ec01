/**
 * The main thread of a function's process. It starts the Worker that runs the function, and can end
 * the process even while the function is in an endless loop.
 */
import { functionWatchMs } from "./limits.ts";
import { LimitExit, readFrame, Shared } from "./protocol.ts";

/** Time between two checks while a function has no records. A thread of its own could still run. */
const functionIdleWatchMs = 250;

// On Windows the router starts this process through a layer that can add -A. Then no function may run.
if (Deno.permissions.querySync({ name: "run" }).state === "granted") {
  throw new Error("the sandbox was started with all permissions");
}

const router = Deno.ppid;
// These signals often go to a whole process group, and a draining router needs its functions.
Deno.addSignalListener("SIGINT", () => {});
if (Deno.build.os !== "windows") Deno.addSignalListener("SIGTERM", () => {});

const [timeoutMs, memoryMib] = Deno.args.map(Number);
const program = new Blob([readFrame()], { type: "text/javascript" });
const worker = new Worker(URL.createObjectURL(program), { type: "module" });
worker.onmessage = () => {
  const bytesMax = Deno.memoryUsage().rss + memoryMib! * 2 ** 20;
  const shared = new Int32Array(new SharedArrayBuffer(16));
  worker.postMessage({ shared, timeoutMs });
  Deno.exit(watch(shared, bytesMax));
};

/** Blocks until the process must end, and returns the exit code. */
function watch(shared: Int32Array, bytesMax: number): number {
  for (let lastStep = 0, stepMs = 0, isWoken = false;;) {
    if (Atomics.load(shared, Shared.isDone) || Deno.ppid !== router) return 0;
    // A batch that has just begun has not used any memory yet.
    if (!isWoken && Deno.memoryUsage().rss > bytesMax) return LimitExit.memory;
    isWoken = false;
    const limitMs = Atomics.load(shared, Shared.limitMs);
    const step = Atomics.load(shared, Shared.step);
    if (step === lastStep && limitMs === 0) {
      // The next batch wakes this thread.
      const end = Atomics.wait(shared, Shared.step, step, functionIdleWatchMs);
      isWoken = Atomics.load(shared, Shared.step) !== step;
      if (end === "timed-out") {
        Atomics.add(shared, Shared.watchedMs, functionIdleWatchMs);
      }
      continue;
    }
    stepMs = step === lastStep ? stepMs + functionWatchMs : 0;
    lastStep = step;
    if (stepMs > limitMs) return LimitExit.time;
    Atomics.wait(shared, Shared.isDone, 0, functionWatchMs);
    Atomics.add(shared, Shared.watchedMs, functionWatchMs);
  }
}
