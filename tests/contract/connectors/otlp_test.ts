/** `otlp` against a Python server with OpenTelemetry's own messages. A row is the name of a span. */
import { exportMethod } from "../../../lib/connectors/otlp/protocol.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { WireReader } from "../../../proto/wire.ts";
import { WireWriter } from "../../../proto/wire_writer.ts";
import {
  pythonMissing,
  PythonServer,
} from "../../fixtures/servers/python_server.ts";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { accept } from "../acceptance/accept.ts";
import { chunksOf, linesOf } from "../acceptance/rows.ts";
import type { FaultyTarget } from "../acceptance/subject.ts";

const password = "lovelace";
const headers = { authorization: `Bearer ${password}` };
const tagOf = (field: number): number => field << 3 | 2;

/** A request with one resource and one scope. */
function requestOf(names: readonly string[]): Uint8Array {
  const writer = new WireWriter().uint32(tagOf(1)).fork().uint32(tagOf(2))
    .fork();
  for (const name of names) {
    writer.uint32(tagOf(2)).fork().uint32(tagOf(5)).string(name).ldelim();
  }
  return writer.ldelim().ldelim().finish().slice();
}

/** The names in a request of `requestOf`, which lie four messages deep. */
function namesIn(message: Uint8Array, depth = 4): string[] {
  if (depth === 0) return [textOf(message)];
  const names: string[] = [];
  for (const reader = new WireReader(message); reader.pos < message.length;) {
    reader.tag();
    names.push(...namesIn(reader.bytes(), depth - 1));
  }
  return names;
}

function targetOf(server: PythonServer, more?: object): FaultyTarget {
  const { folder } = server;
  Deno.writeTextFileSync(`${folder}/spans`, "");
  return {
    options: { url: server.url, signal: "traces", ...more },
    outage: server,
    login: { password, options: { headers } },
    payloadOf: (row) => requestOf([row]),
    read: () => linesOf(Deno.readTextFileSync(`${folder}/spans`)),
    repeats: "kept",
    unexplained: { row: "odd", reason: /exporter has crashed/ },
    bad: { record: { payload: requestOf(["old"]) }, reason: /too old/ },
    failNext: (writes) =>
      Deno.writeFileSync(`${folder}/failures`, new Uint8Array(writes)),
    lockOut: {
      kill: () => Deno.writeTextFile(`${folder}/locked`, ""),
      restart: () => Deno.remove(`${folder}/locked`),
    },
  };
}

const exempt = {
  "lag": "the senders keep their backlog",
  "gap": "a sender repeats what was not acknowledged",
  "resume at any cursor": "a port has no cursor",
  "outage": "the source is the server",
  "busy partition": "a port has no partitions",
};

accept({
  connector: "otlp",
  missing: pythonMissing,
  async start() {
    const server = new PythonServer("otlp_server.py", "1000000");
    await server.restart();
    return server;
  },
  source: {
    exempt: {
      ...exempt,
      "unreadable input": "the source does not read the payloads",
    },
    open(trial) {
      const listen = `127.0.0.1:${freePort()}`;
      const send = async (rows: readonly string[]): Promise<void> => {
        const channel = await Channel.open(`http://${listen}`, {
          metadata: headers,
        });
        await channel.unary(exportMethod("traces"), requestOf(rows)).finally(
          () => channel.close(),
        );
      };
      return {
        options: { listen },
        login: { password, options: { token: password } },
        listens: true,
        newKeys: "an OTLP request has no id",
        rowsIn: namesIn,
        async put(rows) {
          for (const chunk of chunksOf(rows, 500)) {
            await trial.until(() => send(chunk).then(() => true, () => false));
          }
        },
      };
    },
  },
  sink: { open: (_trial, server) => targetOf(server) },
  faults: {
    exempt: { "slow batch": "each record is a request of its own" },
    open: (_trial, server) => targetOf(server),
  },
});

const overHttp = { protocol: "http/protobuf" };

accept({
  connector: "otlp",
  variant: "over HTTP, split",
  missing: pythonMissing,
  async start() {
    const server = new PythonServer("otlp_server.py", "http");
    await server.restart();
    return server;
  },
  source: {
    exempt: { ...exempt, "unreadable input": "a request has no lines" },
    open(trial) {
      const listen = `127.0.0.1:${freePort()}`;
      const send = async (rows: readonly string[]): Promise<boolean> => {
        const answer = await fetch(`http://${listen}/v1/traces`, {
          method: "POST",
          headers: { ...headers, "content-type": "application/x-protobuf" },
          body: requestOf(rows) as BodyInit,
        });
        return (await answer.bytes()).length === 0 && answer.ok;
      };
      return {
        options: { listen, protocol: "http", split: true },
        login: { password, options: { token: password } },
        listens: true,
        rowsIn: (payload) => [JSON.parse(textOf(payload)).name],
        async put(rows) {
          for (const chunk of chunksOf(rows, 500)) {
            await trial.until(() => send(chunk).catch(() => false));
          }
        },
      };
    },
  },
  sink: { open: (_trial, server) => targetOf(server, overHttp) },
});
