/**
 * Goal: a server cannot tell a function's request from that of plain `fetch`, and both callers see the same answer.
 * Method: one module runs in a real sandbox and in this process, and two servers note each request as it was sent.
 */
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { brotliCompressSync, deflateSync, gzipSync } from "node:zlib";
import { assert, assertEquals } from "@std/assert";
import { hosted, resultsOf } from "../../fixtures/drivers/function_calls.ts";

/** Each payload is code. Its result is what the caller sees of the response, or any other value. */
const code = (api: string, other: string) => `
  const api = "http://${api}";
  const other = "http://${other}";
  const stream = () => new Blob(["früh"]).stream();
  const form = new FormData();
  form.set("name", "früh");
  form.set("file", new File([Uint8Array.of(0, 255)], "a.png", { type: "image/png" }));
  async function seen(value) {
    if (!(value instanceof Response)) return { value };
    const { status, statusText, url, redirected, type, bodyUsed, headers, body } = value;
    const bytes = body && [...await value.bytes()].join();
    return { status, statusText, url, redirected, type, bodyUsed, headers: [...headers], bytes };
  }
  export default async (record) => ({
    text: JSON.stringify(await eval(record.text).then(seen, (error) => error.name)),
  });`;

const compressors = {
  gzip: gzipSync,
  br: brotliCompressSync,
  deflate: deflateSync,
};

/** The query states the answer: `status`, `body`, and headers. */
function answer(query: URLSearchParams, response: ServerResponse): void {
  const { status = 200, body = '{"a":"spät"}', ...headers } = Object
    .fromEntries(query);
  const compress =
    compressors[headers["content-encoding"] as keyof typeof compressors];
  response.sendDate = false;
  response.writeHead(Number(status), {
    ...headers,
    "set-cookie": ["a=1", "b=2"],
  });
  response.end(compress?.(body) ?? body);
}

/** Returns the host. The noted headers keep their order and spelling, and only the random boundary of a form is replaced. */
async function listen(
  requests: string[],
  owned: AsyncDisposableStack,
): Promise<string> {
  const server = createServer(async (request, response) => {
    const { method, url, httpVersion, rawHeaders } = request;
    const body = (await buffer(request)).toString("latin1");
    const raw = [method, url, httpVersion, ...rawHeaders, body].join("\n");
    const boundary = /^--(.+)\r\n/.exec(body)?.[1];
    requests.push(boundary ? raw.replaceAll(boundary, "BOUNDARY") : raw);
    answer(new URL(url!, "http://127.0.0.1").searchParams, response);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  owned.defer(async () => {
    server.close().closeAllConnections();
    await once(server, "close");
  });
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** `plainCall` takes the place of each call outside the sandbox. */
async function assertAlike(
  calls: readonly string[],
  { isReplacing = false, plainCall = (call: string) => call } = {},
): Promise<void> {
  await using owned = new AsyncDisposableStack();
  const requests: string[] = [];
  const hosts = [
    await listen(requests, owned),
    await listen(requests, owned),
  ] as const;
  const module = code(...hosts);
  const plain = await import(
    `data:text/javascript,${encodeURIComponent(module)}`
  );
  await using it = hosted(module, {
    network: { hosts, concurrency: 1, rate: 0, isReplacing },
  });
  for (const call of calls) {
    const { text } = await plain.default({ text: plainCall(call) });
    const expected = requests.splice(0);
    assert(expected.length > 0, `${call} sent nothing`);
    const results = await resultsOf(it, [call]);
    assertEquals(requests.splice(0), expected, call);
    assertEquals(results, [text], call);
  }
}

const wholeBodies = [
  "undefined",
  "null",
  '""',
  '"früh"',
  '"a".repeat(200_000)',
  "new Uint8Array(0)",
  "Uint8Array.of(1, 0, 255, 2).subarray(1, 3)",
  "new ArrayBuffer(3)",
  'new Blob(["früh"])',
  'new Blob(["a,b"], { type: "text/csv" })',
  "form",
  'new URLSearchParams({ a: "früh & spät" })',
];
const streams = ["stream()", "stream().values()"];

/** The ways to pass each body to `fetch`. */
function sending(method: string, bodies: readonly string[]): string[] {
  return bodies.flatMap((body) => [
    `fetch(api, { method: "${method}", body: ${body} })`,
    `fetch(new Request(api, { method: "${method}", body: ${body} }))`,
    `fetch(new Request(api, { method: "${method}", body: ${body} }), { headers: { a: "b" } })`,
    `fetch(new Request(api, { method: "${method}", body: "old" }), { body: ${body} })`,
  ]);
}

Deno.test("a function sends each kind of body as plain fetch does", async () => {
  await assertAlike([
    ...["POST", "DELETE"].flatMap((method) => [
      ...sending(method, wholeBodies),
      ...streams.map((body) =>
        `fetch(api, { method: "${method}", body: ${body} })`
      ),
    ]),
    ...sending("PUT", wholeBodies),
    ...sending("PATCH", wholeBodies),
  ]);
  await assertAlike(sending("POST", wholeBodies), { isReplacing: true });
});

Deno.test("a function sends the stream of a Request or of a replacing write with its length", async () => {
  const plainCall = (call: string) =>
    call.replace("stream()", 'new Blob(["früh"])');
  await assertAlike([
    ...sending("PUT", ["stream()"]),
    'fetch(new Request(api, { method: "POST", body: stream() }))',
  ], { plainCall });
  await assertAlike(sending("POST", ["stream()"]), {
    plainCall,
    isReplacing: true,
  });
});

Deno.test("a function sends an empty Blob with its length", () =>
  assertAlike(sending("POST", ["new Blob([])"]), {
    plainCall: (call) => call.replace("new Blob([])", "new Uint8Array(0)"),
  }));

Deno.test("a function sends methods, addresses and headers as plain fetch does", () =>
  assertAlike([
    ...["GET", "HEAD", "OPTIONS", "PROPFIND", "post"].map((method) =>
      `fetch(api, { method: "${method}" })`
    ),
    'fetch(new URL("/a b/früh?c=%2F#d", api))',
    'fetch(api.replace("//", "//ann:secret@"))',
    'fetch(api, { headers: [["X-A", "1"], ["x-a", "2"], ["User-Agent", "mine"], ["Range", "bytes=1-"]] })',
    ...["POST", "PUT"].flatMap((method) => [
      `fetch(api, { method: "${method}", body: "{}", headers: { "content-type": "a/b", "content-length": "2" } })`,
      `fetch(new Request(api, { method: "${method}", body: "a" }).clone())`,
    ]),
  ]));

Deno.test("a function follows redirects as plain fetch does", () => {
  const headers = '{ authorization: "Bearer a", cookie: "b=c", "x-key": "d" }';
  const options = [
    'method: "GET"',
    'method: "HEAD"',
    'method: "POST", body: "a"',
    'method: "POST", body: form',
    'method: "POST", body: stream()',
    'method: "PUT", body: "a"',
    'method: "PUT", body: form',
    'method: "POST", body: "a", redirect: "manual"',
    'method: "PUT", body: "a", redirect: "manual"',
    'redirect: "error"',
  ];
  return assertAlike([301, 302, 303, 307, 308].flatMap((status) => [
    `fetch(api + "?status=${status}")`,
    ...['"/next"', "other"].flatMap((target) =>
      options.map((each) =>
        `fetch(api + "?status=${status}&location=" + ${target}, { headers: ${headers}, ${each} })`
      )
    ),
  ]));
});

Deno.test("a function handles compression as plain fetch does", () =>
  assertAlike([
    ...Object.keys(compressors).flatMap((name) => [
      `fetch(api + "?content-encoding=${name}")`,
      `fetch(api + "?content-encoding=${name}", { method: "HEAD" })`,
      `fetch(api + "?content-encoding=${name}", { headers: { "accept-encoding": "${name}" } })`,
    ]),
    'fetch(api, { headers: { "accept-encoding": "identity" } })',
    `fetch(api, { method: "POST", headers: { "content-encoding": "gzip" },
      body: stream().pipeThrough(new CompressionStream("gzip")) })`,
  ]));

Deno.test("a function reads an answer as the caller of plain fetch does", () =>
  assertAlike([
    ...[201, 204, 304, 400, 401, 403, 404].map((status) =>
      `fetch(api + "?status=${status}")`
    ),
    ...[
      "",
      "null",
      "{",
      "1 2",
      " [1.5] ",
      "%EF%BB%BF[1]",
      '{"a":1,"a":2}',
      '{"__proto__":1}',
    ].map((body) => `fetch(api + '?body=${body}').then((it) => it.json())`),
    ...[
      "it.text()",
      "it.clone()",
      "it.clone().json()",
      "it.text().then(() => it.json())",
      "it.blob().then((blob) => [blob.type, blob.size])",
      "it.body.cancel()",
      '{ const reader = it.body.getReader({ mode: "byob" }); return reader.read(new Uint8Array(99)).finally(() => reader.cancel()); }',
      "Object.assign(it, { json: it.text }).json()",
    ].map((read) => `fetch(api + "?content-type=a/b").then((it) => ${read})`),
  ]));
