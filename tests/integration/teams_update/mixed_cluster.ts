/** Three routers and their sidecars, as processes of the tenth release or of this version. Each has its own tokens file. */
import { writeFileSync } from "node:fs";
import { assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { tokenKey } from "../../../lib/net/access/tokens_file.ts";
import type { GetClusterStatusResponse } from "../../../proto/messages/router.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import {
  type Ended,
  ServerProcess,
  type ServerProcessOptions,
} from "../../fixtures/process/server_process.ts";
import { packageOf } from "../../fixtures/releases/released_source.ts";
import {
  RouterCluster,
  type RouterNode,
} from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";
import { deno } from "../../update/rolling_update.ts";

/** The first word of each line of the tokens file, by the token's name. */
const grants = {
  node: "node",
  admin: "operator",
  producer: "source",
  oncall: "operator:shop-*",
  pods: "sidecar:shop-*",
  anyPod: "sidecar",
};

export type TokenName = keyof typeof grants;
export type Version = "released" | "present";

/** The tokens that the release can read. */
export const oldTokens: readonly TokenName[] = ["node", "admin", "producer"];
export const allTokens: readonly TokenName[] = [...oldTokens, "oncall", "pods"];

export function as(name: TokenName): { readonly bearerToken: string } {
  return { bearerToken: `token-of-${name}` };
}

export interface PodPlan {
  readonly version: Version;
  readonly token: TokenName;
  /** The lines of its tokens file. */
  readonly known: readonly TokenName[];
  /** @default all routers */
  readonly routers?: readonly string[];
}

export interface Pod {
  readonly id: string;
  /** It stays the same over restarts. */
  readonly url: string;
  readonly services: string;
}

export class MixedCluster implements AsyncDisposable {
  readonly folder: string;
  readonly versions: Readonly<Record<Version, ServerProcessOptions>>;
  #routers!: RouterCluster;
  readonly #sidecars = new Map<Pod, ServerProcess>();

  private constructor(folder: string, released: string) {
    this.folder = folder;
    this.versions = {
      released: { deno, package: released },
      present: { deno },
    };
  }

  /** Starts routers of the release that require tokens. */
  static async start(folder: string): Promise<MixedCluster> {
    const cluster = new MixedCluster(folder, await packageOf("39ed5f10"));
    for (const name of Object.keys(grants) as TokenName[]) {
      writeFileSync(`${folder}/${name}.token`, as(name).bearerToken);
    }
    cluster.#routers = await RouterCluster.start(
      3,
      cluster.versions.released,
      (id) => cluster.accessFlags(`${id}`, "node", oldTokens),
    );
    return cluster;
  }

  get nodes(): readonly RouterNode[] {
    return this.#routers.nodes;
  }

  get urls(): string[] {
    return this.#routers.urls;
  }

  /** Writes the tokens file of `owner`, and returns the flags for it. */
  accessFlags(
    owner: string,
    token: TokenName,
    known: readonly TokenName[],
  ): string[] {
    return [
      ...["--tokens-file", this.writeTokens(owner, known)],
      ...["--node-token-file", `${this.folder}/${token}.token`],
    ];
  }

  writeTokens(owner: string | number, known: readonly TokenName[]): string {
    const file = `${this.folder}/${owner}.tokens`;
    const lines = known.map((name) =>
      `${grants[name]} ${tokenKey(as(name).bearerToken)} ${name}\n`
    );
    writeFileSync(file, lines.join(""));
    return file;
  }

  /** Changes the tokens file of a running router, and returns the line that it logs about that. */
  async reload(node: RouterNode, known: readonly TokenName[]): Promise<string> {
    const { process } = node, from = process.lines.length;
    this.writeTokens(node.id, known);
    process.signal("SIGHUP");
    const find = () =>
      process.lines.slice(from).find((it) => /Tokens (not )?reloaded/.test(it));
    await until(() => find() !== undefined);
    return find()!;
  }

  async restart(
    node: RouterNode,
    version: Version,
    known: readonly TokenName[],
  ): Promise<void> {
    if (node.runs) assertEquals(await node.stop(), 0);
    this.writeTokens(node.id, known);
    node.start(this.versions[version]);
    await node.ready();
  }

  pod(id: string, ...services: string[]): Pod {
    const url = `http://127.0.0.1:${freePorts(1)[0]}`;
    return { id, url, services: services.join() };
  }

  /** Stops the running sidecar of a pod gracefully, and starts a new sidecar. */
  async startSidecar(pod: Pod, plan: PodPlan): Promise<ServerProcess> {
    const { version, token, known, routers = this.urls } = plan;
    const before = this.#sidecars.get(pod);
    before?.signal("SIGTERM");
    assertEquals(await before?.ended() ?? 0, 0);
    const sidecar = new ServerProcess([
      ...["--sidecar-id", pod.id, "--cluster-endpoint", routers.join()],
      ...["--listen-host", "127.0.0.1", "--grpc-port", new URL(pod.url).port],
      ...["--local-services", pod.services],
      ...this.accessFlags(pod.id, token, known),
    ], { ...this.versions[version], script: "lib/sidecar/main.ts" });
    this.#sidecars.set(pod, sidecar);
    return sidecar;
  }

  sidecarOf(pod: Pod): ServerProcess {
    return this.#sidecars.get(pod)!;
  }

  async killSidecar(pod: Pod): Promise<void> {
    await this.sidecarOf(pod)[Symbol.asyncDispose]();
    this.#sidecars.delete(pod);
  }

  ctl(token: TokenName, url: string, words: string): Promise<Ended> {
    return ctl([
      ...words.split(" "),
      ...["--router", url, "--bearer-token", as(token).bearerToken],
    ]);
  }

  async statusAt({ url }: RouterNode): Promise<GetClusterStatusResponse> {
    await using admin = await AdminClient.connect(url, as("admin"));
    return await admin.clusterStatus();
  }

  /** The last log lines of each process that runs. */
  get logs(): string {
    const named = [
      ...this.nodes.filter(({ runs }) => runs)
        .map(({ id, process }) => [`router ${id}`, process] as const),
      ...this.#sidecars.entries().map(([{ id }, it]) => [id, it] as const),
    ];
    return named.flatMap(([name, { lines }]) =>
      lines.slice(-15).map((line) => `${name}: ${line}`)
    ).join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const pod of this.#sidecars.keys()) await this.killSidecar(pod);
    await this.#routers[Symbol.asyncDispose]();
  }
}
