/**
 * The Workers of a router. A Worker takes about 20 MiB, so stages with the same connector and role
 * share a few. All connectors of a router have the same grants.
 *
 * If a Worker crashes, its stages start again from their cursors, in two new Workers. So a stage that
 * keeps crashing is soon alone.
 */
import { fileURLToPath } from "node:url";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { memoryBounds } from "../../../base/memory_limit.ts";
import { inTime } from "../../../base/pause.ts";
import { processPermits } from "../../../base/permissions.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import { secretHider } from "../../../base/secret_hider.ts";
import type { Problem } from "../../../base/problem.ts";
import {
  Backlog,
  sharedCounts,
} from "../../../connectors/shared/contract/backlog.ts";
import type { Spec } from "../../../connectors/shared/contract/definition.ts";
import { Link, type LinkPort } from "../worker/link.ts";
import { SharedPort } from "../worker/shared_port.ts";
import { spacedStarts } from "../worker/spaced_starts.ts";
import {
  requireWorkerPermissions,
  type StartThread,
  startThread,
  type Thread,
  type ThreadSetup,
} from "../worker/thread.ts";
import type {
  ConnectorRole,
  CrashCalls,
  DriverName,
  WorkerCalls,
} from "../worker/worker_calls.ts";
import type { Secrets } from "../../../connectors/shared/secrets/secret_references.ts";
import type { Grants } from "./grants.ts";
import { WorkerPings } from "./worker_pings.ts";

/** Time for a Worker to answer a ping after a call has timed out. After it the Worker restarts. */
const connectorPingMs = 10_000;
/** Workers for one connector in one role, if the machine has twice as many cores. Further stages share them. */
const groupWorkersMax = 4;
/** A Worker ends after this time without a stage. */
const emptyWorkerMs = 5_000;

export interface Crash {
  readonly reason: string;
  /** The group in which the stage must start again. */
  readonly group: string;
  /** True if another stage can be the cause. */
  readonly isShared: boolean;
  readonly problem?: Problem;
}

/** A stage in a Worker. */
export interface Tenant {
  readonly secrets: Secrets;
  /** As in `Facts`. */
  readonly pool?: string | undefined;
  crashed(crash: Crash): void;
}

type WorkerNeeds = Pick<Spec<unknown>, "oneWorker" | "startsProcesses">;

/** The group of a stage, until a crash gives it another one. */
export function groupOf(
  { name, role }: ConnectorRole,
  { oneWorker }: WorkerNeeds = {},
): string {
  return oneWorker ? name : `${name} ${role}`;
}

export class ConnectorWorkers {
  readonly #hosts: Grants["workerHosts"];
  readonly #workers: Set<ConnectorWorker> = new Set();
  #spares: ConnectorWorker[] = [];
  /** A busy pipeline has several threads, so more Workers than this would wait for a core. */
  readonly #groupMax: number = Math.min(
    Math.ceil(navigator.hardwareConcurrency / 2),
    groupWorkersMax,
    memoryBounds().workers,
  );
  readonly #backlogs: BigInt64Array = sharedCounts();
  readonly #youngMib: number | undefined;
  readonly #startThread: StartThread;

  constructor(
    grants: Pick<Grants, "workerHosts">,
    youngMib?: number,
    start: StartThread = spacedStarts(startThread),
  ) {
    this.#startThread = start;
    this.#youngMib = youngMib;
    this.#hosts = grants.workerHosts;
    if (this.#hosts) requireWorkerPermissions();
  }

  /** What the ports of all sources hold for the flow. */
  get backlog(): { readonly bytes: number; readonly records: number } {
    const count = (at: number) => Number(Atomics.load(this.#backlogs, at));
    return { bytes: count(0), records: count(1) };
  }

  openBacklog(): Backlog {
    const bytesMax = memoryBounds().bufferBytes;
    return new Backlog({ all: this.#backlogs, bytesMax });
  }

  /** The Worker for one more stage of a group. */
  choose(
    group: string,
    { oneWorker, startsProcesses }: WorkerNeeds,
    pool?: string,
  ): ConnectorWorker {
    const open = [...this.#workers].filter((each) => each.group === group)
      .sort((a, b) => a.size - b.size);
    const withPool = pool && open.find((each) => each.has(pool));
    if (withPool) return withPool;
    const workersMax = oneWorker ? 1 : this.#groupMax;
    if (open[0]?.size === 0 || open.length >= workersMax) return open[0]!;
    requireOwnCode();
    const worker = this.#spares.shift() ?? this.#start(group, startsProcesses);
    worker.group = group;
    return worker;
  }

  /** Starts Workers that any group can take. They load their modules while the caller loads its own. */
  startSpares(count: number): void {
    // With hosts, the permissions of a Worker depend on its connector.
    if (this.#hosts || missingCode().length > 0) return;
    while (this.#spares.length < count) this.#spares.push(this.#start("spare"));
  }

  endSpares(): void {
    for (const worker of this.#spares.splice(0)) worker.retire();
  }

  /** Starts the Worker for a stage that comes later, so that it loads the driver meanwhile. */
  prepare(driver: DriverName, needs: WorkerNeeds): void {
    if (missingCode().length > 0) return;
    this.choose(groupOf(driver, needs), needs).preload(driver);
  }

  /** Ends each Worker as soon as it has no stage. */
  close(): void {
    this.endSpares();
    for (const worker of this.#workers) worker.retire();
  }

  #start(name: string, startsProcesses?: boolean): ConnectorWorker {
    const worker: ConnectorWorker = new ConnectorWorker(
      { name, youngMib: this.#youngMib, startsProcesses },
      this.#hosts,
      this.#startThread,
      () => {
        this.#workers.delete(worker);
        this.#spares = this.#spares.filter((each) => each !== worker);
      },
    );
    this.#workers.add(worker);
    return worker;
  }
}

export class ConnectorWorker {
  /** Undefined if the Worker takes no further stage. */
  group: string | undefined;
  /** True once a driver is loaded. Until then, the download of its library can block the thread. */
  hasLoaded = false;
  readonly pings: WorkerPings = new WorkerPings();
  readonly #thread: Thread;
  readonly #link: Link<CrashCalls, WorkerCalls>;
  readonly #ended: () => void;
  readonly #tenants: Set<Tenant> = new Set();
  /** The references of the secrets that the Worker has got, by their values. A crash can name any. */
  readonly #references: Map<string, string> = new Map();
  #stages: SharedPort | undefined;
  #hasEnded = false;
  #cancelEnd: (() => void) | undefined;

  constructor(
    setup: Omit<ThreadSetup, "port">,
    hosts: Grants["workerHosts"],
    start: StartThread,
    ended: () => void,
  ) {
    this.group = setup.name;
    this.#ended = ended;
    const crashed = (reason: string): void => this.#crashed(reason);
    const { port1, port2: port } = new MessageChannel();
    this.#thread = start({ ...setup, port }, hosts, crashed);
    this.#link = new Link<CrashCalls, WorkerCalls>(port1 as LinkPort, {
      crashed,
    });
  }

  get size(): number {
    return this.#tenants.size;
  }

  has(pool: string): boolean {
    return this.#tenants.values().some((tenant) => tenant.pool === pool);
  }

  preload(driver: DriverName): void {
    this.#link.notify("preload", driver);
  }

  /** Returns the port for the link of the stage. */
  add(tenant: Tenant): LinkPort {
    this.#cancelEnd?.();
    this.#tenants.add(tenant);
    for (const [text, value] of tenant.secrets) {
      this.#references.set(value, text);
    }
    this.#stages ??= this.#openStages();
    return this.#stages.open();
  }

  remove(tenant: Tenant): void {
    if (!this.#tenants.delete(tenant) || this.size > 0) return;
    if (this.group === undefined) return this.#end();
    // The stage that `apply` has just checked starts a moment later.
    this.#cancelEnd = systemScheduler.after(emptyWorkerMs, () => this.#end());
  }

  /** The Worker takes no further stage, and ends with its last one. */
  retire(): void {
    this.group = undefined;
    if (this.size === 0) this.#end();
  }

  /**
   * Treats the Worker as crashed if its thread is blocked. A slow server does not block it. The
   * stage must answer too, because after a full heap the runtime reads only the Worker's own port.
   */
  async endIfBlocked(pingStage: () => Promise<unknown>): Promise<void> {
    if (!this.hasLoaded) return;
    const pings = [this.#link.call("ping", undefined), pingStage()];
    if (await inTime(connectorPingMs, Promise.allSettled(pings))) return;
    this.#crashed(
      `its thread was blocked or out of memory for ${connectorPingMs} ms`,
    );
  }

  #openStages(): SharedPort {
    const { port1, port2 } = new MessageChannel();
    this.#link.notify("serveStages", port2, [port2]);
    return new SharedPort(port1);
  }

  #crashed(message: string): void {
    if (this.#hasEnded) return;
    const reason = secretHider(
      Array.from(this.#references, ([value, text]) => [text, value]),
    )(message);
    const tenants = [...this.#tenants];
    const groups = [crypto.randomUUID(), crypto.randomUUID()];
    this.#end();
    tenants.forEach((tenant, at, { length }) =>
      tenant.crashed({ reason, group: groups[at % 2]!, isShared: length > 1 })
    );
  }

  #end(): void {
    this.#hasEnded = true;
    this.#cancelEnd?.();
    this.#tenants.clear();
    this.#link.close(
      new ConveyorError(Code.Unavailable, "The Worker has ended"),
    );
    this.#stages?.close();
    this.#thread.terminate();
    this.#ended();
  }
}

/** A Worker loads its modules with the permissions of the process. */
function missingCode(): readonly string[] {
  if (!import.meta.url.startsWith("file:") || Deno.build.standalone) return [];
  return ["clients", "lib", "proto"]
    .map((folder) =>
      fileURLToPath(new URL(`../../../../${folder}`, import.meta.url))
    )
    .filter((path) => !processPermits.query({ name: "read", path }));
}

function requireOwnCode(): void {
  const missing = missingCode();
  if (missing.length === 0) return;
  throw new ConveyorError(
    Code.PermissionDenied,
    `The router may not load connectors: start it with --allow-read=${missing} too`,
  );
}
