/**
 * Starts the thread of a connector's Worker. Only `node:worker_threads` can limit the young generation
 * of a heap, and only a web Worker can have fewer permissions than its process. So if the operator
 * has limited the hosts, a web Worker with these hosts starts the thread.
 */
import { Worker as NodeWorker } from "node:worker_threads";
import { messageOf } from "../../../base/errors.ts";
import { memoryBounds } from "../../../base/memory_limit.ts";
import { pollVariables } from "../../../base/poll.ts";
import { threadUrl } from "../../../base/thread_url.ts";

/**
 * The young generation of a Worker's heap. When it is full, V8 collects it and frees the buffers of
 * sockets and libraries. By itself V8 lets it grow to 64 MiB.
 */
const workerYoungMib = 3;
/** The heap of a Worker. Above it, the Worker restarts. With this limit V8 also keeps less garbage. */
const workerHeapMibMax = 1_024;

export interface ThreadSetup {
  readonly name: string;
  /** @default workerYoungMib */
  readonly youngMib?: number | undefined;
  /** A child process is not held to the thread's hosts, so by default a thread with hosts can start none. */
  readonly startsProcesses?: boolean | undefined;
  /** The thread answers `WorkerCalls` on this port. */
  readonly port: MessagePort;
}

export interface Thread {
  terminate(): unknown;
}

export type StartThread = typeof startThread;

/** `hosts` are all that the thread may dial. `failed` reports a thread that has ended by itself. */
export function startThread(
  setup: ThreadSetup,
  hosts: readonly string[] | undefined,
  failed: (reason: string) => void,
): Thread {
  if (hosts) return startWithHosts(setup, hosts, failed);
  const entry = new URL("./worker.ts", import.meta.url);
  const thread = new NodeWorker(threadUrl(entry), {
    name: setup.name,
    // If the parent is a Worker, Deno would hold its first message for 0.5 s.
    workerData: setup.port,
    transferList: [setup.port as never],
    // Libraries take passwords and hosts from the environment. A connector gets only its options.
    env: pollVariables(),
    resourceLimits: {
      maxYoungGenerationSizeMb: setup.youngMib ?? workerYoungMib,
      maxOldGenerationSizeMb: Math.min(
        workerHeapMibMax,
        memoryBounds().heapMib,
      ),
    },
  });
  thread.on("error", (error) => failed(messageOf(error)));
  thread.on(
    "exit",
    (code) => failed(`its thread ended with exit code ${code}`),
  );
  return thread;
}

/**
 * Without `--unstable-worker-options`, Deno ends the process at the first Worker with permissions, and
 * names that flag. This call makes it happen now, and not when a pipeline is applied.
 */
export function requireWorkerPermissions(): void {
  new Worker("data:text/javascript,", optionsFor([])).terminate();
}

function startWithHosts(
  setup: ThreadSetup,
  hosts: readonly string[],
  failed: (reason: string) => void,
): Thread {
  const entry = new URL("./thread_parent.ts", import.meta.url);
  const parent = new Worker(entry, optionsFor(hosts, setup.startsProcesses));
  parent.onmessage = ({ data }) => failed(data);
  parent.onerror = (event) => {
    event.preventDefault();
    failed(event.message);
  };
  parent.postMessage(setup, [setup.port]);
  return parent;
}

/** The options of a web Worker that may dial only `net`. */
export function optionsFor(
  net: readonly string[],
  mayRun = false,
): WorkerOptions {
  const rest = ["read", "write", "env", "sys", "ffi", "import"].map((
    name,
  ) => [name, "inherit"]);
  const permissions = {
    ...Object.fromEntries(rest),
    net,
    run: mayRun && "inherit",
  };
  return { type: "module", deno: { permissions } } as WorkerOptions;
}
