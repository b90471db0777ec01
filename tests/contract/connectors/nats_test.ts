/** `nats` against a NATS server. An outage is a crash of the server. */
import {
  natsLogin,
  natsMissing,
  NatsServer,
  natsUsers,
} from "../../fixtures/servers/nats.ts";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";
import { accept } from "../acceptance/accept.ts";
import { chunksOf, rowOf } from "../acceptance/rows.ts";
import type { Place } from "../acceptance/subject.ts";

const users = natsUsers.replace(
  "user: guest }",
  'user: guest, permissions: { publish: { deny: "*.-7" } } }',
);

async function placeOf(
  server: NatsServer,
  name: string,
  options: object,
): Promise<Place> {
  await server.use(({ manager }) =>
    manager.streams.add({
      name,
      subjects: [name, `${name}.*`],
      max_msg_size: 200_000,
    })
  );
  return {
    options: { servers: [server.address], ...options },
    outage: server,
    login: { password: natsLogin.password, options: natsLogin },
  };
}

accept({
  connector: "nats",
  missing: natsMissing,
  start: () => NatsServer.start(users, "2m"),
  source: {
    exempt: {
      "unreadable input": "the source does not read the payloads",
      "busy partition": "a stream is one partition",
    },
    open: async ({ name }, server) => ({
      ...await placeOf(server, name, { stream: name }),
      knowsTimes: true,
      lag: {
        unit: "messages",
        figure: () =>
          server.use(async ({ manager }) =>
            (await manager.streams.info(name)).state.messages
          ),
        resumes: (rows) =>
          new RegExp(`^after message ${rows} of stream ${name}, stored 2`),
      },
      lose: (rows) =>
        server.use(async ({ client, manager }) => {
          for (const row of rows) await client.publish(name, row);
          await manager.streams.purge(name);
        }),
      put: (rows) =>
        server.use(async ({ client }) => {
          for (const chunk of chunksOf(rows, 500)) {
            await Promise.all(chunk.map((row) => client.publish(name, row)));
          }
        }),
    }),
  },
  sink: {
    open: async ({ name }, server) => ({
      ...await placeOf(server, name, { subject: name }),
      read: () =>
        server.use(async ({ manager: { streams } }) => {
          const { messages: length } = (await streams.info(name)).state;
          const messages = await Promise.all(
            Array.from(
              { length },
              (_, at) => streams.getMessage(name, { seq: at + 1 }),
            ),
          );
          return messages.map((message) => textOf(message!.data));
        }),
      tombstones: () =>
        server.use(async ({ manager: { streams } }) => {
          const message = await streams.getMessage(name, { seq: 2 });
          return message!.header.get("kafka.tombstone") === "true" ? 1 : 0;
        }),
      repeats: "dropped",
      bad: {
        record: { payload: new Uint8Array(300_000) },
        reason: /size exceeds/,
      },
      unexplained: {
        row: rowOf(-7),
        reason: /may not publish/,
        options: { subject_suffix: "json.n" },
      },
    }),
  },
});
