/** `otlp` over HTTP, with compression and with `split`, against a mock. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { otlpSink } from "../../../lib/connectors/otlp/definition.ts";
import { requests } from "../../../lib/connectors/otlp/messages.ts";
import { driver } from "../../../lib/connectors/otlp/sink.ts";
import { encode } from "../../../lib/connectors/otlp/transcoding.ts";
import { compressed } from "../../../lib/connectors/shared/formats/compression.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { otlpRequest } from "../../fixtures/formats/otlp_samples.ts";
import { json, protocols, recordOf } from "./http_requests.ts";
import { listening } from "./listening.ts";

Deno.test("otlp source answers over HTTP as the specification says", async () => {
  let outcome = (): Promise<readonly string[]> => Promise.resolve([]);
  await using source = await listening(
    { protocol: "http", split: true, token: "t", max_bytes: 2_000 },
    () => outcome(),
  );
  const body = JSON.stringify(otlpRequest("Logs", { logRecords: [{}, {}] }));
  const post = async (
    given: { path?: string; method?: string; body?: string | Uint8Array },
    headers: object = {},
  ) => {
    const answer = await fetch(source.url + (given.path ?? "/v1/logs"), {
      method: "POST",
      body,
      ...given,
      headers: { authorization: "Bearer t", ...json, ...headers },
    } as RequestInit);
    const type = answer.headers.get("content-type")!.split("/")[1];
    return `${answer.status} ${type} ${await answer.text()}`;
  };
  const protobuf = { "content-type": "application/x-protobuf" };
  assertEquals(await post({}), "200 json {}");
  assertEquals(await post({ body: "{}" }), "200 json {}");
  assertEquals(await post({ body: "" }, protobuf), "200 x-protobuf ");
  assertMatch(await post({}, { authorization: "Bearer u" }), /^401 json/);
  assertMatch(await post({ path: "/" }), /^404 json.*\/v1\/logs/);
  assertMatch(await post({ path: "/v1/traces" }), /^400 json.*\/v1\/logs/);
  assertMatch(await post({ method: "PUT" }), /^405 json/);
  assertMatch(await post({}, { "content-type": "text/plain" }), /^415 json/);
  assertMatch(await post({}, { "content-encoding": "br" }), /^415 json/);
  assertMatch(await post({ body: body.slice(0, -1) }), /^400 json {"message"/);
  assertMatch(await post({ body: "no" }, protobuf), /^400 x-protobuf.*Cannot/s);
  for (const coding of ["gzip", "zstd"] as const) {
    const packed = await compressed(bytesOf(body), coding);
    const large = await compressed(bytesOf(body.padEnd(2_001)), coding);
    const headers = { "content-encoding": coding };
    assertEquals(await post({ body: packed }, headers), "200 json {}");
    assertMatch(await post({ body: packed.slice(0, -5) }, headers), /^400/);
    assertMatch(await post({ body: large }, headers), /^413.*max_bytes/);
  }
  outcome = () => Promise.resolve(["too large"]);
  assertEquals(
    await post({}),
    '200 json {"partialSuccess":{"rejectedLogRecords":"1","errorMessage":"too large"}}',
  );
  outcome = () =>
    Promise.reject(new ConveyorError(Code.ResourceExhausted, "full"));
  assertEquals(await post({}), '503 json {"message":"full"}');
});

Deno.test("otlp source without a token refuses a web page", async () => {
  await using source = await listening(
    { protocol: "http" },
    () => Promise.resolve([]),
  );
  const answer = await fetch(`${source.url}/v1/logs`, {
    method: "POST",
    headers: { ...json, origin: "http://localhost" },
    body: "{}",
  });
  assertMatch(`${answer.status} ${await answer.text()}`, /^403 .*token/);
});

Deno.test("otlp reads a partial success in each protocol, and gRPC has a limit after decompression", async () => {
  for (const protocol of protocols) {
    await using source = await listening(
      { protocol: protocol.split("/")[0], split: true, max_bytes: 5_000 },
      () => Promise.resolve(["never", "never"]),
    );
    const given = { url: source.url, protocol, compression: "zstd" };
    await using sink = await openSink(driver, optionsOf(otlpSink, given));
    const large = otlpRequest("Logs", { schemaUrl: "x".repeat(5_000) });
    const [partial, refused] = await sink.write([recordOf("metrics"), {
      recordType: "otlp.logs",
      payload: encode(requests.logs, large),
    }]);
    assertMatch(partial!, /rejected 2 of 5 items: never$/);
    assertMatch(refused!, /: The body must have at most 5000 bytes/);
  }
});

Deno.test(
  "otlp sink blames no record for plain text at a port with TLS, or for an unknown compression",
  async () => {
    let words = "";
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      (request) =>
        request.headers.has("content-encoding")
          ? new Response(words, { status: 400 })
          : new Response(),
    );
    const options = optionsOf(otlpSink, {
      url: `http://127.0.0.1:${server.addr.port}`,
      protocol: "http/protobuf",
      compression: "zstd",
    });
    await using sink = await openSink(driver, options);
    for (
      words of [
        "Client sent an HTTP request to an HTTPS server.",
        "The plain HTTP request was sent to HTTPS port",
        "unsupported Content-Encoding: zstd",
      ]
    ) {
      await rejection(
        driver.check!(options, stageOf()),
        Code.FailedPrecondition,
      );
      await rejection(sink.write([recordOf("logs")]), Code.Aborted);
    }
  },
);

Deno.test("otlp sink decides by the HTTP status who is at fault", async () => {
  let answer = (_path: string) => new Response("OK");
  const seen: string[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const { pathname, search } = new URL(request.url);
      seen.push(`${pathname}${search} ${textOf(await request.bytes())}`);
      return answer(pathname);
    },
  );
  const given = {
    url: `http://127.0.0.1:${server.addr.port}/otlp/v1/traces?team=a`,
    protocol: "http/json",
  };
  await using sink = await openSink(
    driver,
    optionsOf(otlpSink, { ...given, signal: "logs" }),
  );
  const request = '{"resourceLogs":[{"schemaUrl":"r"}]}';
  const [sent, other] = await sink.write([request, '{"body":"split"}']);
  assertEquals([sent, seen], ["ok", [`/otlp/v1/logs?team=a ${request}`]]);
  assertMatch(other!, /it has no "resourceLogs"/);

  const failing = (status: number, headers = {}) => () =>
    Response.json({ code: 3, message: "why" }, { status, headers });
  for (const status of [400, 412, 500]) {
    answer = failing(status);
    assertMatch(
      (await sink.write([request]))[0]!,
      RegExp(`answered ${status}: why$`),
    );
  }
  answer = () => new Response("<html>", { status: 500 });
  await rejection(sink.write([request]), Code.Aborted);
  for (
    const [code, ...statuses] of [
      [Code.Unavailable, 429, 503],
      [Code.DeadlineExceeded, 502, 504],
      [Code.FailedPrecondition, 401],
      [Code.Aborted, 403, 404, 405, 415, 501],
    ] as const
  ) {
    for (const status of statuses) {
      answer = failing(status);
      await rejection(sink.write([request]), code);
    }
  }
  answer = () => new Response("<html>");
  await rejection(sink.write([request]), Code.FailedPrecondition);

  const check = () => driver.check!(optionsOf(otlpSink, given), stageOf());
  answer = failing(404);
  await rejection(check(), Code.FailedPrecondition);
  answer = (path) => path.endsWith("logs") ? new Response() : failing(404)();
  assertEquals(await check(), []);

  answer = failing(429, { "retry-after": "3600" });
  const { retryDelayMs } = await rejection(
    sink.write([request]),
    Code.Unavailable,
  );
  assert(retryDelayMs! > 0);
});

Deno.test("otlp warns of half a character in JSON", async () => {
  const bodies: string[] = [];
  await using source = await listening(
    { protocol: "http", split: true },
    (records) => {
      bodies.push(
        ...records.map(({ payload }) => JSON.parse(textOf(payload)).body),
      );
      return Promise.resolve([]);
    },
  );
  const request = (stringValue: string) =>
    JSON.stringify(
      otlpRequest("Logs", { logRecords: [{ body: { stringValue } }] }),
    );
  const post = async (body: string) => {
    const answer = await fetch(`${source.url}/v1/logs`, {
      method: "POST",
      headers: json,
      body,
    });
    await answer.text();
  };
  const half = "\ud83d", warning = /^Text sent with U\+FFFD.*stringValue/;
  await post(request("😀"));
  assertEquals(source.logged, []);
  await post(request(half));
  assertMatch(source.logged.join(), warning);

  const options = optionsOf(otlpSink, {
    url: source.url,
    protocol: "http/protobuf",
  });
  const payloads = {
    "otlp.logs": request(half),
    "otlp.log_record": JSON.stringify({ body: half }),
  };
  for (const [recordType, text] of Object.entries(payloads)) {
    const stage = stageOf();
    await using sink = await openSink(driver, options, stage);
    assertEquals(await sink.write([{ recordType, payload: bytesOf(text) }]), [
      "ok",
    ]);
    assertMatch(stage.logged.join(), warning);
  }
  assertEquals(bodies, ["😀", "\ufffd", "\ufffd", "\ufffd"]);
});
