/**
 * Goal: HTTP connectors take a server that `tls.ca` names, in the forms that openssl writes, and no other server.
 * Method: requests to a self-signed server must end as those to a server with an issued certificate.
 */
import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import net from "node:net";
import { brotliCompressSync, gzipSync } from "node:zlib";
import { advice } from "../../../lib/base/advice.ts";
import { systemClock } from "../../../lib/base/clock.ts";
import { inTime } from "../../../lib/base/pause.ts";
import {
  HttpClient,
  type HttpRequest,
} from "../../../lib/connectors/shared/http/http_client.ts";
import { tryConnection } from "../../../lib/connectors/shared/http/trial_connection.ts";
import {
  Authority,
  openssl,
  opensslMissing,
} from "../../fixtures/net/authority.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { runServer } from "../../fixtures/process/server_process.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

interface Pair {
  readonly cert: string;
  readonly key: string;
}

const read = Deno.readTextFileSync;
const newKey = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
const forAddress = "-addext subjectAltName=IP:127.0.0.1";

function test(name: string, work: (folder: string) => Promise<void>): void {
  testOrSkip(opensslMissing, name, () => inFolder(work));
}

async function selfSigned(folder: string, names = forAddress): Promise<Pair> {
  await openssl(
    `req -x509 ${newKey} -subj /CN=localhost -keyout ${folder}/key -out ${folder}/cert ${names}`
      .trim(),
  );
  return { cert: read(`${folder}/cert`), key: read(`${folder}/key`) };
}

async function issuedBy(
  authority: Authority,
  extension?: string,
): Promise<Pair> {
  const { certFile, keyFile } = await authority.issue("api", 90, extension);
  return { cert: read(certFile), key: read(keyFile) };
}

const packed = gzipSync("unpacked");
type Answers = Record<
  string,
  (response: http.ServerResponse, body: string) => unknown
>;
const usualAnswers: Answers = {
  "/": (it) => it.end("ok"),
  "/none": (it) => it.writeHead(204).end(),
  "/moved": (it) => it.writeHead(307, { location: "/" }).end(),
  "/gzip": (it) =>
    it.writeHead(200, { "content-encoding": "gzip" }).end(packed),
  "/br": (it) =>
    it.writeHead(200, { "content-encoding": "br" }).end(
      brotliCompressSync("unpacked"),
    ),
  "/damaged": (it) =>
    it.writeHead(200, { "content-encoding": "gzip" }).end("no gzip at all"),
  "/endless": (it) => it.write("part"),
  "/unframed": (it) => it.socket!.write("HTTP/1.1 200 OK\r\n\r\npart"),
  "/short": (it) =>
    it.socket!.end("HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\npart"),
  "/silent": () => {},
  "/cut": (it) => it.socket!.destroy(),
};

async function serve(options: https.ServerOptions, answers = usualAnswers) {
  const seen: string[] = [];
  const clientPorts: unknown[] = [];
  const sockets = new Set<net.Socket>();
  const server = https.createServer(options, async (request, response) => {
    const { method, url = "", headers } = request;
    const body = (await request.toArray()).join("");
    const shown = ["content-length", "accept-encoding", "authorization"].map((
      name,
    ) => headers[name]);
    seen.push([method, url, ...shown, body].join(" "));
    clientPorts.push(request.socket.remotePort);
    assertEquals(headers.host?.split(":")[1], `${port}`);
    answers[url.split("?")[0]!]!(response, body);
  });
  server.on("secureConnection", (socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  server.on("tlsClientError", (_error, socket) => socket.destroy());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as net.AddressInfo;
  return {
    seen,
    clientPorts,
    stopListening: () => void server.close(),
    sockets,
    at: (host = "127.0.0.1") => new URL(`https://${host}:${port}`),
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

test("requests to a self-signed server have the same results as others", async (folder) => {
  const body = new TextEncoder().encode("order");
  const put = { method: "PUT", body, isReplacing: true };
  const requests: [string, HttpRequest?][] = [
    ["/?a=b%20c", { method: "POST", body }],
    ["/", { method: "PUT" }],
    ["/", { method: "DELETE", body }],
    ["/gzip", { method: "HEAD" }],
    ["/none"],
    ["/moved", { method: "POST", body }],
    ["/gzip"],
    ["/gzip", { headers: { range: "bytes=0-" } }],
    ["/br"],
    ["/damaged"],
    ["/endless", { answerBytesMax: 4 }],
    ["/endless"],
    ["/unframed"],
    ["/short"],
    ["/short", { needsOnlyStatus: true }],
    ["/silent", put],
    ["/cut", { method: "POST", body }],
  ];
  const resultsWith = async (pair: Pair, ca: string) => {
    await using server = await serve(pair);
    using client = new HttpClient({ tls: { ca }, username: "ada" });
    const results: unknown[] = [];
    for (const [path, request] of requests) {
      let lost = 0;
      const hangs = /silent|endless|unframed/.test(path) &&
        !request?.answerBytesMax;
      const result = await client.send(new URL(path, server.at()), {
        ...request,
        ...hangs && { deadlineMs: systemClock.monotonicMs() + 1_000 },
        lostAnswer: () => lost++,
      }).then(
        (it) => [it.status, it.headers.get("location"), it.body.toHex()],
        (error) => [error.code, error.message.endsWith("no answer in time")],
      );
      results.push({ path, result, lost, seen: server.seen.splice(0) });
    }
    return results;
  };
  const authority = await Authority.create(folder, "ours");
  const own = await selfSigned(folder);
  const [found, usual] = await Promise.all([
    resultsWith(own, own.cert),
    resultsWith(await issuedBy(authority), read(authority.caFile)),
  ]);
  assertEquals(found, usual);
});

test("each cut of a replacing request counts as a lost answer, also if its repeat succeeds or finds no server", async (folder) => {
  const own = await selfSigned(folder);
  const steps: ("cut" | "answer" | "stop")[] = [];
  const bodies: number[] = [];
  await using server = await serve(own, {
    "/put": (response, body) => {
      bodies.push(body.length);
      const step = steps.shift();
      if (step === "stop") server.stopListening();
      if (step === "answer") response.end();
      else response.socket!.destroy();
    },
  });
  using client = new HttpClient({ tls: { ca: own.cert } });
  const put = async (bytes: number, ...given: typeof steps) => {
    steps.splice(0, Infinity, ...given);
    let lost = 0;
    const isOk = await client.send(new URL("/put", server.at()), {
      method: "PUT",
      body: new Uint8Array(bytes),
      isReplacing: true,
      lostAnswer: () => lost++,
    }).then(({ ok }) => ok, () => false);
    assert(bodies.splice(0).every((length) => length === bytes));
    return [isOk, lost];
  };
  assertEquals(await put(5, "cut"), [false, 1]);
  assertEquals(await put(5, "answer"), [true, 0]);
  assertEquals(await put(5, "cut", "answer"), [true, 1]);
  assertEquals((await put(3_000_000, "cut", "answer"))[1], 1);
  assertEquals(await put(3_000_000, "answer"), [true, 0]);
  assertEquals(await put(5, "stop"), [false, 1]);
  assertEquals(await put(5), [false, 0]);
});

test("a request on a reused connection ends at its deadline or a broken answer, and is not sent again", async (folder) => {
  const own = await selfSigned(folder);
  await using server = await serve(own, {
    ...usualAnswers,
    "/half": (it) => it.socket!.end("HTTP/1.1 200 OK\r\nconte"),
    "/noise": (it) => it.socket!.write("no HTTP at all\r\n\r\n"),
  });
  for (const path of ["/silent", "/half", "/noise"]) {
    using client = new HttpClient({ tls: { ca: own.cert } });
    await Promise.all([client.send(server.at()), client.send(server.at())]);
    server.seen.length = 0;
    let lost = 0;
    const sending = client.send(new URL(path, server.at()), {
      method: "POST",
      body: new TextEncoder().encode("order"),
      deadlineMs: systemClock.monotonicMs() + 2_000,
      lostAnswer: () => lost++,
    });
    assert(await inTime(10_000, assertRejects(() => sending)), path);
    await until(() => server.sockets.size === 0);
    assertEquals([path, server.seen.length, lost], [path, 1, 1]);
  }
});

test("a client shows its certificate to a server with only a common name, and keeps one connection until it closes", async (folder) => {
  const own = await selfSigned(folder, "");
  const authority = await Authority.create(folder, "ours");
  await using server = await serve({
    ...own,
    ca: read(authority.caFile),
    requestCert: true,
  });
  const tls = { ca: own.cert, ...await issuedBy(authority) };
  using client = new HttpClient({ tls });
  for (const _ of [1, 2, 3]) {
    assert((await client.send(server.at("localhost"))).ok);
  }
  assertEquals(server.sockets.size, 1);
  await tryConnection({ url: server.at("localhost").href, tls });
  client.close();
  await until(() => server.sockets.size === 0);
});

test("a client sends nothing to a server that tls.ca does not vouch for, and loses no answer", async (folder) => {
  const named = await selfSigned(folder);
  const elsewhere = await selfSigned(
    folder,
    "-addext subjectAltName=DNS:other.test",
  );
  const key = (await selfSigned(folder)).key;
  const cert = await openssl(
    `x509 -in ${folder}/cert -signkey ${folder}/key -days -1`,
  );
  const cases: [Pair, string][] = [
    [await selfSigned(folder), named.cert],
    [elsewhere, elsewhere.cert],
    [{ cert, key }, cert],
  ];
  for (const [pair, ca] of cases) {
    await using server = await serve(pair);
    using client = new HttpClient({ tls: { ca } });
    let lost = 0;
    const sending = () =>
      client.send(server.at(), { lostAnswer: () => lost++ });
    await assertRejects(sending, Error, "certificate");
    const trying = () => tryConnection({ url: server.at().href, tls: { ca } });
    await assertRejects(trying, Error, "certificate");
    assertEquals([server.seen, lost], [[], 0]);
  }
});

function pipelineTo(folder: OnceFolder, url: URL, ca?: string): OnceFolder {
  folder.write("in.jsonl", '{"id":1}\n').pipeline({
    read: { connector: { file: { path: "in.jsonl" } } },
    post: { connector: { http: { url: url.href, ...ca && { tls: { ca } } } } },
  });
  return folder;
}

test("a sink delivers after each step of the advice for CA:TRUE", async (path) => {
  const authority = await Authority.create(path, "ours");
  const ca = read(authority.caFile);
  const own = await selfSigned(path);
  const steps: [Pair, string | undefined, boolean][] = [
    [own, undefined, false],
    [own, own.cert, true],
    [await issuedBy(authority, "basicConstraints=CA:TRUE"), ca, false],
    [await issuedBy(authority, "basicConstraints=CA:FALSE"), ca, true],
  ];
  for (const [pair, trusted, arrives] of steps) {
    await using server = await serve(pair);
    using folder = pipelineTo(new OnceFolder(), server.at(), trusted);
    const report = await folder.once(
      arrives ? "" : "--wait 1s",
      arrives ? 0 : 69,
    );
    if (arrives) assertMatch(server.seen.join(), /^POST .*"id":1/);
    else {
      assertStringIncludes(
        JSON.stringify(report).replaceAll('\\"', '"'),
        advice.selfSigned.text,
      );
    }
  }
});

test("a sink reaches a self-signed server through its proxy, unless NO_PROXY names it", async (path) => {
  const own = await selfSigned(path);
  await using server = await serve(own);
  const logins = new Set<string | undefined>();
  const tunnelPorts = new Set<unknown>();
  using stack = new DisposableStack();
  const proxy = http.createServer().on("connect", (request, client) => {
    if (request.url !== server.at().host) return client.destroy();
    logins.add(request.headers["proxy-authorization"]);
    const target = net.connect(Number(server.at().port), "127.0.0.1", () => {
      tunnelPorts.add(target.localPort);
      client.write("HTTP/1.1 200 OK\r\n\r\n");
      client.pipe(target).pipe(client);
    });
    for (const socket of [client, target]) {
      stack.defer(() => socket.destroy());
      socket.on("error", () => {}).on(
        "close",
        () => [client, target].map((it) => it.destroy()),
      );
    }
  });
  stack.defer(() => proxy.close());
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const { port } = proxy.address() as net.AddressInfo;
  for (const NO_PROXY of ["", "127.0.0.1"]) {
    using folder = pipelineTo(new OnceFolder(), server.at(), own.cert);
    const { code, stderr } = await runServer(["once", "p.yaml"], {
      script: "clients/ctl/conveyor.ts",
      deno: onLoopback,
      cwd: folder.path,
      env: {
        TMPDIR: folder.path,
        DENO_NO_UPDATE_CHECK: "1",
        HTTPS_PROXY: `http://ann:se%40same@127.0.0.1:${port}`,
        NO_PROXY,
      },
    });
    assertEquals(code, 0, stderr);
    assertMatch(server.seen.splice(0).join(), /^POST .*"id":1/);
    assertEquals(tunnelPorts.has(server.clientPorts.pop()), NO_PROXY === "");
  }
  assertEquals([...logins], [`Basic ${btoa("ann:se@same")}`]);
});
