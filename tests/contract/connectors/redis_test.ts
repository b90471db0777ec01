/**
 * `redis` against a Redis server. An outage is a crash of the server. With `-- cluster source sink`,
 * the same situations also run against a cluster, through a node that does not have the stream.
 */
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";
import { RedisCluster } from "../../fixtures/servers/redis_cluster.ts";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { accept } from "../acceptance/accept.ts";
import type { Place, Subject } from "../acceptance/subject.ts";

const password = "lovelace";

function placeOf(server: RedisServer, url: string, stream: string): Place {
  return {
    options: { url, stream },
    outage: server,
    login: { password, options: { username: "ada", password } },
  };
}

const tooManyFields = Object.fromEntries(
  Array.from({ length: 2_000 }, (_, at) => [`field${at}`, "x"]),
);

const settings = [
  `user ada on >${password} ~* +@all`,
];

/** `find` gives the server that has a stream, and the URL for the pipeline. */
const rolesOf = <Servers>(
  find: (servers: Servers, stream: string) => Promise<[RedisServer, string]>,
): Pick<Subject<Servers>, "source" | "sink"> => ({
  source: {
    exempt: {
      "unreadable input": "the source does not read the payloads",
      "busy partition": "a stream is one partition",
    },
    open: async ({ name }, servers) => {
      const [server, url] = await find(servers, name);
      return {
        ...placeOf(server, url, name),
        knowsTimes: true,
        lag: {
          unit: "entries",
          figure: () => server.use((redis) => redis.xlen(name)),
          resumes: () =>
            server.use(async (redis) => {
              const [last] = await redis.xrevrange(name, "+", "-", "COUNT", 1);
              return new RegExp(`^after entry ${last![0]}$`);
            }),
        },
        lose: (rows) =>
          server.use((redis) =>
            redis.multi(
              rows.map((
                row,
              ) => ["xadd", name, "MAXLEN", "0", "*", "payload", row]),
            ).exec()
          ),
        put: (rows) =>
          server.use((redis) =>
            redis.multi(rows.map((row) => ["xadd", name, "*", "payload", row]))
              .exec()
          ),
      };
    },
  },
  sink: {
    exempt: { "unknown failure": "each error of one entry is a refusal" },
    open: async ({ name }, servers) => {
      const [server, url] = await find(servers, name);
      return {
        ...placeOf(server, url, name),
        read: async () =>
          (await server.entries(name)).map((fields) =>
            fields[fields.indexOf("payload") + 1]!
          ),
        tombstones: async () =>
          (await server.entries(name)).filter((fields) =>
            fields.includes("metadata.kafka.tombstone")
          ).length,
        repeats: "dropped",
        bad: {
          record: { payload: bytesOf("wide"), metadata: tooManyFields },
          reason: /fields/,
        },
      };
    },
  },
});

accept({
  connector: "redis",
  missing: redisMissing,
  start: () => RedisServer.start(...settings),
  ...rolesOf((server: RedisServer) => Promise.resolve([server, server.url])),
});

if (Deno.args.includes("cluster")) {
  accept({
    connector: "redis",
    variant: "on a cluster",
    missing: redisMissing,
    start: () => RedisCluster.start(...settings),
    ...rolesOf(async (cluster: RedisCluster, stream) => [
      await cluster.ownerOf(stream),
      cluster.nodes.at(-1)!.url,
    ]),
  });
}
