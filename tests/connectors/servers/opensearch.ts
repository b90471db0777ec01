/** An OpenSearch node for one test. `.ci/servers/opensearch` installs it. */
import { cpSync, existsSync } from "node:fs";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { signalled } from "../../fixtures/process/signalled.ts";
import { until } from "../../fixtures/time/until.ts";
import { serversFolder } from "./server_program.ts";

const home = `${serversFolder}/opensearch`;
const nobody = 65_534;
const isRoot = Deno.uid() === 0;

export const openSearchMissing: string | undefined =
  existsSync(`${home}/installed`)
    ? undefined
    : "OpenSearch is not installed; run .ci/servers/opensearch";

export class OpenSearch implements AsyncDisposable {
  readonly port: number = freePort();
  readonly url: string = `http://127.0.0.1:${this.port}`;
  readonly #folder = Deno.makeTempDirSync({ prefix: "conveyor-opensearch-" });
  #process: Deno.ChildProcess;

  constructor() {
    const folder = this.#folder;
    // OpenSearch must run as an ordinary user, who needs a copy outside the home of root.
    cpSync(home, folder, { recursive: true });
    if (isRoot) {
      new Deno.Command("chown", { args: ["-R", `${nobody}`, folder] })
        .outputSync();
    }
    this.#process = this.#spawn();
  }

  /** Kills the node, and starts it with the same data. */
  async restart(): Promise<void> {
    signalled(this.#process, "SIGKILL");
    await this.#process.status;
    this.#process = this.#spawn();
    await this.ready();
  }

  #spawn(): Deno.ChildProcess {
    const folder = this.#folder;
    return new Deno.Command("java", {
      args: [
        ...["-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"],
        "-Djava.security.manager=allow",
        "-Dlog4j2.disable.jmx=true",
        `-Djava.io.tmpdir=${folder}`,
        `-Dopensearch.path.home=${folder}`,
        `-Dopensearch.path.conf=${folder}/config`,
        ...["-cp", `${folder}/lib/*`, "org.opensearch.bootstrap.OpenSearch"],
        "-Ediscovery.type=single-node",
        `-Epath.repo=${folder}/backups`,
        "-Enetwork.host=127.0.0.1",
        `-Ehttp.port=${this.port}`,
        `-Etransport.port=${freePort()}`,
        "-Ecluster.routing.allocation.disk.threshold_enabled=false",
      ],
      cwd: folder,
      ...isRoot && { uid: nobody, gid: nobody },
      stdin: "null",
      stdout: "null",
      stderr: "null",
    }).spawn();
  }

  ready(): Promise<void> {
    return until(() =>
      this.ask("GET", "_cluster/health").then(
        (text) => /"(green|yellow)"/.test(text),
        () => false,
      )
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
    signalled(this.#process, "SIGKILL");
    await this.#process.status;
    await Deno.remove(this.#folder, { recursive: true });
  }
}
