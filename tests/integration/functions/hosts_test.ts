/** Goal: a function reaches its `hosts` and nothing else, and an outage costs no record. Method: real servers. */
import {
  assert,
  assertEquals,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { DeadLetterClient, SourceClient } from "@conveyor/grpc";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { readAnswer } from "../../../lib/core/records/function_answer.ts";
import type { NetworkSettings } from "../../../lib/core/topology/types.ts";
import {
  hosted,
  noLimits,
  processBatch,
  resultsOf,
} from "../../fixtures/drivers/function_calls.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

/** Each payload is code, in which `get(path)` gives a record with the answer of the API. */
function calling(
  { url, host }: Pick<LoopbackApi, "url" | "host">,
  network: Partial<NetworkSettings> = {},
  more: Parameters<typeof hosted>[1] = {},
) {
  return hosted(
    `const api = "${url}";
    const get = async (path) => ({ text: await (await fetch(api + path)).text() });
    export default (r) => eval(r.text);`,
    {
      network: { hosts: [host], concurrency: 1, rate: 0, ...network },
      ...more,
    },
  );
}

const echo = ({ pathname }: URL) => new Response(pathname);

async function waits(
  it: ReturnType<typeof hosted>,
  payloads: readonly string[],
  reason: string,
): Promise<ConveyorError> {
  const error = await assertRejects(
    () => resultsOf(it, payloads),
    ConveyorError,
    reason,
  );
  assertEquals(error.code, Code.Unavailable);
  return error;
}

/** The record has failed, and is not called bad. So its stage's `on_error` decides. */
async function halts(
  it: ReturnType<typeof hosted>,
  code: string,
  reason: string,
): Promise<void> {
  const payload = new TextEncoder().encode(code);
  const inputBatch = { records: [{ id: { sourceId: "a" }, payload }] };
  const request = processBatch.request.encode({ inputBatch });
  const { halt } = readAnswer(await it.call(request, noLimits), 1);
  assertStringIncludes(halt!.message, reason);
}

Deno.test("a function reaches its hosts, and no other port, also not by a redirect", async () => {
  await using other = new LoopbackApi(echo);
  await using api = new LoopbackApi((url) =>
    url.search
      ? Response.redirect(url.search === "?loop" ? url : url.search.slice(1))
      : new Response(url.pathname === "/id" ? "9007199254740993" : url.pathname)
  );
  const port = other.host.split(":")[1];
  const refused = `may not reach "${other.host}": add it to "hosts"`;
  const cases = Object.entries({
    'get("/a")': "/a",
    [`get("/?${api.url}/b")`]: "/b",
    'fetch(api + "/id").then(async (a) => ({ json: await a.json() }))':
      "9007199254740993",
    'get("/?loop")': "redirects",
    [`fetch("${other.url}")`]: refused,
    [`get("/?${other.url}")`]: refused,
    [`Deno.connect({ hostname: "127.0.0.1", port: ${port} })`]: "net access",
    [`import("node:http").then((http) => new Promise((_, fail) => http.get("${other.url}").on("error", fail)))`]:
      "net access",
    [`import("${api.url}/a.js")`]: "has no",
    "Deno.env.get('TZ')": "env access",
  });
  await using it = calling(api);
  const results = await resultsOf(it, cases.map(([code]) => code));
  cases.forEach(([code, text], at) =>
    assertStringIncludes(results[at]!, text, `${code}: ${results[at]}`)
  );
  assertEquals(other.requests, []);
});

Deno.test("records run at the same time, but one after the other for each key", async () => {
  const held = new Map<string, () => void>();
  await using api = new LoopbackApi((url) =>
    new Promise((go) => held.set(url.pathname, () => go(echo(url))))
  );
  await using it = calling(api, { concurrency: 3 });
  const names = ["a1", "a2", "b1", "a3", "c1", "d1"];
  const bytes = (text: string) => new TextEncoder().encode(text);
  // A slow machine can end a call early, so the test does not depend on the records that start later.
  const request = processBatch.request.encode({
    inputBatch: {
      records: names.map((name) => ({
        id: { sourceId: "a" },
        key: bytes(name[0]!),
        payload: bytes(`get("/${name}")`),
      })),
    },
  });
  const answer = it.call(request, noLimits);
  await until(() => held.size === 3);
  assertEquals([...held.keys()].sort(), ["/a1", "/b1", "/c1"]);
  api.answer = echo;
  for (const release of [...held.values()].reverse()) release();
  const outputs = new TextDecoder().decode(await answer).match(/\/[a-d]\d/g)!;
  assertEquals(
    outputs,
    names.slice(0, outputs.length).map((name) => `/${name}`),
  );
  const ofKey = api.requests.filter((path) => path.startsWith("/a"));
  assertEquals(ofKey, ofKey.toSorted());
});

Deno.test("the rate spaces the requests of all records", async () => {
  await using api = new LoopbackApi(echo);
  await using it = calling(api, { concurrency: 8, rate: 50 });
  await resultsOf(it, ["r"]);
  const startMs = performance.now();
  await resultsOf(it, Array(8).fill('Promise.all([get("/a"), get("/b")])'));
  assertEquals(api.requests.length, 16);
  assert(performance.now() - startMs >= 14 * 20);
});

Deno.test("an outage makes a record wait, and the requests of later records are not repeated", async () => {
  await using api = new LoopbackApi(async (url) => {
    if (url.pathname !== "/a") return echo(url);
    await until(() => api.requests.length === 3);
    return new Response(null, { status: 503 });
  });
  await using it = calling(api, { concurrency: 3 });
  const payloads = ['get("/a")', 'get("/b")', 'get("/c")'];
  await waits(it, payloads, `${api.url} answered 503 (record a:0:0)`);
  api.answer = echo;
  assertEquals(await resultsOf(it, payloads), ["/a", "/b", "/c"]);
  assertEquals(api.requests.sort(), ["/a", "/a", "/b", "/c"]);
});

Deno.test("what a request meets decides whether its record waits or fails", async () => {
  await using api = new LoopbackApi(({ pathname, search }) =>
    new Response("body", {
      status: Number(pathname.slice(1)),
      headers: search ? { "retry-after": "600" } : {},
    })
  );
  await using it = calling(api);
  for (const status of [408, 429, 502]) {
    await waits(it, [`get("/${status}")`], `answered ${status}`);
  }
  await waits(it, ['get("/502").catch(() => { throw 1 })'], "answered 502");
  await halts(it, 'get("/500")', "answered 500");
  await halts(it, 'get("/500").catch(() => { throw 1 })', "answered 500");
  await halts(it, 'get("/404").then(() => { throw "unknown" })', "unknown");
  await waits(it, ['get("/401").then(() => { throw 1 })'], "answered 401");
  for (
    const field of [
      "status: 429",
      "code: 'ECONNRESET'",
      "name: 'ConveyorError', code: 8",
    ]
  ) {
    await waits(it, [`throw Object.assign(Error("own"), { ${field} })`], "own");
  }
  assertEquals(
    await resultsOf(it, [
      'get("/404")',
      'get("/500").catch((e) => ({ json: e.status }))',
      'get("/500").catch(() => { throw Object.assign(new Error("bad"), { permanent: true, stack: "" }) })',
    ]),
    ["body", "500", "bad"],
  );
  // The second time, the kept rejection ends the process.
  const kept = '(globalThis.token ??= get("/503"))';
  for (const _ of [1, 2]) await waits(it, [kept], "answered 503");
  assertEquals(await resultsOf(it, ["({ text: typeof token })"]), [
    "undefined",
  ]);
  await waits(it, ['get("/429?pause")'], "answered 429");
  const { retryDelayMs } = await waits(it, ['get("/200")'], "answered 429");
  assert(retryDelayMs! > 400_000 && !api.requests.includes("/200"));
});

Deno.test("a function whose requests all get 429 tries one record at a time", async () => {
  await using api = new LoopbackApi(() => new Response("", { status: 429 }));
  await using it = calling(api, { concurrency: 8 });
  const payloads = Array.from({ length: 8 }, (_, n) => `get("/${n}")`);
  for (const _ of [1, 2, 3]) await waits(it, payloads, "answered 429");
  assertEquals(api.requests.slice(8), ["/0", "/0"]);
  api.answer = echo;
  assertEquals(await resultsOf(it, payloads.slice(0, 2)), ["/0", "/1"]);
});

Deno.test("a server that is silent or cuts its answer makes records wait, and a loop still ends", async () => {
  using server = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const host = `127.0.0.1:${server.addr.port}`;
  await using it = calling(
    { host, url: `http://${host}` },
    {},
    { timeoutMs: 500 },
  );
  const silent = halts(it, 'get("/")', "no answer within the timeout");
  using _first = await server.accept();
  await silent;
  const cut = waits(it, ['get("/")'], `Cannot reach http://${host}`);
  using second = await server.accept();
  await second.read(new Uint8Array(1000));
  await second.write(
    new TextEncoder().encode("HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nab"),
  );
  await second.closeWrite();
  await cut;
  const sleeping = 'get("/").catch(() => new Promise(() => {}))';
  await halts(it, sleeping, "ran longer than its timeout");
  assertEquals(await resultsOf(it, ["for (;;);"]), [
    "the function ran longer than its timeout of 500 ms",
  ]);
});

Deno.test("stand-ins answer in place of the network", async () => {
  await using api = new LoopbackApi(echo);
  await using it = calling(
    api,
    { rate: 0.001 },
    { standIns: [{ url: `${api.url}/a`, body: "stand-in" }] },
  );
  const [found, missing] = await resultsOf(it, ['get("/a")', 'get("/b")']);
  assertEquals([found, api.requests], ["stand-in", []]);
  assertStringIncludes(missing!, `no stand-in answers GET ${api.url}/b`);
});

Deno.test("a router grants hosts, and loses no record while the API is down or answers 429", async () => {
  await using other = new LoopbackApi(echo);
  const [port] = freePorts(1);
  const host = `127.0.0.1:${port}`;
  await using router = await HostedRouter.start({
    args: ["--connector-hosts", host],
  });
  const pipeline = (host: string) => `
id: p
enabled: true
stages:
  - { id: in, source: in }
  - id: ask
    retry: { max_attempts: 1, initial_backoff: 5ms, max_backoff: 20ms }
    function:
      hosts: ["${host}"]
      concurrency: 4
      code: 'export default async (r) => ({ text: await (await fetch("http://${host}/" + r.text)).text() })'
  - { id: out, connector: log }
edges: [in -> ask -> out]`;
  assertStringIncludes(
    (await router.tryApply(pipeline(other.host))).stderr,
    `start the router with '--connector-hosts=${host},${other.host}'`,
  );
  await router.apply(pipeline(host));
  await using source = await SourceClient.connect(router.url, "in");
  const texts = Array.from({ length: 60 }, (_, n) => `${n}`);
  const pushed = source.push(
    texts.map((text) => ({ payload: new TextEncoder().encode(text) })),
  );
  await until(async () =>
    Deno.inspect(await router.stage("p", "ask")).includes("Cannot reach")
  );
  let count = 0;
  await using _api = new LoopbackApi((url) => {
    const status = ++count < 30 ? 500 : count % 5 === 0 ? 429 : 200;
    return new Response(url.pathname.slice(1), { status });
  }, port);
  await pushed;
  await until(() => router.logged.length >= texts.length);
  assertEquals(router.logged, texts);
  await using letters = await DeadLetterClient.connect(router.url);
  assertEquals([(await letters.stats()).count, other.requests], [0n, []]);
});

Deno.test("a failure of a function's server is past once it answers with its quota", async () => {
  let status = 503;
  const headers = { "retry-after": "1" };
  await using api = new LoopbackApi(() =>
    new Response("fine", { status, headers })
  );
  await using router = await HostedRouter.start();
  await router.apply(`
id: p
enabled: true
stages:
  - { id: in, source: in }
  - id: ask
    function:
      hosts: ["${api.host}"]
      code: 'export default async () => ({ text: await (await fetch("${api.url}")).text() })'
  - { id: out, connector: log }
edges: [in -> ask -> out]`);
  const trouble = async () => (await router.stage("p", "ask"))!.trouble;
  await using source = await SourceClient.connect(router.url, "in");
  const pushed = source.push([{ text: "a" }]);
  try {
    await until(async () => (await trouble()).includes("answered 503"));
    status = 429;
    await until(async () => await trouble() === "");
  } finally {
    status = 200;
    await pushed;
  }
  await until(() => router.logged.length > 0);
  assertEquals(router.logged, ["fine"]);
});

Deno.test("a function makes no further request after the lease of its router has ended", async () => {
  let requests = 0, leftMs = 20;
  const answer = Promise.withResolvers<Response>();
  await using api = new LoopbackApi(() => {
    requests++;
    leftMs = 0;
    return answer.promise;
  });
  await using it = calling(api);
  const record = {
    id: { sourceId: "a" },
    payload: new TextEncoder().encode('get("/a")'),
  };
  const request = processBatch.request.encode({
    inputBatch: { records: [record, record] },
  });
  const lease = { id: "a", leftMs: () => leftMs };
  try {
    await assertRejects(
      () => it.call(request, { ...noLimits, lease }),
      ConveyorError,
      "the lease of this router has ended",
    );
  } finally {
    answer.resolve(new Response("late"));
  }
  assertEquals(requests, 1);
});
