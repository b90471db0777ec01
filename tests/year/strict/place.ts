/** The processes of a season, and the operator's clients. */
import {
  AdminClient,
  BackupClient,
  CheckpointClient,
  DeadLetterClient,
} from "@conveyor/grpc";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { Site } from "../site.ts";
import { type FeedParts, hookVariable } from "./feeds.ts";
import { eventIn, type LogEvent } from "./log_events.ts";
import type { PlaceName } from "./plan.ts";
import { SiteTime } from "./site_time.ts";
import { WrongClock } from "./wrong_clock.ts";

/** A stop beside a sink that is down takes this time. */
export const drainMs = 4_000;

/** Longer than most stalls of a busy machine. */
const leaseMs = 15_000;
const electionTimeoutMs = 3_000;
/** On a crowded machine, a start can take over a minute. */
const startMs = 300_000;

/** A router or the sidecar. */
export interface Member {
  stop(): Promise<void>;
  kill(): Promise<void>;
  start(): Promise<void>;
}

export class Place {
  readonly name: PlaceName;
  readonly site: Site;
  /** The routers' wall clock. */
  readonly clock: WrongClock;
  /** The sidecar comes first. */
  readonly members: Member[];
  /** What the processes have logged. */
  readonly #log: string[] = [];
  readonly #events: LogEvent[] = [];
  /** True from a kill until the process is back. */
  #isKilling = false;
  readonly #hooks: ReadonlyMap<string, readonly string[]>;
  readonly #stack: AsyncDisposableStack;
  #sidecarUrl: string | undefined;
  admin!: AdminClient;
  backups!: BackupClient;
  letters!: DeadLetterClient;
  offsets!: CheckpointClient;
  time!: SiteTime;

  constructor(
    name: PlaceName,
    lineNames: readonly string[],
    stack: AsyncDisposableStack,
  ) {
    const count = name === "three routers" ? 3 : 1;
    this.name = name;
    this.#stack = stack;
    const hooks = this.#hooks = new Map(lineNames.map((line) => [
      line,
      freePorts(count).map((port) => `127.0.0.1:${port}`),
    ]));
    const site = this.site = stack.use(
      new Site(count, {
        flags: [
          ...["--drain-timeout-ms", `${drainMs}`, "--lease-ms", `${leaseMs}`],
          ...count > 1 ? ["--election-timeout-ms", `${electionTimeoutMs}`] : [],
        ],
        startMs,
        env: (at) => ({
          ...this.clock.env,
          ...Object.fromEntries(
            lineNames.map((it) => [hookVariable(it), hooks.get(it)![at]!]),
          ),
        }),
      }),
    );
    this.clock = new WrongClock(site.folder);
    this.members = site.routers.map((router) => ({
      stop: () => site.stop([router]),
      kill: () => site.kill([router]),
      start: () => site.start([router]),
    }));
  }

  get log(): readonly string[] {
    this.#readLog();
    return this.#log;
  }

  /** Without the takeovers and lost connections that follow a kill. */
  get events(): readonly LogEvent[] {
    this.#readLog();
    return this.#events;
  }

  get lostLeases(): readonly LogEvent[] {
    return this.events.filter(({ kind }) => kind === "lost lease");
  }

  /** How much longer than usual the others may wait for a killed router. After a loss, it takes twice the lease. */
  get longerLeaseMs(): number {
    return Math.max(
      0,
      ...this.lostLeases.map((it) => 2 * it.leaseMs - leaseMs),
    );
  }

  /** `work` kills a process, and brings it back. */
  async withKill(work: () => Promise<void>): Promise<void> {
    this.#readLog();
    this.#isKilling = true;
    await work();
    this.#readLog();
    this.#isKilling = false;
  }

  /** `localServices` are the entries for a sidecar. */
  async start(localServices: readonly string[]): Promise<void> {
    const { site } = this;
    await site.start();
    await site.haveVotes();
    const options = { timeoutMs: 120_000, connectTimeoutMs: 120_000 };
    const stack = this.#stack;
    this.admin = stack.use(await AdminClient.connect(site.urls, options));
    this.backups = stack.use(
      await BackupClient.connect(site.urls[0]!, options),
    );
    this.letters = stack.use(
      await DeadLetterClient.connect(site.urls[0]!, options),
    );
    this.offsets = stack.use(
      await CheckpointClient.connect(site.urls, options),
    );
    this.time = stack.use(new SiteTime(this.offsets, () => this.#readLog()));
    if (this.name !== "sidecar") return;
    this.members.unshift(this.#sidecar(localServices));
    await this.members[0]!.start();
  }

  /** Where the producer of a line sends its records. The lines begin at different routers. */
  doorsOf(
    line: string,
  ): Pick<FeedParts, "urls" | "door" | "isAtSidecar" | "hooks" | "folder"> {
    const { routers, urls, folder } = this.site;
    let at = [...this.#hooks.keys()].indexOf(line) % routers.length;
    return {
      urls: this.#sidecarUrl ? [this.#sidecarUrl] : urls,
      door: () => at = routers[at]!.runs ? at : (at + 1) % routers.length,
      isAtSidecar: this.#sidecarUrl !== undefined,
      hooks: this.#hooks.get(line)!,
      folder,
    };
  }

  #readLog(): void {
    const time = { atMs: this.time?.nowMs ?? 0, realMs: performance.now() };
    for (const line of this.site.news()) {
      this.#log.push(line);
      const event = eventIn(line, time, leaseMs);
      const isOfKill = this.#isKilling &&
        (event?.kind === "takeover" || event?.kind === "lost connection");
      if (event && !isOfKill) this.#events.push(event);
    }
  }

  #sidecar(localServices: readonly string[]): Member {
    const [grpc, http] = freePorts(2);
    this.#sidecarUrl = `http://127.0.0.1:${grpc}`;
    const args = [
      ...["sidecar", "--sidecar-id", "pod"],
      ...["--cluster-endpoint", this.site.urls.join()],
      ...["--listen-host", "127.0.0.1", "--pod-ip", "127.0.0.1"],
      ...["--grpc-port", `${grpc}`, "--http-addr", `127.0.0.1:${http}`],
      ...["--drain-timeout-ms", `${drainMs}`, "--producer-wait-ms", "0"],
      ...["--local-services", localServices.join()],
    ];
    const options = { script: "clients/ctl/conveyor.ts", deno: onLoopback };
    let process: ServerProcess;
    const end = async (signal: Deno.Signal) => {
      process.signal(signal);
      await process.ended();
    };
    return {
      stop: () => end("SIGTERM"),
      kill: () => end("SIGKILL"),
      start: () => {
        process = new ServerProcess(args, options);
        this.site.watch(process);
        return until(() => isReady(`http://127.0.0.1:${http}/readyz`), {
          stallMs: startMs,
        });
      },
    };
  }
}

async function isReady(url: string): Promise<boolean> {
  const response = await fetch(url).catch(() => {});
  await response?.body?.cancel();
  return response?.ok === true;
}
