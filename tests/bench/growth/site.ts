/** A new router of one version, and the meters for it. */
import { existsSync } from "node:fs";
import { assertEquals } from "@std/assert";
import { freePort } from "../../fixtures/process/free_ports.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { cpuMsOf, pssOf } from "../process_usage.ts";
import { pause } from "../../../lib/base/pause.ts";

const sampleMs = 100;

export class Site extends AsyncDisposableStack {
  private constructor(
    readonly router: HostedRouter,
    readonly httpUrl: string,
    /** How long a steady state is measured. */
    readonly seconds: number,
  ) {
    super();
    this.use(router);
  }

  static async start(folder: string, seconds: number): Promise<Site> {
    const http = `127.0.0.1:${freePort()}`;
    const deno = onLoopback.map((flag) =>
      flag.replace("127.0.0.1", "127.0.0.0/24")
    );
    const router = await HostedRouter.start({ package: folder, http, deno });
    return new Site(router, `http://${http}`, seconds);
  }

  /** Applies a folder of pipelines. The stages of each form a line. */
  async apply(
    count: number,
    stagesOf: (n: number) => readonly object[],
  ): Promise<void> {
    const folder = `${this.router.folder}/wanted`;
    await Deno.mkdir(folder);
    for (let n = 0; n < count; n++) {
      const stages = stagesOf(n).map((stage, at) => ({
        id: `step${at}`,
        ...stage,
      }));
      const edges = [stages.map(({ id }) => id).join(" -> ")];
      const pipeline = { id: `p${n}`, enabled: true, stages, edges };
      await Deno.writeTextFile(`${folder}/${n}.yaml`, JSON.stringify(pipeline));
    }
    const { code, stderr } = await this.router.ctl(
      "apply",
      "-f",
      folder,
      "--timeout-ms=600000",
    );
    assertEquals(code, 0, stderr);
  }

  /** The whole lines of a file that a sink writes. */
  linesOf(name: string): readonly string[] {
    const path = `${this.router.folder}/${name}`;
    return existsSync(path)
      ? Deno.readTextFileSync(path).split("\n").slice(0, -1)
      : [];
  }

  get mib(): number {
    return pssOf(this.router.process.pid) / 2 ** 20;
  }

  /** How far the memory rises during the work. */
  async addedMib(work: () => Promise<unknown>): Promise<number> {
    const samples = [this.mib];
    const timer = setInterval(() => samples.push(this.mib), sampleMs);
    await work().finally(() => clearInterval(timer));
    return Math.max(...samples, this.mib) - samples[0]!;
  }

  async cpuSeconds(work: () => Promise<unknown>): Promise<number> {
    const { pid } = this.router.process;
    const beforeMs = cpuMsOf(pid);
    await work();
    return (cpuMsOf(pid) - beforeMs) / 1_000;
  }

  /** The percent of a core that the router takes while `work` is called at a steady rate. */
  async corePercent(
    perSecond: number,
    work: (n: number) => Promise<unknown>,
  ): Promise<number> {
    const count = Math.ceil(perSecond * this.seconds);
    const used = await this.cpuSeconds(() =>
      Promise.all([
        pause(1_000 * this.seconds),
        ...Array.from(
          { length: count },
          (_, n) => pause(1_000 * n / perSecond).then(() => work(n)),
        ),
      ])
    );
    return 100 * used / this.seconds;
  }
}
