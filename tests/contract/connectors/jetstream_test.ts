/** The durable buffer against a NATS server. Each side is tested with the other side in its pipeline. */
import { bufferWriter } from "../../../lib/connectors/jetstream/definition.ts";
import { driver } from "../../../lib/connectors/jetstream/sink.ts";
import {
  natsLogin,
  natsMissing,
  NatsServer,
  natsUsers,
} from "../../fixtures/servers/nats.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { accept } from "../acceptance/accept.ts";
import type { Place } from "../acceptance/subject.ts";

function placeOf(
  server: NatsServer,
  stream: string,
  partitions: number,
): Place {
  return {
    options: {
      servers: [server.address],
      stream,
      partitions,
      max_bytes: 64 * 1024 * 1024,
    },
    outage: server,
    login: { password: natsLogin.password, options: natsLogin },
  };
}

accept({
  connector: "jetstream",
  missing: natsMissing,
  start: () => NatsServer.start(`${natsUsers}\nmax_payload: 200000`),
  source: {
    exempt: {
      "end of input":
        "it needs a source before it: see tests/integration/once/servers_test.ts",
      "unreadable input": "the source does not read the payloads",
    },
    open(trial, server, { partitions = 1 }) {
      const place = placeOf(server, trial.name, partitions);
      const putWithoutRouter = async (
        rows: readonly string[],
        pipelineId?: string,
      ) => {
        await using sink = await openSink(
          driver,
          optionsOf(bufferWriter, place.options),
          stageOf(pipelineId),
        );
        await sink.write(rows);
      };
      return {
        ...place,
        put: (rows) =>
          trial.push(rows.map((row) => ({ payload: bytesOf(row) }))),
        putWithoutRouter,
        lag: {
          unit: "batches",
          figure: () =>
            server.use(async ({ manager }) =>
              (await manager.streams.info(trial.name)).state.messages
            ),
          knowsSettled: true,
          resumes: () =>
            server.use(async ({ manager }) => {
              const { state } = await manager.streams.info(trial.name);
              return new RegExp(`^after batch ${state.last_seq} of the buffer`);
            }),
        },
        async lose(rows) {
          await putWithoutRouter(rows, trial.id);
          await server.use(({ manager }) => manager.streams.delete(trial.name));
        },
      };
    },
  },
  sink: {
    exempt: {
      "shared target": "a stream is the buffer of one pipeline",
      "tombstone": "a buffer keeps the whole record",
      "unknown failure": "a stream does not look at the payloads",
    },

    open: ({ name, receiver }, server) => ({
      ...placeOf(server, name, 4),
      read: () => receiver.rows,
      lags: true,
      repeats: "kept",
      bad: {
        record: { payload: new Uint8Array(300_000) },
        reason: /max_payload/,
      },
    }),
  },
});
