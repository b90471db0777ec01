import { Buffer } from "node:buffer";
import { once } from "node:events";
import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { gzipSync } from "node:zlib";
import { assertEquals } from "@std/assert";
import { asConveyorError, Code } from "../../../../../lib/base/errors.ts";
import { callUnary } from "../../../../../lib/core/net/call.ts";
import { createServer } from "../../../../../lib/core/net/http2/server.ts";
import { grpc } from "../../../../../lib/core/net/runtime/grpc.ts";
import { ownConnection } from "../../../../../lib/core/net/runtime/own_connections.ts";

const bytesMax = 1_000;

function frameOf(flag: number, message: Uint8Array): Uint8Array {
  const frame = Buffer.concat([Buffer.of(flag, 0, 0, 0, 0), message]);
  frame.writeUInt32BE(message.length, 1);
  return frame;
}

const plain = frameOf(0, Buffer.from("answer"));
const zipped = frameOf(1, gzipSync("answer"));

const cases:
  readonly (readonly [string, readonly Uint8Array[], string | Code])[] = [
    ["a message", [plain], "answer"],
    ["a compressed message", [zipped], "answer"],
    ["no message", [], Code.Unimplemented],
    ["two messages", [plain, plain], Code.Unimplemented],
    ["two compressed messages", [zipped, zipped], Code.Unimplemented],
    ["a damaged message", [frameOf(1, Buffer.from("answer"))], Code.Internal],
    [
      "a large message",
      [frameOf(0, Buffer.alloc(bytesMax + 1))],
      Code.ResourceExhausted,
    ],
    ["a message that is large once decompressed", [
      frameOf(1, gzipSync(Buffer.alloc(bytesMax + 1))),
    ], Code.ResourceExhausted],
  ];

async function outcomeOf(client: grpc.Client): Promise<string | Code> {
  const attempt = {
    path: "/Service/Method",
    metadata: new grpc.Metadata(),
    options: { deadline: Date.now() + 60_000 },
    signals: [],
  };
  const answer = await callUnary(client, attempt, Uint8Array.of(1)).catch(
    asConveyorError,
  );
  if (answer instanceof Error) return answer.code;
  assertEquals(Object.keys(answer.header), ["content-type"]);
  assertEquals(answer.trailer, { note: ["last"] });
  return new TextDecoder().decode(answer.message);
}

for (const [name, frames, expected] of cases) {
  Deno.test(`a direct call treats ${name} as the layers of grpc-js do`, async () => {
    const requests: IncomingHttpHeaders[] = [];
    const server = createServer({}).listen(0, "127.0.0.1");
    server.on(
      "stream",
      (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
        requests.push({
          ...headers,
          "grpc-timeout": headers["grpc-timeout"]!.at(-1),
        });
        stream.respond(
          {
            ":status": 200,
            "content-type": "application/grpc",
            "grpc-encoding": "gzip",
          },
          { waitForTrailers: true },
        );
        stream.on(
          "wantTrailers",
          () => stream.sendTrailers({ "grpc-status": 0, note: "last" }),
        );
        for (const frame of frames) {
          stream.write(frame);
        }
        stream.end();
      },
    );
    await once(server, "listening");
    const client = new grpc.Client(
      `127.0.0.1:${(server.address() as AddressInfo).port}`,
      grpc.credentials.createInsecure(),
      {
        ...ownConnection,
        "grpc.max_receive_message_length": bytesMax,
        "grpc.use_local_subchannel_pool": 1,
      },
    );
    // The first call waits for the connection in the layers.
    assertEquals(await outcomeOf(client), expected);
    client.getChannel().createCall = () => {
      throw new Error("the call is not direct");
    };
    assertEquals(await outcomeOf(client), expected);
    assertEquals(requests[1], requests[0]);
    client.close();
    await once(server.close(), "close");
  });
}
