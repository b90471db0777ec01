/** `redis` against a Redis server. An outage is a crash of the server. */
import { bytesOf } from "../../connectors/direct_stage.ts";
import { redisMissing, RedisServer } from "../../connectors/servers/redis.ts";
import { accept } from "../acceptance/accept.ts";
import type { Place } from "../acceptance/subject.ts";

const password = "lovelace";

function placeOf(server: RedisServer, stream: string): Place {
  return {
    options: { url: server.url, stream },
    outage: server,
    login: { password, options: { username: "ada", password } },
  };
}

const tooManyFields = Object.fromEntries(
  Array.from({ length: 2_000 }, (_, at) => [`field${at}`, "x"]),
);

accept({
  connector: "redis",
  missing: redisMissing,
  start: () =>
    RedisServer.start(
      `user ada on >${password} ~* +@all`,
      "proto-max-bulk-len 1mb",
    ),
  source: {
    exempt: {
      "unreadable input": "the source does not read the payloads",
      "busy partition": "a stream is one partition",
    },
    open: ({ name }, server) => ({
      ...placeOf(server, name),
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
    }),
  },
  sink: {
    open: ({ name }, server) => ({
      ...placeOf(server, name),
      read: async () =>
        (await server.entries(name)).map((fields) =>
          fields[fields.indexOf("payload") + 1]!
        ),
      repeats: "dropped",
      unexplained: {
        row: "x".repeat(1_100_000),
        reason: /did not take a batch/,
      },
      bad: {
        record: { payload: bytesOf("wide"), metadata: tooManyFields },
        reason: /fields/,
      },
    }),
  },
});
