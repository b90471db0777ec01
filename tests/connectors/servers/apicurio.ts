/** The schema registry Apicurio, in memory. `.ci/servers/registry` installs it. */
import { existsSync } from "node:fs";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { ServerProgram, serversFolder } from "./server_program.ts";

const home = `${serversFolder}/registry`;

/** Has Confluent's client. */
export const confluentPython = `${home}/python/bin/python`;

export const apicurioMissing: string | undefined =
  existsSync(`${home}/installed`)
    ? undefined
    : "Apicurio is not installed; run .ci/servers/registry";

export class Apicurio extends ServerProgram {
  readonly url: string;

  constructor(port: number = freePort()) {
    super([
      ...["java", "-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"],
      ...["-Dquarkus.http.host=127.0.0.1", `-Dquarkus.http.port=${port}`],
      ...["-jar", `${home}/apicurio.jar`],
    ], "");
    this.url = `http://127.0.0.1:${port}/apis/ccompat/v6`;
  }

  restart(): Promise<void> {
    return this.launch(async () =>
      Array.isArray(await (await fetch(`${this.url}/subjects`)).json())
    );
  }
}
