/**
 * Goal: the commands of docs/tasks/access.md set up two teams, and a cluster with full tokens changes over to them
 * without a lost record. Method: three routers and two sidecars as processes, under load. No leak checks: grpc-js may
 * still be dialling a process that is gone.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { AdminClient, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { pause } from "../../../lib/base/pause.ts";
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { pipelineThrough } from "../../fixtures/net/team_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import {
  runServer,
  ServerProcess,
} from "../../fixtures/process/server_process.ts";
import { numberOf, numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

const page = "docs/tasks/access.md";
const teams = ["shop", "hr"];
const unchecked = { sanitizeOps: false, sanitizeResources: false };

/** Processes that read their tokens from one folder, and can be started again with other flags. */
class Site extends AsyncDisposableStack {
  readonly #folder: string;
  readonly #addresses = freePorts(11).map((port) => `127.0.0.1:${port}`);
  readonly processes = new Map<string, ServerProcess>();
  readonly routers = this.#addresses.slice(0, 3).map((it) => `http://${it}`);

  constructor(folder: string) {
    super();
    this.#folder = folder;
  }

  async shell(script: string): Promise<void> {
    const options = { cwd: this.#folder, script: "clients/ctl/conveyor.ts" };
    const { code, stderr } = await runServer([], options, `set -e; ${script}`);
    assertEquals(code, 0, stderr);
  }

  token(name: string): string {
    return Deno.readTextFileSync(`${this.#folder}/${name}.token`).trim();
  }

  podUrl(team: string): string {
    return `http://${this.#addresses[9 + teams.indexOf(team)]}`;
  }

  async router(at: number, mode: string): Promise<void> {
    const [grpc, raft, http] = [0, 3, 6].map((n) => this.#addresses[at + n]!);
    const peers = [1, 2, 3].map((id) => `${id}=${this.#addresses[id + 2]}`);
    const router = await this.#restart(`router ${at}`, "server.ts", [
      ...["--node-id", `${at + 1}`, "--data-dir", `${this.#folder}/${at}`],
      ...["--listen-addr", grpc!, "--raft-addr", raft!, "--http-addr", http!],
      ...["--peers", peers.join(), ...this.#guard(mode, "node")],
    ]);
    await router.url();
  }

  async sidecar(team: string, store: string, mode: string, token: string) {
    const sidecar = await this.#restart(team, "lib/cli/sidecar_main.ts", [
      ...["--sidecar-id", `${team}-1`, "--listen-host", "127.0.0.1"],
      ...["--pod-ip", "127.0.0.1", "--cluster-endpoint", this.routers.join()],
      ...["--grpc-port", new URL(this.podUrl(team)).port],
      ...["--local-services", `${team}-web=source,${team}-store=sink@${store}`],
      ...["--producer-wait-ms", "0", ...this.#guard(mode, token)],
    ]);
    await sidecar.line("Sidecar registered");
  }

  /** The sum of `conveyor_calls_without_role_total` at the routers. */
  async refusals(): Promise<number> {
    let sum = 0;
    for (const address of this.#addresses.slice(6, 9)) {
      const headers = { authorization: `Bearer ${this.token("ada")}` };
      const text = await (await fetch(`http://${address}/metrics`, { headers }))
        .text();
      sum += Number(/^conveyor_calls_without_role_total (\d+)/m.exec(text)![1]);
    }
    return sum;
  }

  #guard(mode: string, token: string): string[] {
    return [
      ...["--tokens", mode, "--tokens-file", `${this.#folder}/tokens`],
      ...["--node-token-file", `${this.#folder}/${token}.token`],
    ];
  }

  async #restart(name: string, script: string, flags: readonly string[]) {
    this.processes.get(name)?.signal("SIGTERM");
    await this.processes.get(name)?.ended();
    const started = this.use(new ServerProcess(flags, { script }));
    this.processes.set(name, started);
    return started;
  }
}

/** A producer that pushes without a pause until it is stopped. A push that fails ends the test. */
class Load {
  acked = 0;
  readonly #stop = new AbortController();
  readonly #running: Promise<void>;

  constructor(source: SourceClient, first: number) {
    this.#running = (async () => {
      await using _ = source;
      while (!this.#stop.signal.aborted) {
        const payloads = numbers(10, first + this.acked);
        await source.push(payloads.map(({ payload }) => ({ payload })));
        this.acked += 10;
        await pause(20);
      }
    })();
  }

  async moves(): Promise<void> {
    const before = this.acked;
    await Promise.race([this.#running, until(() => this.acked > before + 20)]);
  }

  stop(): Promise<void> {
    this.#stop.abort();
    return this.#running;
  }
}

Deno.test(
  "the page sets up two teams, and a cluster under load changes over to their tokens",
  unchecked,
  () =>
    inFolder(async (folder) => {
      await using site = new Site(folder);
      const first = await blockUnder(page, "Your own files");
      await site.shell(first.split("conveyor serve")[0]!);
      const create = (name: string, role: string) =>
        site.shell(
          `conveyor token create ${name} --role ${role} --tokens-file tokens > ${name}.token`,
        );
      await create("all", "source");
      await Promise.all([0, 1, 2].map((at) => site.router(at, "required")));
      await using admin = await AdminClient.connect(site.routers, {
        bearerToken: site.token("ada"),
      });

      let isLimited = false;
      const running = await Promise.all(teams.map(async (team) => {
        const stored = new Set<number>();
        const { address } = site.use(
          await serveSink((record) => void stored.add(numberOf(record)), {
            address: "127.0.0.1:0",
            signals: false,
          }),
        );
        await site.sidecar(team, address, "required", "node");
        for (const id of [`${team}-web`, `${team}-far`]) {
          await admin.createPipeline(pipelineThrough(id, id, `${team}-store`));
        }
        const options = {
          bearerToken: () => site.token(isLimited ? `${team}-source` : "all"),
        };
        const sources = [
          await SourceClient.connectToSidecar(
            site.podUrl(team),
            `${team}-web`,
            options,
          ),
          await SourceClient.connect(site.routers, `${team}-far`, options),
        ];
        const loads = sources.map((source, at) => new Load(source, at * 1e6));
        return { team, address, stored, loads };
      }));
      const loads = running.flatMap(({ loads }) => loads);
      const allMove = () => Promise.all(loads.map((load) => load.moves()));
      const restartAll = async (
        mode: string,
        tokenOf: (team: string) => string,
      ) => {
        for (const at of [0, 1, 2]) await site.router(at, mode).then(allMove);
        for (const { team, address } of running) {
          await site.sidecar(team, address, mode, tokenOf(team)).then(allMove);
        }
      };
      await allMove();

      const ofTeam = await blockUnder(page, "Several teams");
      for (const team of teams) {
        await site.shell(
          ofTeam.replace("team=shop", `team=${team}`).replace(
            "--only",
            "--tokens-file tokens --only",
          ),
        );
      }
      await restartAll("optional", (team) => `${team}-sidecar`);
      isLimited = true;
      const asShop = (...words: string[]) =>
        ctl([...words, "--bearer-token", site.token("shop-operator")], {
          env: { CONVEYOR_ROUTER: site.routers[0]! },
        });
      await allMove();
      assertEquals(await site.refusals(), 0);
      assertEquals((await asShop("get", "hr-web")).code, 0);
      assertStringIncludes(
        await site.processes.get("router 0")!.line("served beyond its limits"),
        "shop-operator",
      );

      await restartAll("required", (team) => `${team}-sidecar`);
      await create("next", "node");
      const oldNode = site.token("node");
      const isKnown = async (token: string, router: string) =>
        (await ctl(["nodes", "--bearer-token", token], {
          env: { CONVEYOR_ROUTER: router },
        })).code === 0;
      for (const router of site.routers) {
        await until(() => isKnown(site.token("next"), router));
      }
      await site.shell("cp next.token node.token");
      await site.shell("sed -i '/ all$/d; / routers$/d' tokens");
      for (const router of site.routers) {
        await until(async () => !await isKnown(oldNode, router));
      }
      await allMove();
      await Promise.all(loads.map((load) => load.stop()));

      for (const { stored, loads } of running) {
        const sent = loads.flatMap(({ acked }, at) =>
          Array.from({ length: acked }, (_, n) => at * 1e6 + n)
        );
        assertEquals(stored, new Set(sent));
      }
      const { stdout } = await asShop("list");
      assert(stdout.includes("shop-web") && !stdout.includes("hr-"), stdout);
      assertStringIncludes(
        (await asShop("pause", "hr-web")).stderr,
        '"shop-operator" is limited to shop-*, but the call names "hr-web"',
      );
    }),
);
