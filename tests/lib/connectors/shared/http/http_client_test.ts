import { assert, assertEquals, assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { gzipSync } from "node:zlib";
import { systemClock } from "../../../../../lib/base/clock.ts";
import {
  HttpClient,
  type HttpRequest,
} from "../../../../../lib/connectors/shared/http/http_client.ts";

/** The body that the client reads from a server which sends exactly this answer. */
async function bodyOf(
  headers: string,
  body: string | Uint8Array,
  request: HttpRequest = {},
  last: "end" | "write" = "end",
): Promise<string> {
  await using server = createServer((socket) => {
    // The client resets a connection whose answer it cuts.
    socket.on("error", () => {}).once("data", () => {
      socket.write(`HTTP/1.1 200 OK\r\n${headers}\r\n\r\n`);
      socket[last](body);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  using client = new HttpClient({});
  const answer = await client.send(
    new URL(`http://127.0.0.1:${port}`),
    request,
  );
  return Buffer.from(answer.body).toString();
}

Deno.test("HttpClient reads the declared length of an answer, and notices a cut", async () => {
  assertEquals(await bodyOf("content-length: 2", "okay"), "ok");
  const cut = (request?: HttpRequest) =>
    bodyOf("content-length: 9", "ok", request);
  await assertRejects(cut, Error, "Cannot reach");
  assertEquals(await cut({ needsOnlyStatus: true }), "");
});

Deno.test("HttpClient gives up a short answer that stalls", async () => {
  const deadlineMs = systemClock.monotonicMs() + 300;
  await assertRejects(
    () => bodyOf("content-length: 9", "ok", { deadlineMs }, "write"),
    Error,
    "no answer in time",
  );
});

Deno.test("HttpClient bounds a long answer, whatever length it declares", async () => {
  const long = "x".repeat(0x400000), packed = gzipSync(long);
  const answers = [
    [`content-length: ${long.length}`, long],
    ["connection: close", long],
    [`content-encoding: gzip\r\ncontent-length: ${packed.length}`, packed],
    [
      "transfer-encoding: chunked\r\ncontent-length: 2",
      `400000\r\n${long}\r\n0\r\n\r\n`,
    ],
  ] as const;
  for (const [headers, body] of answers) {
    const { length } = await bodyOf(headers, body, { answerBytesMax: 10_000 });
    assert(length >= 10_000 && length < long.length, `${headers}: ${length}`);
  }
});

Deno.test("HttpClient lets its own headers win in any case of their names, and sends no invalid one", async () => {
  const keys: (string | null)[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    ({ headers }) => {
      keys.push(headers.get("x-key"));
      return new Response("the token is abcdefgh1234", { status: 400 });
    },
  );
  const url = new URL(`http://127.0.0.1:${server.addr.port}`);
  using client = new HttpClient({ headers: new Map([["X-Key", "own"]]) });
  const { body } = await client.send(url, {
    headers: { "x-KEY": "other", Authorization: "Bearer abcdefgh1234" },
  });
  assertEquals(new TextDecoder().decode(body).includes("abcdefgh"), false);
  await assertRejects(
    () => client.send(url, { headers: { authorization: "a\nb" } }),
    TypeError,
  );
  assertEquals(keys, ["own"]);
});
