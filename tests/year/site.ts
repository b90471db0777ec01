/** The routers of the team, on a platform that starts them again after an exit and takes snapshots of their volumes. */
import { cpSync, rmSync } from "node:fs";
import { freePorts } from "../fixtures/process/free_ports.ts";
import type { ServerProcess } from "../fixtures/process/server_process.ts";
import { onLoopback } from "../fixtures/routers/hosted_router.ts";
import { Pods } from "../fixtures/routers/pods.ts";
import type { RouterNode } from "../fixtures/routers/router_cluster.ts";
import { until } from "../fixtures/time/until.ts";

type Routers = readonly RouterNode[];

export interface SiteOptions {
  /** The folder of a release. */
  readonly home?: string | undefined;
  /** More flags of each router. */
  readonly flags?: readonly string[];
  /** The time for a router to become ready. @default one minute */
  readonly startMs?: number;
  /** More variables of the router with this index. */
  readonly env?: (at: number) => Record<string, string>;
}

export class Site implements AsyncDisposable {
  readonly routers: Routers;
  readonly urls: string[];
  readonly folder: string;
  /** The address for webhooks at each router. */
  readonly hooks: readonly string[];
  readonly #pods: Pods;
  readonly #options: SiteOptions;
  /** The number of log lines that `news()` has returned. */
  readonly #read = new Map<ServerProcess, number>();
  readonly #exited = new WeakSet<ServerProcess>();
  readonly #exits: string[] = [];

  constructor(count: number, options: SiteOptions) {
    this.#pods = new Pods(count, options.flags);
    this.#options = options;
    this.routers = this.#pods.all;
    this.folder = this.#pods.folder;
    this.urls = this.routers.map(({ url }) => url);
    this.hooks = freePorts(count).map((port) => `127.0.0.1:${port}`);
  }

  /** Resolves when these routers are ready. */
  async start(routers: Routers = this.routers): Promise<void> {
    for (const router of routers) this.#launch(router);
    await this.ready(routers);
  }

  async ready(routers: Routers = this.routers): Promise<void> {
    let answers: string[] = [];
    await until(async () => {
      for (const router of this.routers) {
        if (!router.runs || !this.#exited.has(router.process)) continue;
        this.#exits.push(`Router ${router.id} has exited by itself`);
        this.#launch(router);
      }
      answers = await Promise.all(
        routers.map(({ id }) => this.#pods.readiness(id)),
      );
      return answers.every((answer) => answer === "ready\n");
    }, { stallMs: this.#options.startMs ?? 60_000 }).catch((cause) => {
      throw new Error(`Routers are not ready: ${answers}`, { cause });
    });
  }

  /** A router that joins is ready before it has its vote. */
  haveVotes(): Promise<void> {
    return until(async () =>
      (await this.#pods.nodes(1)).every(({ role }) => !/learner/i.test(role))
    );
  }

  async stop(routers: Routers = this.routers): Promise<void> {
    await Promise.all(routers.map((router) => router.stop()));
  }

  async kill(routers: Routers = this.routers): Promise<void> {
    await Promise.all(routers.map((router) => router.kill()));
  }

  /** Copies the volume as it is at one moment. */
  async snapshot(router: RouterNode): Promise<void> {
    const process = router.runs ? router.process : undefined;
    process?.signal("SIGSTOP");
    await until(() => !process || isFrozen(process.pid));
    replaceFolder(router.dataDir, `${router.dataDir}-snapshot`);
    process?.signal("SIGCONT");
  }

  restore(routers: Routers = this.routers): void {
    for (const { dataDir } of routers) {
      replaceFolder(`${dataDir}-snapshot`, dataDir);
    }
  }

  /** Adds the log of a process to the news. */
  watch(process: ServerProcess): void {
    this.#read.set(process, 0);
  }

  /** The exits and the log lines since the last call. */
  news(): string[] {
    const news = this.#exits.splice(0);
    for (const [process, count] of this.#read) {
      news.push(...process.lines.slice(count));
      this.#read.set(process, process.lines.length);
    }
    return news;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A step that stands still leaves its sidecars running.
    for (const process of this.#read.keys()) {
      await process[Symbol.asyncDispose]();
    }
    await this.#pods[Symbol.asyncDispose]();
  }

  #launch(router: RouterNode): void {
    const { home, env } = this.#options;
    const at = router.id - 1;
    const process = router.start({
      package: home,
      cwd: this.folder,
      deno: onLoopback,
      env: { HOOKS: this.hooks[at]!, ...env?.(at) },
    });
    this.watch(process);
    process.ended().then(() => this.#exited.add(process));
  }
}

function replaceFolder(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  cpSync(from, to, { recursive: true });
  Deno.chmodSync(to, 0o700);
}

/** A thread finishes its present write before a signal stops it. */
function isFrozen(pid: number): boolean {
  const args = ["-L", "-o", "state=", "-p", `${pid}`];
  const { stdout } = new Deno.Command("ps", { args }).outputSync();
  return /^[T\s]*$/.test(new TextDecoder().decode(stdout));
}
