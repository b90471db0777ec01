import { Buffer } from "node:buffer";
import { createHmac } from "node:crypto";
import { deflateRawSync, deflateSync, gzipSync } from "node:zlib";
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { retryAfterMs } from "../../../lib/base/retry_after.ts";
import { Backlog } from "../../../lib/connectors/shared/contract/backlog.ts";
import {
  httpSink,
  httpSource,
} from "../../../lib/connectors/http/definition.ts";
import { driver as sinkDriver } from "../../../lib/connectors/http/sink.ts";
import { driver as sourceDriver } from "../../../lib/connectors/http/source.ts";
import type {
  Deliver,
  Listener,
} from "../../../lib/connectors/shared/contract/listener_contract.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { pageExample } from "../recipes/page_example.ts";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";

const sinkOf = (given: object) =>
  openSink(sinkDriver, optionsOf(httpSink, given));

/** A server that keeps the bodies of its requests. */
function receiver(answer: (body: string, headers: Headers) => Response) {
  const bodies: string[] = [];
  const port = freePort();
  const server = Deno.serve(
    { hostname: "127.0.0.1", port, onListen: () => {} },
    async (request) => {
      const body = await request.text();
      bodies.push(body);
      return answer(body, request.headers);
    },
  );
  const url = `http://127.0.0.1:${port}`;
  return { port, url, bodies, [Symbol.asyncDispose]: () => server.shutdown() };
}

/** Resolves with the status and the body of the answer. */
async function post(
  url: string,
  body: BodyInit,
  headers = {},
): Promise<string> {
  const response = await fetch(url, { method: "POST", body, headers });
  return `${response.status} ${await response.text()}`;
}

/** A source that keeps its records. */
async function webhook(given: object, deliver?: Deliver) {
  const port = freePort();
  const options = optionsOf(httpSource, {
    listen: `127.0.0.1:${port}`,
    ...given,
  });
  const source = await sourceDriver.open(options, stageOf()) as Listener;
  const records: Parameters<Deliver>[0][number][] = [];
  await source.listen(
    deliver ?? ((more) => {
      records.push(
        ...more.map((it) => ({ ...it, payload: it.payload!.slice() })),
      );
      return Promise.resolve([]);
    }),
    new Backlog(),
  );
  return {
    port,
    url: `http://127.0.0.1:${port}`,
    records,
    payloads: () => records.map(({ payload }) => textOf(payload)),
    [Symbol.asyncDispose]: async () => await source.close(),
  };
}

Deno.test("http sink blames the record, the options or the server by the status", async () => {
  await using server = receiver((body) =>
    new Response("the\nwords", { status: +body, headers: { location: "/b" } })
  );
  await using sink = await sinkOf({ url: server.url });
  assertMatch(
    (await sink.write(["200", "422", "201", "503", "200"])).join(),
    /^ok,.*answered 422: the words,ok,not tried,not tried$/,
  );
  for (const status of ["307", "401"]) {
    await rejection(sink.write([status]), Code.FailedPrecondition);
  }
  for (const status of ["404", "500"]) {
    await rejection(sink.write([status]), Code.Aborted);
  }
  assertEquals(server.bodies.join(), "200,422,201,503,307,401,404,500");
  await using strict = await sinkOf({
    url: server.url,
    dead_letter_statuses: [500],
  });
  assertMatch((await strict.write(["500"]))[0]!, /answered 500/);
});

Deno.test("http sink repeats a failed or slow batch before it asks for halves", async () => {
  await using server = receiver((body) =>
    new Response("", { status: parseInt(body) })
  );
  await using proxy = new TcpProxy(server.port);
  await using sink = await sinkOf({ url: proxy.url, format: "jsonl" });
  const { Unavailable, Aborted, DeadlineExceeded } = Code;
  for (const code of [Unavailable, Unavailable, Aborted]) {
    await rejection(sink.write(["500", "1"]), code);
  }
  await sink.write(["200"]);
  proxy.hold();
  for (const code of [Unavailable, Unavailable, DeadlineExceeded]) {
    await rejection(sink.write(["200", "1"], 20), code);
  }
});

Deno.test("http sink sends nothing during the pause of Retry-After", async () => {
  await using server = receiver(() =>
    new Response("", { status: 429, headers: { "retry-after": "300" } })
  );
  await using sink = await sinkOf({ url: server.url });
  await rejection(sink.write(["1"]), Code.Unavailable);
  const { retryDelayMs } = await rejection(sink.write(["2"]), Code.Unavailable);
  assert(retryDelayMs! > 200_000);
  assertEquals(server.bodies, ["1"]);
  assertEquals(
    ["Thu, 01 Jan 1970 00:00:05 GMT", "soon", "99999"].map((value) =>
      retryAfterMs(value, 1_000)
    ),
    [4_000, 0, 600_000],
  );
});

Deno.test("http sink leaves a half-open connection, and keeps the path out of errors", async () => {
  await using server = receiver((_, headers) =>
    new Response("", {
      status: headers.get("authorization") === `Basic ${btoa("a:b")}`
        ? 200
        : 401,
    })
  );
  await using proxy = new TcpProxy(server.port);
  await using sink = await sinkOf({
    url: proxy.url,
    username: "a",
    password: "b",
  });
  assertEquals(await sink.write(["1"]), ["ok"]);
  proxy.hold();
  await rejection(sink.write(["2"], 100), Code.DeadlineExceeded);
  proxy.freeze();
  proxy.release();
  assertEquals(await sink.write(["2"]), ["ok"]);
  await using lost = await sinkOf({
    url: `http://127.0.0.1:${freePort()}/secret`,
  });
  const { message } = await rejection(lost.write(["1"]), Code.Unavailable);
  assertMatch(message, /^(?!.*secret).*refused/);
});

Deno.test("http sink and source agree on each format, over TLS", async () => {
  const [ca, cert, key] = ["ca.pem", "server.pem", "server.key"]
    .map((name) => Deno.readTextFileSync(`${tlsFolder}/${name}`));
  const payloads = ['{"a":"é,\\n"}', '{"a":"2"}'];
  for (const format of ["raw", "json", "jsonl", "csv", "text"]) {
    await using source = await webhook({
      format,
      token: "t",
      tls: { cert, key },
    });
    await using sink = await sinkOf({
      url: `https://localhost:${source.port}`,
      headers: { Authorization: "Bearer t" },
      tls: { ca },
      format,
      ...format === "csv" && { columns: ["a"] },
    });
    await sink.write(payloads);
    await sink.write(payloads);
    assertEquals(source.payloads(), [...payloads, ...payloads]);
    const keys = source.records.map(({ id }) => textOf(id!.idempotencyKey));
    assertEquals(new Set(keys).size, 2);
  }
});

Deno.test("http source says why it refuses a request, and takes no part of it", async () => {
  await using source = await webhook({ path: "/", max_bytes: 30_000 });
  const { url } = source;
  const lines = { "content-type": "application/x-ndjson" };
  const gzip = { ...lines, "content-encoding": "gzip" };
  const large = "1".repeat(30_001);
  assertMatch(await post(url, "1\n{\n", lines), /^400 .*line 2 is not JSON/);
  assertMatch(await post(url, "1", gzip), /^400 .*not gzip/);
  assertMatch(await post(url, "1", { origin: url }), /^403/);
  assertMatch(await post(`${url}/other`, "1"), /^404/);
  assertMatch(await post(url, gzipSync(large), gzip), /^413 .*max_bytes/);
  assertMatch(await post(url, "1\n".repeat(10_001), lines), /^413 .*records/);
  assertMatch(
    await post(url, "a", { "content-type": "text/csv; charset=x" }),
    /^415/,
  );
  assertEquals(await post(url, gzipSync("1\n2"), gzip), '200 {"accepted":2}');
  assertMatch(await post(url, large), /^413 .*max_bytes/);
  assertEquals(source.payloads(), ["1", "2"]);
});

Deno.test("http source reads a query, a byte order mark and deflate", async () => {
  await using source = await webhook({ max_bytes: 100 });
  const { url } = source;
  const form = { "content-type": "application/x-www-form-urlencoded" };
  const deflate = { "content-encoding": "deflate" };
  await post(`${url}/a?shop=n%C3%B6rd&path=b`, "a=1+%C3%A9&b=&a=2", form);
  const others = ['{"a":"b=c"}', "cpu,host=a load=1", "a=%E9", "word"];
  for (const body of others) await post(url, body, form);
  await post(url, '\ufeff{"a":1}');
  await post(url, deflateSync("2"), deflate);
  await post(url, deflateRawSync("3"), deflate);
  assertMatch(await post(url, deflateSync("4".repeat(101)), deflate), /^413/);
  assertEquals(source.payloads(), [
    "a=1+%C3%A9&b=&a=2",
    ...others,
    '{"a":1}',
    "2",
    "3",
  ]);
  assertEquals(source.records[0]!.metadata, {
    "path": "/a",
    "query": "shop=n%C3%B6rd&path=b",
    "query.shop": "nörd",
    "query.path": "b",
  });
  assertEquals(source.records[5]!.payload!.length, 7);
});

Deno.test("http source reads values that follow each other, and all members of gzip", async () => {
  await using source = await webhook({ format: "json" });
  const { url } = source;
  await post(url, '{"n":1}{"n":2}\r\n{\n"n":3}');
  const members = Buffer.concat([gzipSync("[4,"), gzipSync("5]")]);
  await post(url, members, { "content-encoding": "x-gzip" });
  assertMatch(await post(url, '{"n":6}{"n":'), /^400 .*line 1/);
  assertMatch(
    await post(url, members.subarray(0, -9), { "content-encoding": "gzip" }),
    /^400/,
  );
  assertEquals(source.payloads(), ['{"n":1}', '{"n":2}', '{"n":3}', "4", "5"]);
});

Deno.test("http source marks a cut body of the type JSON as unreadable", async () => {
  await using source = await webhook({});
  const bodies = ['{"n":1}', '{"n":', "", "1\n2"];
  for (const body of bodies) {
    await post(source.url, body, { "content-type": "application/json" });
  }
  assertEquals(source.payloads(), bodies);
  assertEquals(source.records.map(({ recordType }) => recordType), [
    "",
    "conveyor.unreadable",
    "",
    "",
  ]);
  assertMatch(source.records[1]!.metadata!["error"]!, /body: line 1/);
});

Deno.test("http sink does not repeat a request whose answer 200 is cut", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  await using sink = await sinkOf({
    url: `http://127.0.0.1:${listener.addr.port}`,
  });
  const results = sink.write(["1"]);
  using socket = await listener.accept();
  await socket.read(new Uint8Array(1_000));
  await socket.write(
    bytesOf("HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\ncut"),
  );
  await socket.closeWrite();
  assertEquals(await results, ["ok"]);
});

Deno.test("http source makes JSON of a form with the format form", async () => {
  await using source = await webhook({ format: "form" });
  await post(source.url, "a=1+%C3%A9&b=&a=2");
  for (const body of ['{"a":"b=c"}', "a=%E9", "word"]) {
    assertMatch(await post(source.url, body), /^400 .*must be a form/);
  }
  assertEquals(source.payloads(), ['{"a":["1 é","2"],"b":""}']);
});

Deno.test("http source keeps secrets of the query out of the metadata", async () => {
  const query = "/?access_token=s&n=1&api%5Fkey=s&code=7&a+b=2&text=x%0Ay";
  await using usual = await webhook({});
  await post(usual.url + query, "1");
  assertEquals(usual.records[0]!.metadata, {
    "path": "/",
    "query": "n=1&a+b=2&text=x%0Ay",
    "query.n": "1",
  });
  await using chosen = await webhook({ keep_query: ["code"] });
  await post(chosen.url + query, "1");
  assertEquals(chosen.records[0]!.metadata, {
    "path": "/",
    "query": "code=7",
    "query.code": "7",
  });
});

Deno.test("http source needs its token and signature, and keeps only named headers", async () => {
  const signature = { header: "X-Sign", secret: "s" };
  await using source = await webhook({
    token: "t",
    signature,
    keep_headers: ["X-Event"],
  });
  const headers = {
    authorization: "Bearer t",
    "x-sign": `sha256=${createHmac("sha256", "s").update("1").digest("hex")}`,
    "x-event": "push",
  };
  assertMatch(
    await post(source.url, "1", { ...headers, authorization: "Bearer u" }),
    /^401/,
  );
  assertMatch(await post(source.url, "2", headers), /^401 .*X-Sign/);
  assertMatch(await post(source.url, "1", headers), /^200/);
  assertEquals(source.records.map(({ metadata }) => metadata), [{
    "x-event": "push",
    path: "/",
  }]);
});

Deno.test("http source makes records of the array at records_at", async () => {
  await using source = await webhook({ records_at: "events" });
  assertMatch(await post(source.url, '{"events":[{"n":1},2]}'), /^200/);
  assertMatch(await post(source.url, "{}"), /^400 .*records_at/);
  assertEquals(source.payloads(), ['{"n":1}', "2"]);
});

Deno.test("http source tells the sender whether to send again", async () => {
  await using source = await webhook({}, ([record]) => {
    const code = Number(textOf(record!.payload));
    return code
      ? Promise.reject(new ConveyorError(code, "later"))
      : Promise.resolve(["never"]);
  });
  assertMatch(await post(source.url, `${Code.Unavailable}`), /^503/);
  assertMatch(await post(source.url, `${Code.ResourceExhausted}`), /^429/);
  assertMatch(await post(source.url, "0"), /^422 .*never/);
});

Deno.test("http runs the documented pipeline, and answers only for settled records", async () => {
  let status = 503;
  await using server = receiver(() => new Response("the words", { status }));
  await using router = await EmbeddedRouter.start();
  const port = freePort();
  const url = `http://127.0.0.1:${port}`;
  await router.apply(pageExample("http", { 8080: port, 8081: server.port }));
  await until(() =>
    post(url, "", { "content-type": "text/csv" }).then(() => true, () => false)
  );
  const answer = post(url, "1");
  await until(async () =>
    /503: the words/.test(
      (await router.stage("hooks", "forward"))?.trouble ?? "",
    )
  );
  assertEquals(await Promise.race([answer, "open"]), "open");
  status = 200;
  assertEquals(await answer, '200 {"accepted":1}');
  status = 422;
  await post(url, "2");
  assertMatch((await router.ctl("letters", "list")).stdout, /422: the words/);
});

Deno.test("http source stops without waiting for a stalled upload", async () => {
  const source = await webhook({});
  using sender = await Deno.connect({
    hostname: "127.0.0.1",
    port: source.port,
  });
  const bytes = new Uint8Array(1_000);
  await sender.write(
    bytesOf(
      "POST / HTTP/1.1\r\nhost: a\r\ncontent-length: 9\r\nexpect: 100-continue\r\n\r\n",
    ),
  );
  await sender.read(bytes);
  const closed = source[Symbol.asyncDispose]();
  await sender.read(bytes);
  assertMatch(textOf(bytes), /^HTTP.1.1 503/);
  await sender.closeWrite();
  await closed;
});

Deno.test("http source sends its last answers, and then cuts all connections", async () => {
  const settle = new Map<string, (reasons: string[]) => void>();
  const source = await webhook(
    {},
    ([record]) =>
      new Promise((resolve) => settle.set(textOf(record!.payload), resolve)),
  );
  const address = { hostname: "127.0.0.1", port: source.port };
  using silent = await Deno.connect(address);
  const answers = ["soon", "late"].map((body) =>
    post(source.url, body).catch(() => "cut")
  );
  await until(() => settle.size === 2);
  const closed = source[Symbol.asyncDispose]();
  settle.get("soon")!([]);
  await closed;
  Deno.listen(address).close();
  assertEquals(await Promise.all(answers), ['200 {"accepted":1}', "cut"]);
  assertEquals(await silent.read(new Uint8Array(1)), null);
  settle.get("late")!([]);
});

Deno.test("http source reads a chunked body, and a path in any spelling", async () => {
  await using source = await webhook({ path: "/a.b/c", max_bytes: 3 });
  const chunked = (text: string) => ReadableStream.from([...text].map(bytesOf));
  assertMatch(await post(`${source.url}/a.b/c?d=/e`, chunked("123")), /^200/);
  assertMatch(await post(`${source.url}/a.b/c`, chunked("1234")), /^413/);
  using sender = await Deno.connect({
    hostname: "127.0.0.1",
    port: source.port,
  });
  await sender.write(
    bytesOf(
      "PUT /a.b/x/../c HTTP/1.1\r\nhost: a\r\ncontent-length: 1\r\n\r\n4",
    ),
  );
  await sender.read(new Uint8Array(1_000));
  assertEquals(source.payloads(), ["123", "4"]);
});

Deno.test("http source marks the cells of CSV, and gives them real values with types", async () => {
  const csv = { "content-type": "text/csv" }, body = "n,zip\n1,7\n,007";
  await using plain = await webhook({});
  await post(plain.url, body, csv);
  assertEquals(plain.records.map(({ cells }) => cells), ["t", "n"]);
  await using hook = await webhook({ types: { n: "integer", "*": "infer" } });
  await post(hook.url, body, csv);
  await post(hook.url, '{"n":"2","zip":"7"}');
  assertMatch(
    await post(hook.url, "n\n3\nx", csv),
    /^400 .*record 2 does not fit .*n\\" must be an integer.*found \\"x/,
  );
  assertEquals(hook.payloads(), [
    '{"n":1,"zip":"7"}',
    '{"n":null,"zip":"007"}',
    '{"n":2,"zip":"7"}',
  ]);
  await using auto = await webhook({ types: "auto" });
  await post(auto.url, 'n\nNA\n"1,200.5"', csv);
  assertEquals(auto.payloads(), ['{"n":null}', '{"n":1200.5}']);
});

Deno.test("http source reads a long cell, Spark's quotes and Python's NaN", async () => {
  await using source = await webhook({});
  const csv = { "content-type": "text/csv" }, cell = "7,x\n".repeat(1_500);
  await post(source.url, `n,v\n1,"${cell}"\n2,"5\\""\n3,y`, csv);
  await post(source.url, '{"v": NaN}', { "content-type": "application/json" });
  assertMatch(
    await post(source.url, `n,v\n1,"${cell}`, csv),
    /^400 .*not closed/,
  );
  assertEquals(
    source.payloads().map((payload) => JSON.parse(payload).v),
    [cell, '5"', "y", "NaN"],
  );
});

Deno.test("http source takes a Basic login, also beside a token", async () => {
  const login = { username: "shop", password: "grün:1" };
  const basic = (text: string) => ({
    authorization: `Basic ${Buffer.from(text).toString("base64")}`,
  });
  const right = basic("shop:grün:1");
  await using hook = await webhook(login);
  const wrong = [
    {},
    basic("shop:"),
    basic("shop:grün:12"),
    basic("Shop:grün:1"),
    { authorization: "Basic %" },
    { authorization: "Bearer t" },
  ];
  for (const headers of wrong) {
    const answer = await fetch(hook.url, {
      method: "POST",
      body: "no",
      headers,
    });
    assertMatch(
      `${answer.status} ${await answer.text()}`,
      /^401 .*Basic login/,
    );
    assertMatch(answer.headers.get("www-authenticate")!, /^Basic realm=/);
  }
  assertMatch(await post(hook.url, "no", { ...right, origin: "null" }), /^403/);
  await post(hook.url, "header", right);
  await post(hook.url.replace("//", "//shop:gr%C3%BCn%3A1@"), "url");
  assertEquals(hook.payloads(), ["header", "url"]);

  await using both = await webhook({ ...login, token: "t" });
  await post(both.url, "no");
  await post(both.url, "login", right);
  await post(both.url, "token", { authorization: "Bearer t" });
  assertEquals(both.payloads(), ["login", "token"]);
});

Deno.test("http source refuses the options of a login that cannot work", async () => {
  const cases = [
    [{ username: "a" }, "or neither"],
    [{ password: "a" }, "or neither"],
    [{ username: "a:b", password: "c" }, "without a colon"],
    [{ username: "a", password: "" }, "password"],
  ] as const;
  for (const [given, rule] of cases) {
    await assertRejects(() => webhook(given), Error, rule);
  }
});
