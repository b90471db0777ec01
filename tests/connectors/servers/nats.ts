/** A NATS server with JetStream for one test. `.ci/servers/nats` installs it. */
import { cpSync } from "node:fs";
import type { StreamState } from "@nats-io/jetstream";
import {
  type Nats,
  natsConnection,
} from "../../../lib/connectors/nats/connection.ts";
import type { ConnectionOptions } from "../../../lib/connectors/nats/definition.ts";
import { freePort, freePorts } from "../../fixtures/process/free_ports.ts";
import { findProgram, ServerProgram, serversFolder } from "./server_program.ts";

const program = findProgram("nats-server", `${serversFolder}/nats`);

/** The reason why the server cannot run, or undefined. */
export const natsMissing: string | undefined = program
  ? undefined
  : "NATS is not installed; run .ci/servers/nats";

/** Settings for a server that accepts `natsLogin`, and clients without a login. */
export const natsUsers = `no_auth_user: guest
  authorization { users: [{ user: ada, password: lovelace }, { user: guest }] }`;
export const natsLogin = { username: "ada", password: "lovelace" };

export class NatsServer extends ServerProgram {
  readonly port: number;
  readonly address: string;
  readonly monitoring: string;

  /** `settings` are further lines of the configuration, and `jetstream` of its block for JetStream. */
  static async start(
    settings = "",
    syncInterval = "always",
    jetstream = "",
  ): Promise<NatsServer> {
    const server = new NatsServer(
      freePort(),
      freePort(),
      settings,
      `sync_interval: "${syncInterval}"\n${jetstream}`,
    );
    await server.restart();
    return server;
  }

  /** Three servers, which `stack` disposes of. */
  static cluster(stack: AsyncDisposableStack): Promise<NatsServer[]> {
    const ports = freePorts(3);
    const routes = JSON.stringify(
      ports.map((port) => `nats://127.0.0.1:${port}`),
    );
    return Promise.all(
      ports.map(async (port) =>
        stack.use(
          await NatsServer.start(
            `cluster { name: test, listen: "127.0.0.1:${port}", routes: ${routes} }`,
          ),
        )
      ),
    );
  }

  private constructor(
    port: number,
    httpPort: number,
    settings: string,
    jetstream: string,
  ) {
    super(
      [program!, "--config"],
      `server_name: n${port}
      listen: "127.0.0.1:${port}"
      http: "127.0.0.1:${httpPort}"
      jetstream { store_dir: data, ${jetstream}
      }
      ${settings}\n`,
    );
    this.port = port;
    this.address = `127.0.0.1:${port}`;
    this.monitoring = `http://127.0.0.1:${httpPort}`;
  }

  restart(): Promise<void> {
    return this.launch(async () => {
      const response = await fetch(`${this.monitoring}/healthz`);
      return (await response.json()).status === "ok";
    });
  }

  /** Runs `work` with a connection of its own. */
  async use<T>(work: (nats: Nats) => Promise<T>): Promise<T> {
    const servers: readonly string[] = [this.address];
    await using connection = natsConnection({ servers } as ConnectionOptions);
    return await connection.use(work);
  }

  state(stream: string): Promise<StreamState> {
    return this.use(async ({ manager }) =>
      (await manager.streams.info(stream)).state
    );
  }

  streams(): Promise<string[]> {
    return this.use(({ manager }) => manager.streams.names().next());
  }

  /** Copies the data. The returned function sets the server back to that copy. */
  async backUp(): Promise<() => Promise<void>> {
    const data = `${this.folder}/data`;
    await this.kill();
    cpSync(data, `${data}.copy`, { recursive: true });
    await this.restart();
    return async () => {
      await this.kill();
      await Deno.remove(data, { recursive: true });
      await Deno.rename(`${data}.copy`, data);
      await this.restart();
    };
  }
}

/** The server of a cluster that leads a stream. */
export async function leaderOf(
  servers: readonly NatsServer[],
  stream: string,
): Promise<NatsServer> {
  const { cluster } = await servers[0]!.use(({ manager }) =>
    manager.streams.info(stream)
  );
  return servers.find(({ port }) => `n${port}` === cluster!.leader)!;
}
