/** The three processes of one running shop, and their tokens. */
import { assertEquals } from "@std/assert";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { type Job, Shell } from "../../fixtures/process/shell.ts";
import { until } from "../../fixtures/time/until.ts";

export const parts = ["router", "services", "web"] as const;
export type Part = typeof parts[number];
/** A part that is written with the library. */
export type Program = Exclude<Part, "router">;

const roles = { web: "source", services: "service" };

const conveyor = "../bin/conveyor";

export class ShopProcesses implements AsyncDisposable {
  readonly url: string;
  readonly #shell: Shell;
  readonly #starts: Record<Part, [command: string, awaited: string]>;
  readonly #jobs = new Map<Part, Job>();

  /** `run` starts a program. The router has no launcher, so a kill hits the router itself. */
  constructor(folder: string, database: string, run: string) {
    const [grpc, http, web] = freePorts(3);
    this.url = `http://127.0.0.1:${web}/orders`;
    this.#shell = new Shell(folder, {
      CONVEYOR_LISTEN_ADDR: `127.0.0.1:${grpc}`,
      CONVEYOR_HTTP_ADDR: `127.0.0.1:${http}`,
      CONVEYOR_ROUTER: `http://127.0.0.1:${grpc}`,
      DATABASE_URL: database,
      PORT: `${web}`,
    });
    this.#starts = {
      router: [`${conveyor} serve --tokens-file tokens`, "is ready"],
      services: [`${run} services.ts`, "are ready"],
      web: [`${run} web.ts`, "is open"],
    };
  }

  async open(): Promise<void> {
    for (const part of parts) await this.start(part);
    await this.#shell.output(
      `CONVEYOR_BEARER_TOKEN=$(cat ada.token) ${conveyor} apply -f shop.yaml`,
    );
  }

  async start(part: Part): Promise<void> {
    this.#jobs.set(part, await this.#shell.start(...this.#starts[part]));
  }

  /** After SIGTERM, the process must end by itself, and without an error. */
  async stop(part: Part, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    let hasEnded = false;
    const ending = this.#jobs.get(part)!.end(signal)
      .finally(() => hasEnded = true);
    await until(() => hasEnded);
    const { code } = await ending;
    assertEquals(code, signal === "SIGTERM" ? 0 : 137, `${part}, ${signal}`);
  }

  signal(program: Program, signal: Deno.Signal): void {
    Deno.kill(Number(/^pid (\d+)/m.exec(this.output(program))![1]), signal);
  }

  output(part: Part): string {
    return this.#jobs.get(part)?.output() ?? "";
  }

  /** Resolves with the first match in what the part prints from now on. */
  async prints(part: Part, pattern: RegExp): Promise<RegExpExecArray> {
    const from = this.output(part).length;
    const match = () => pattern.exec(this.output(part).slice(from));
    await until(() => match() !== null);
    return match()!;
  }

  async usedBytes(program: Program): Promise<number> {
    const printed = this.prints(program, /uses (\d+) bytes/);
    this.signal(program, "SIGUSR2");
    return Number((await printed)[1]);
  }

  async revokeToken(program: Program): Promise<void> {
    await this.#shell.output(`sed -i '/^${roles[program]} /d' tokens`);
  }

  async createToken(program: Program): Promise<void> {
    const role = roles[program];
    await this.#shell.output(
      `${conveyor} token create ${program} --role ${role} --tokens-file tokens > new.token
      mv new.token ${program}.token`,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const job of this.#jobs.values()) await job.end("SIGKILL");
  }
}
