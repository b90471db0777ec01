/** Three routers, a database, and a Prometheus that watches the routers. */
import { createHmac } from "node:crypto";
import { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { Prometheus } from "../../fixtures/servers/prometheus.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import {
  RouterCluster,
  type RouterNode,
} from "../../fixtures/routers/router_cluster.ts";

export class Site extends AsyncDisposableStack {
  cluster!: RouterCluster;
  postgres!: PostgresServer;
  prometheus!: Prometheus;
  readonly #metrics = freePorts(3).map((port) => `127.0.0.1:${port}`);
  readonly #hooks = freePorts(3).map((port) => `127.0.0.1:${port}`);

  async start(): Promise<void> {
    this.postgres = this.use(await PostgresServer.start());
    this.cluster = this.use(
      await RouterCluster.start(3, (id) => this.#optionsOf(id), (id) => [
        ...["--http-addr", this.#metrics[id - 1]!],
        ...["--connector-env", "HOOKS"],
      ]),
    );
    this.prometheus = this.use(await Prometheus.start(this.#metrics));
  }

  async startRouter(node: RouterNode): Promise<void> {
    node.start(this.#optionsOf(node.id));
    await node.ready();
  }

  /** Applies a pipeline from the stage `in` to the stage `out`. */
  apply(id: string, source: object, sink: object, edge = {}): Promise<void> {
    return this.cluster.apply(JSON.stringify({
      id,
      enabled: true,
      stages: [{ id: "in", ...source }, { id: "out", ...sink }],
      edges: [{ from_stage: "in", to_stage: "out", ...edge }],
    }));
  }

  /** Posts to the address `HOOKS` of a router. Resolves with the status, or with 0 if nothing listens. */
  async post(id: number, secret?: string, path = ""): Promise<number> {
    const body = "{}";
    const headers: HeadersInit = secret
      ? { "x-sign": createHmac("sha256", secret).update(body).digest("hex") }
      : {};
    const url = `http://${this.#hooks[id - 1]}/${path}`;
    const response = await fetch(url, { method: "POST", body, headers })
      .catch(() => undefined);
    await response?.body?.cancel();
    return response?.status ?? 0;
  }

  /** The alerts of a query, such as "StageStuck orders out". */
  async alerts(query: string): Promise<string[]> {
    return (await this.prometheus.query(query)).map((labels) => {
      const { alertname, kind, pipeline, stage } = labels;
      const name = alertname!.replace("Conveyor", "");
      return [name === "Problem" ? kind : name, pipeline, stage].join(" ")
        .trim();
    }).sort();
  }

  #optionsOf(id: number) {
    return { deno: onLoopback, env: { HOOKS: this.#hooks[id - 1]! } };
  }
}
