/** A Redis server for one test. `.ci/servers/redis` installs it. */
import { cpSync } from "node:fs";
import type { Redis } from "ioredis";
import { nodeConnection } from "../../../lib/connectors/redis/connection.ts";
import type { RedisOptions } from "../../../lib/connectors/redis/definition.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { findProgram, ServerProgram } from "./server_program.ts";

const program = findProgram("redis-server");

/** The reason why the server cannot run, or undefined. */
export const redisMissing: string | undefined = program
  ? undefined
  : "Redis is not installed; run .ci/servers/redis";

export class RedisServer extends ServerProgram {
  readonly port: number;
  readonly address: string;
  readonly url: string;

  /** The password of the default user, from the line `requirepass`. */
  readonly password: string | undefined;

  /** `settings` are further lines of the configuration. */
  static async start(...settings: readonly string[]): Promise<RedisServer> {
    const server = new RedisServer(freePort(), settings);
    await server.restart();
    return server;
  }

  /** A Sentinel that decides alone about the primary with this name. */
  static async sentinel(
    name: string,
    { port }: RedisServer,
  ): Promise<RedisServer> {
    const settings = [`sentinel monitor ${name} 127.0.0.1 ${port} 1`];
    const server = new RedisServer(freePort(), settings, [
      "sh",
      "-c",
      'exec "$0" "$1" --sentinel',
      program!,
    ]);
    await server.restart();
    return server;
  }

  private constructor(
    port: number,
    settings: readonly string[],
    command = [program!],
  ) {
    super(
      command,
      [
        "bind 127.0.0.1",
        `port ${port}`,
        "appendonly yes",
        "appendfsync always",
        ...settings,
      ].join("\n"),
    );
    this.port = port;
    this.password = /^requirepass (.*)/m.exec(settings.join("\n"))?.[1];
    this.address = `127.0.0.1:${port}`;
    this.url = `redis://${this.address}`;
  }

  restart(): Promise<void> {
    return this.launch(async () =>
      await this.use((redis) => redis.ping()) === "PONG"
    );
  }

  /** Runs `work` with a connection of its own. */
  async use<T>(work: (redis: Redis) => Promise<T>): Promise<T> {
    await using connection = nodeConnection(
      { url: this.url, password: this.password } as RedisOptions,
      this.address,
    );
    return await connection.use(work);
  }

  /** Copies the data. The returned function sets the server back to that copy. */
  backUp(): () => Promise<void> {
    const data = `${this.folder}/appendonlydir`;
    cpSync(data, `${data}.copy`, { recursive: true });
    return async () => {
      await this.kill();
      await Deno.remove(data, { recursive: true });
      await Deno.rename(`${data}.copy`, data);
      await this.restart();
    };
  }

  /** The names and values of each entry of a stream. */
  async entries(stream: string): Promise<string[][]> {
    const entries = await this.use((redis) => redis.xrange(stream, "-", "+"));
    return entries.map(([, fields]) => fields);
  }
}
