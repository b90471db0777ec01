/** An OpenSearch node for one test. `.ci/servers/opensearch` installs it. */
import { existsSync } from "node:fs";
import { freePort } from "../../fixtures/process/free_ports.ts";
import {
  javaFlags,
  JavaServer,
  savedClasses,
  savingClasses,
} from "./java_server.ts";
import { ordinaryUser, output, serversFolder } from "./server_program.ts";
import { copyFolder, template } from "./template.ts";

const home = `${serversFolder}/opensearch`;

export const openSearchMissing: string | undefined =
  existsSync(`${home}/installed`)
    ? undefined
    : "OpenSearch is not installed; run .ci/servers/opensearch";

export class OpenSearch implements AsyncDisposable {
  readonly port: number = freePort();
  readonly url: string = `http://127.0.0.1:${this.port}`;
  readonly #folder = Deno.makeTempDirSync({ prefix: "conveyor-opensearch-" });
  #process: JavaServer | undefined;

  private constructor() {}

  static async start(): Promise<OpenSearch> {
    await using unlessStarted = new AsyncDisposableStack();
    const server = unlessStarted.use(new OpenSearch());
    await server.restart();
    unlessStarted.move();
    return server;
  }

  /** Kills the node if it runs, and starts it with the same data. */
  async restart(): Promise<void> {
    await this.#process?.kill();
    const copy = await template(home, javaFlags, OpenSearch.#fillTemplate);
    await this.#launch(copy, savedClasses(copy));
  }

  /** All nodes run from one copy of the program, which an ordinary user may read. */
  static async #fillTemplate(copy: string): Promise<void> {
    await copyFolder(home, copy);
    await handOver(copy);
    await using server = new OpenSearch();
    await server.#launch(copy, savingClasses(copy));
    await server.ask("POST", "first/_doc", { loads: "more classes" });
    await server.documents("first");
    await server.#process!.kill("SIGTERM");
  }

  async #launch(copy: string, classes: string): Promise<void> {
    const folder = this.#folder;
    await handOver(folder);
    this.#process = new JavaServer(folder, [
      classes,
      `-javaagent:${copy}/agent/opensearch-agent.jar`,
      "-XX:+AllowArchivingWithJavaAgent",
      "--add-opens=java.base/java.nio=ALL-UNNAMED",
      "-Dlog4j2.disable.jmx=true",
      `-Dopensearch.path.home=${copy}`,
      `-Dopensearch.path.conf=${copy}/config`,
      ...["-cp", `${copy}/lib/*`, "org.opensearch.bootstrap.OpenSearch"],
      "-Ediscovery.type=single-node",
      `-Epath.data=${folder}/data`,
      `-Epath.logs=${folder}/logs`,
      `-Epath.repo=${folder}/backups`,
      "-Enetwork.host=127.0.0.1",
      `-Ehttp.port=${this.port}`,
      `-Etransport.port=${freePort()}`,
      "-Ecluster.routing.allocation.disk.threshold_enabled=false",
    ], ordinaryUser);
    await this.#process.ready(async () =>
      /"(green|yellow)"/.test(await this.ask("GET", "_cluster/health"))
    );
  }

  async ask(method: string, path: string, body?: object): Promise<string> {
    const response = await fetch(`${this.url}/${path}`, {
      method,
      headers: { "content-type": "application/json" },
      body: body ? JSON.stringify(body) : null,
    });
    return await response.text();
  }

  /** The first hundred documents as JSON, sorted. */
  async documents(index: string): Promise<string[]> {
    await this.ask("POST", `${index}/_refresh`);
    const { hits } = JSON.parse(
      await this.ask("GET", `${index}/_search?size=100`),
    );
    return (hits?.hits ?? []).map((hit: { _source: object }) =>
      JSON.stringify(hit._source)
    ).sort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process?.kill();
    await Deno.remove(this.#folder, { recursive: true });
  }
}

async function handOver(folder: string): Promise<void> {
  if (!ordinaryUser) return;
  await output("chown", { args: ["-R", `${ordinaryUser.uid}`, folder] });
}
