/**
 * Goal: a function with `every` loses no record. Method: a real router polls a paged API. With the argument
 * `long`, the router is killed 60 times.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { asRecords } from "../../../lib/core/records/blocks/block_records.ts";
import { ConveyorError } from "../../../lib/base/errors.ts";
import { log } from "../../../lib/base/log.ts";
import { driver } from "../../../lib/connectors/function/source.ts";
import type {
  Reader,
  StageContext,
} from "../../../lib/connectors/shared/contract/contract.ts";
import { BatchView } from "../../../lib/core/records/batch_view.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

/** One poll, with payload, key and cursor for each record, and with each cursor that has no record. */
async function polled(code: string, cursor?: string): Promise<string[][]> {
  const reader = await driver.open({
    code: encodeURIComponent(`export default ${code}`),
    timeoutMs: 60_000,
    memoryMib: 256,
    everyMs: 60_000,
    network: { hosts: [], concurrency: 1, rate: 0 },
    config: {},
  }, { pipelineId: "p", stageId: "s", log } as StageContext) as Reader;
  const { signal } = new AbortController();
  const found: string[][] = [];
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  for await (
    const event of reader.read({ partition: 0, cursor, signal, until: "now" })
  ) {
    if (event.kind === "progress") found.push([event.cursor]);
    else if (event.kind === "records") {
      const id = { sourceId: "s", partition: 0, sequenceNumber: 1n };
      const view = new BatchView(asRecords(event.batch).serialize(id));
      for (let i = 0; i < view.count; i++) {
        const key = text(view.idempotencyKey(i));
        found.push([text(view.payload(i)), key, event.cursorAfter(i)]);
      }
    }
  }
  return found;
}

Deno.test("only the last record of a page has its cursor, and a null cursor keeps the previous one", async () => {
  const found = await polled(
    `function* (cursor) {
      yield { records: [{ json: cursor }, { text: "a" }], cursor: { id: cursor + 1n } };
      yield { records: [], cursor: "b" };
      return { records: [{ text: "c" }], cursor: null };
    }`,
    "function:7:9007199254740993",
  );
  assertEquals(found.map((each) => each.toSpliced(1, 1).join(" ")), [
    "9007199254740993 function:7:9007199254740993",
    'a function:8:{"id":9007199254740994}',
    'function:9:"b"',
    'c function:9:"b"',
    'function:10:"b"',
  ]);
});

Deno.test("a record keeps its idempotency key if its page has changed, and no other record gets it", async () => {
  const keys = async (...pages: string[]) =>
    (await polled(`function* () {
      for (const page of ${JSON.stringify(pages)}) {
        yield { records: [...page].map((text) => ({ text })) };
      }
    }`)).flatMap(([, key]) => key ?? []);
  const first = await keys("aab", "a"), again = await keys("cab");
  assertEquals(again.slice(1), [first[0], first[2]]);
  assertEquals(new Set([...first, again[0]]).size, 5);
});

Deno.test("a poll that fails says why", async () => {
  for (
    const [code, reason] of Object.entries({
      "() => {\nthrow new Error('no') }": "no (line 2 of the function)",
      "() => [{ json: 1 }]": "a page must be { records:",
      "() => ({ records: [], next: 2 })": 'found the field "next"',
      "() => ({ records: [{ name: 1 }] })": 'a record has no field "name"',
      "() => ({ records: [], cursor: NaN })": "the cursor of a page",
    })
  ) await assertRejects(() => polled(code), ConveyorError, reason);
});

Deno.test("a polling source loses no record if its router is killed, and goes on from its cursor", async () => {
  let total = 0, status = 200;
  await using api = new LoopbackApi(({ searchParams }, { headers }) => {
    const after = Number(searchParams.get("after"));
    const length = Math.min(7, total - after);
    const items = Array.from({ length }, (_, at) => after + at + 1);
    const isKnown = headers.get("authorization") === "s3cret";
    return Response.json(items, { status: isKnown ? status : 401 });
  });
  const arrived = new Set<number>();
  // The sink refuses many requests, so the source is ahead of what is settled.
  await using sink = new LoopbackApi(async (_url, request) => {
    const body = await request.text().catch(() => "");
    if (Math.random() < 0.2) return new Response(null, { status: 503 });
    for (const n of body.match(/\d+/g) ?? []) arrived.add(Number(n));
    return new Response();
  });
  await using router = await HostedRouter.start({
    args: ["--connector-hosts", `${api.host},${sink.host}`],
    env: { TOKEN: "s3cret" },
  });
  await router.apply(`
id: p
enabled: true
stages:
  - id: in
    config: { token: "\${env:TOKEN}" }
    function:
      every: 20ms
      hosts: ["${api.host}"]
      code: |
        export default async function* (after = 0, { config }) {
          for (;;) {
            const headers = { authorization: config.token };
            const items = await (await fetch("${api.url}/?after=" + after, { headers })).json();
            if (items.length === 0) return;
            after = items.at(-1);
            yield { records: items.map((json) => ({ json })), cursor: after };
          }
        }
  - id: out
    retry: { initial_backoff: 5ms, max_backoff: 20ms }
    batch: { max_records: 10 }
    connector: { http: { url: "${sink.url}", format: json } }
edges: [in -> out]`);
  for (let round = Deno.args.includes("long") ? 60 : 1; round > 0; round--) {
    const killAt = total + 1 + Math.floor(Math.random() * 100);
    total += 100;
    await until(() => arrived.has(killAt));
    await router.restart("SIGKILL");
  }
  await until(() => arrived.size === total);
  status = 503;
  await router.process.line(`${api.url} answered 503`);
  status = 200;
  total++;
  await until(() => arrived.size === total);
  await router.restart("SIGTERM");
  api.requests.length = 0;
  await until(() => api.requests.length > 1);
  assert(!api.requests.includes("/?after=0"), `${api.requests}`);
});
