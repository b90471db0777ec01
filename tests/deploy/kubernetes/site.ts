// deno-lint-ignore-file no-console -- it reports on the console
/** Routers on the cluster, with their database and their load. */
import { assert, assertEquals } from "@std/assert";
import type { Cluster } from "./cluster.ts";
import { sh } from "./programs.ts";
import { Routers } from "./routers.ts";
import { hooksPort, ticksPerSecond, Traffic } from "./traffic.ts";

/**
 * What a step may cost. No step may lose a row.
 * - planned: no webhook fails, and no row is repeated.
 * - outage: webhooks can fail.
 * - crash: the records that were in flight can be repeated too.
 */
export type Goal = "planned" | "outage" | "crash";

const inFlightMax = 5 * ticksPerSecond;
export const secretUrl = "${file:/secrets/db/url}";

export class Site implements AsyncDisposable {
  private constructor(
    readonly cluster: Cluster,
    readonly routers: Routers,
    readonly traffic: Traffic,
  ) {}

  /** A namespace with the Secret "db", and values for the chart. Nothing is installed yet. */
  static async prepare(cluster: Cluster, routers: Routers): Promise<Site> {
    const traffic = await Traffic.create(cluster.network);
    await sh(`kubectl create namespace ${routers.namespace}
      kubectl label namespace ${routers.namespace} pod-security.kubernetes.io/enforce=restricted`);
    await routers.setSecret("db", traffic.secret());
    routers.values = {
      image: cluster.image,
      pipelines: Traffic.files(secretUrl),
      ports: { hooks: hooksPort },
      secrets: {
        files: ["db"],
        env: { COPY_URL: { name: "db", key: "copy" } },
      },
      grants: { hosts: [traffic.host] },
      // Five pods must fit on two cores.
      resources: { requests: { cpu: "250m" } },
      env: { CONVEYOR_REMOVE_AFTER_MS: "60000" },
    };
    return new Site(cluster, routers, traffic);
  }

  /** The chart with its tokens, under other names than the manual's. */
  static async install(cluster: Cluster): Promise<Site> {
    const routers = new Routers("data", "shop", "shop-conveyor");
    const site = await Site.prepare(cluster, routers);
    await routers.upgrade();
    await routers.settled();
    return site;
  }

  /** Runs `work` under load, and checks the goal at the targets. */
  async expect(goal: Goal, work: () => Promise<void>): Promise<void> {
    const address = await this.routers.clientsAddress();
    const count = await this.traffic.during(address, work);
    const { failed, missing, repeated } = count;
    const summary = JSON.stringify({ ...count, failed: failed.length });
    console.log(`  ${goal}: ${summary}`);
    assertEquals(missing, 0, "missing rows");
    assert(repeated <= (goal === "crash" ? inFlightMax : 0), "repeated rows");
    if (goal === "planned") assertEquals(failed, [], "failed webhooks");
  }

  /** Upgrades the chart with further files for the routers. */
  addFiles(files: Record<string, string>, more: object = {}): Promise<void> {
    const pipelines = { ...this.routers.values.pipelines!, ...files };
    return this.routers.upgrade({ pipelines, ...more });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.traffic[Symbol.asyncDispose]();
  }
}
