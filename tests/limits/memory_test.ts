/**
 * Goal: a router keeps the bounds that the manual states for 256 MiB, stays within that limit, and serves the others.
 * Method: the router is told of the limit, clients go to each bound and beyond, and the kernel reports the peak.
 */
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { type ClientHttp2Session, connect } from "node:http2";
import { connect as dialTcp } from "node:net";
import { gzipSync } from "node:zlib";
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import { SourceClient } from "../../clients/mod.ts";
import { pushService } from "../../proto/services.ts";
import { ownPeakOf } from "../bench/process_usage.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import { chainOf, on } from "../fixtures/routers/chains.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";

const mib = 2 ** 20;
const limitMib = 256;
const httpPort = freePort();
const page = Deno.readTextFileSync("docs/reference/limits.md").replace(
  / +/g,
  " ",
);
const range = (count: number) => Array.from({ length: count }, (_, n) => n);

/** The first figure in a row of the manual. */
function stated(row: string): number {
  const [, figure] = new RegExp(`^\\| ${row}[^|]*\\| ([\\d,]+)`, "m").exec(
    page,
  )!;
  return Number(figure!.replace(",", ""));
}

/** After `work`, a producer that was there before must still deliver. */
async function withinLimit(
  work: (router: HostedRouter, dial: () => ClientHttp2Session) => Promise<void>,
): Promise<void> {
  await using router = await HostedRouter.start({
    env: { CONVEYOR_MEMORY_LIMIT_BYTES: `${limitMib * mib}` },
    http: `127.0.0.1:${httpPort}`,
  });
  await router.apply(chainOf("shop", [{ source: "shop" }, on("log", {})]));
  await using shop = await SourceClient.connect(router.url, "shop");
  await shop.push([{ payload: Buffer.from("before") }]);
  using sessions = new DisposableStack();
  await work(
    router,
    () =>
      sessions.adopt(
        connect(router.url).on("error", () => {}),
        (it) => it.destroy(),
      ),
  );
  await shop.push([{ payload: Buffer.from("after") }]);
  await until(() => router.logged.some((it) => it.includes("after")));
  const peakMib = ownPeakOf(router.process.pid) / mib;
  assert(peakMib < limitMib, `${peakMib} MiB`);
}

function frameOf(packed: Uint8Array): Buffer {
  const frame = Buffer.concat([Uint8Array.of(1, 0, 0, 0, 0), packed]);
  frame.writeUInt32BE(packed.length, 1);
  return frame;
}

/** Resolves with the status. Without `body`, the stream stays open, and the result is "open" at the first message. */
function call(
  session: ClientHttp2Session,
  method: string,
  body?: Buffer,
): Promise<string> {
  const stream = session.request({
    ":method": "POST",
    ":path": `/conveyor.source.SourceRouter/${method}`,
    "content-type": "application/grpc",
    "grpc-encoding": "gzip",
  });
  if (body) stream.end(body);
  return new Promise((resolve, reject) => {
    const note = (headers: Record<string, unknown>) => {
      const { "grpc-status": status, "grpc-message": message } = headers;
      if (status) resolve(`${status} ${decodeURI(`${message}`)}`);
    };
    stream.on("response", note).on("trailers", note).on("error", reject)
      .on("data", () => body || resolve("open"));
  });
}

/** Opens push streams, 64 at a time, and counts the answers. */
async function openStreams(
  count: number,
  sessionOf: (n: number) => ClientHttp2Session,
) {
  const answers: string[] = [];
  for (let from = 0; from < count; from += 64) {
    const some = range(Math.min(64, count - from));
    answers.push(
      ...await Promise.all(
        some.map((n) => call(sessionOf(from + n), "PushRecords")),
      ),
    );
  }
  const refusals = answers.filter((it) => it !== "open");
  return { open: count - refusals.length, refusals: [...new Set(refusals)] };
}

Deno.test("connections above the bound are refused, and an operator still gets in and sees why", () =>
  withinLimit(async (router, dial) => {
    const bound = stated("connections of a gRPC port");
    assertEquals(await openStreams(bound + 500, dial), {
      open: bound - 1,
      refusals: [
        `14 The memory limit allows ${bound} connections at this port: call again later`,
      ],
    });
    await until(async () =>
      (await router.ctl("status")).stdout.includes("has refused clients")
    );
  }));

Deno.test("calls above the bound are refused, and a new connection still has its first ones", () =>
  withinLimit(async (_, dial) => {
    const bound = stated("their open calls");
    const sessions = range(8).map(dial);
    const { open, refusals } = await openStreams(
      bound + 500,
      (n) => sessions[n % 8]!,
    );
    assertEquals([open, refusals.length], [bound - 1, 1]);
    assertStringIncludes(
      refusals[0]!,
      `14 The memory limit allows ${bound} open calls`,
    );
    const late = dial();
    assertEquals((await openStreams(3, () => late)).open, 2);
  }));

Deno.test("compressed calls before a dead sink count with their full size", () =>
  withinLimit(async (router, dial) => {
    const sink = { sink: { url: `http://127.0.0.1:${freePort()}` } };
    await router.apply(chainOf("logs", [{ source: "logs" }, sink]));
    const events = [{ text: "error ".repeat(600_000) }];
    const packed = gzipSync(
      pushService.methods.push.request.encode({ sourceId: "logs", events }),
    );
    const frame = frameOf(packed);
    const session = dial();
    const answers: string[] = [];
    for (const _ of range(150)) {
      call(session, "Push", frame).then((it) => answers.push(it), () => {});
    }
    await until(() => answers.length >= 140);
    for (const answer of answers) assertMatch(answer, /^14 /);
  }));

Deno.test("the largest record arrives, and a larger one is rejected", () =>
  withinLimit(async (router) => {
    const bytes = stated("one record") * mib;
    const path = `${router.folder}/scans.jsonl`;
    await router.apply(
      chainOf("scans", [{ source: "scans" }, on("file", { path })]),
    );
    await using client = await SourceClient.connect(router.url, "scans");
    const push = (size: number) =>
      client.push([{ payload: Buffer.from(`"${"a".repeat(size)}"`) }])
        .then(() => "accepted", ({ message }) => message);
    assertStringIncludes(await push(bytes), "larger than the buffer");
    assertEquals(await push(bytes - 200), "accepted");
    assertEquals(Deno.statSync(path).size, bytes - 197);
  }));

Deno.test("names without a pipeline leave only so many holds in the cluster", () =>
  withinLimit(async (_, dial) => {
    const bound = stated("partitions, names of sources");
    const session = dial();
    const push = (from: number, count: number) => {
      const records = range(count).map((n) => ({
        id: { sourceId: `stray-${from + n}`, sequenceNumber: 1n },
      }));
      const message = pushService.methods.pushRecords.request
        .encode({ batch: { batchId: "b", records } });
      return call(session, "PushRecords", frameOf(gzipSync(message)));
    };
    for (let from = 0; from < bound; from += 2_048) {
      assertEquals(await push(from, 2_048), "0 OK");
    }
    assertMatch(await push(bound, 1), RegExp(`^14 .* ${bound} partitions`));
  }));

/** Opens a connection, and sends the text. `text` has what has come back. */
async function rawClient(stack: DisposableStack, port: number, sent: string) {
  const client = { text: "", isClosed: false };
  const socket = stack.adopt(dialTcp(port, "127.0.0.1"), (it) => it.destroy());
  socket.on("data", (bytes) => client.text += bytes).on("error", () => {})
    .on("close", () => client.isClosed = true);
  await new Promise((resolve) => socket.on("connect", resolve).write(sent));
  return client;
}

for (const kind of ["the router", "http", "otlp"]) {
  Deno.test(`the HTTP port of ${kind} closes the connections that are idle longest`, () =>
    withinLimit(async (router) => {
      const bound = stated("open requests of an HTTP port");
      const port = await httpPortOf(router, kind);
      using stack = new DisposableStack();
      const clients: { isClosed: boolean }[] = [];
      for (const _ of range(bound + 300)) {
        clients.push(await rawClient(stack, port, "GET / HTTP/1.1\r\n"));
      }
      const request = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n";
      const late = await rawClient(stack, port, request);
      await until(() => late.text !== "" && clients[300]!.isClosed);
      assertMatch(late.text, /^HTTP\/1.1 [24]0/);
      assertEquals(clients.findIndex((it) => !it.isClosed), 301);
    }));
}

Deno.test("a client that resets its connection before the accept leaves the HTTP port open", () =>
  withinLimit(async (router) => {
    using stack = new DisposableStack();
    router.process.signal("SIGSTOP");
    const socket = dialTcp(httpPort, "127.0.0.1");
    await once(socket, "connect");
    await once(socket.resetAndDestroy(), "close");
    const request = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n";
    const next = await rawClient(stack, httpPort, request);
    router.process.signal("SIGCONT");
    await until(() => next.text !== "" || next.isClosed);
    assertMatch(next.text, /^HTTP\/1.1 200/);
  }));

async function httpPortOf(router: HostedRouter, kind: string): Promise<number> {
  if (kind === "the router") return httpPort;
  const port = freePort();
  const protocol = kind === "otlp" ? { protocol: "http" } : {};
  const source = on(kind, { listen: `127.0.0.1:${port}`, ...protocol });
  await router.apply(chainOf("hooks", [source, on("log", {})]));
  await until(() =>
    Deno.connect({ port }).then((it) => (it.close(), true), () => false)
  );
  return port;
}
