/** The versions of the plain sink, at a real server. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { elasticsearchSink } from "../../../lib/connectors/elasticsearch/definition.ts";
import { driver } from "../../../lib/connectors/elasticsearch/sink.ts";
import type { WriteCall } from "../../../lib/connectors/shared/contract/contract.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import type { OpenSearch } from "../../fixtures/servers/opensearch.ts";
import { tombstone } from "../sql/table_tombstones.ts";

function numbered(sequence: number | bigint, record: Partial<Record>) {
  const id = {
    sourceId: "test",
    partition: 0,
    sequenceNumber: BigInt(sequence),
    idempotencyKey: bytesOf(`${sequence}`),
  };
  return { ...record, id };
}

const row = (sequence: number | bigint, v: unknown, id = 1) =>
  numbered(sequence, { payload: bytesOf(JSON.stringify({ id, v })) });

/** Keeps each request, so that the server can get it once more. */
function recorder(server: OpenSearch) {
  const requests: (() => Promise<Response>)[] = [];
  // The test server has no processors, so `ingest` changes the actions as a pipeline would.
  const hooks = {
    before: (): unknown => undefined,
    ingest: (body: string) => body,
  };
  const proxy = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const { method, headers } = request,
        body = hooks.ingest(await request.text());
      const { pathname, search } = new URL(request.url);
      const send = () =>
        fetch(server.url + pathname + search, {
          method,
          headers,
          body: body || null,
        });
      requests.push(send);
      await hooks.before();
      return await send();
    },
  );
  return Object.assign(hooks, {
    url: `http://127.0.0.1:${proxy.addr.port}`,
    requests,
    [Symbol.asyncDispose]: () => proxy.shutdown(),
  });
}

export async function versionSteps(
  step: Deno.TestContext["step"],
  server: OpenSearch,
): Promise<void> {
  await using proxy = recorder(server);
  const notes: unknown[] = [];
  const open = (index: string, given = {}, call: Partial<WriteCall> = {}) =>
    openSink(
      {
        open: async (...args) => {
          const writer = await driver.open(...args);
          return {
            write: (batch, own) => writer.write(batch, { ...own, ...call }),
            close: () => writer.close?.(),
          };
        },
      } as typeof driver,
      optionsOf(elasticsearchSink, {
        url: proxy.url,
        index,
        id: "json.id",
        tombstones: "delete",
        ...given,
      }),
      {
        ...stageOf(),
        targetKeys: {
          note: (parts) => Promise.resolve(void notes.push(parts)),
        },
      },
    );
  const put = (index: string, version: number | bigint) =>
    server.ask(
      "PUT",
      `${index}/_doc/1?version=${version}&version_type=external`,
      { id: 1, v: "foreign" },
    );
  const values = async (index: string) =>
    (await server.documents(index)).map((each) => JSON.parse(each).v);

  await step("no late write replaces a newer document", async () => {
    const writes = [
      [row(0, "a"), row(1, "b", 2)],
      [row(5, "c"), row(5, "of the same record")],
      [numbered(6, tombstone("1"))],
      [row(7, "d"), row(12, "e"), row(13, "f", 2)],
      [row(1_000_000_001, "of the next owner")],
      [row(3, "replayed"), numbered(4, tombstone("2"))],
      [row(2n ** 64n - 1n, "g")],
      [row(2n ** 64n - 1n, "h")],
    ];
    const wanted = [
      ["a", "b"],
      ["of the same record", "b"],
      ["b"],
      ["e", "f"],
      ["of the next owner", "f"],
      ["replayed"],
      ["g"],
      ["h"],
    ];
    for (const version of [0, 8, 2_000_000_000]) {
      const index = `late-${version}`;
      await server.ask("PUT", index, { aliases: { [`to-${index}`]: {} } });
      if (version > 0) await put(index, version);
      proxy.requests.length = 0;
      await using sink = await open(`to-${index}`);
      for (const [at, records] of writes.entries()) {
        assertEquals(await sink.write(records), records.map(() => "ok"));
        await Promise.all(
          proxy.requests.map(async (send) => (await send()).text()),
        );
        assertEquals(await values(index), wanted[at]);
      }
    }
    assertEquals(new Set(notes.splice(0).map(String)), new Set([""]));
  });

  await step("a router's numbers rise over a kill", async () => {
    await using router = await HostedRouter.start();
    proxy.requests.length = 0;
    await router.apply(`
      id: killed
      enabled: true
      stages:
        - { id: read, connector: { generate: { rate: 10, count: 10, template: '{"id":1,"v":{{n}}}' } } }
        - { id: store, connector: { opensearch: { url: "${proxy.url}", index: killed, id: json.id } } }
      edges: [read -> store]`);
    await until(async () => (await values("killed")).length > 0);
    await router.restart();
    await until(async () => (await values("killed"))[0] === 10);
    for (const send of proxy.requests.toReversed()) await (await send()).text();
    assertEquals(await values("killed"), [10]);
  });

  await step("a rising number needs one request", async () => {
    await using sink = await open("rising");
    proxy.requests.length = 0;
    await sink.write([row(1, "a"), row(2, "b")]);
    await sink.write([row(3, "c")]);
    assertEquals(proxy.requests.length, 2);
  });

  await step("a conflict after the end of the lease stands", async () => {
    await put("fenced", 100);
    proxy.requests.length = 0;
    const ended = new ConveyorError(Code.Unavailable, "lease");
    await using sink = await open(
      "fenced",
      {},
      {
        checkLease: () =>
          proxy.requests.length > 0 ? Promise.reject(ended) : Promise.resolve(),
      },
    );
    await assertRejects(() => sink.write([row(1, "old")]), Error, "lease");
    assertEquals(await values("fenced"), ["foreign"]);
  });

  await step("a record waits while another writer is quicker", async () => {
    let version = 100;
    await using sink = await open("raced");
    proxy.before = () => put("raced", version += 100);
    await rejection(sink.write([row(1, "a")]), Code.Unavailable);
    proxy.before = () => {};
    assertEquals(await sink.write([row(1, "a")]), ["ok"]);
    assertEquals(await values("raced"), ["a"]);
  });

  await step(
    "the newest record is last if two ids are one document",
    async () => {
      await put("merged", 10);
      await using sink = await open("merged");
      proxy.ingest = (body) => body.replace(/"_id":"\d"/g, '"_id":"1"');
      await sink.write([row(1, "a", 7), row(20, "b", 8)]);
      proxy.ingest = (body) => body;
      assertEquals(await values("merged"), ["b"]);
    },
  );

  await step("a refused record does not hide an earlier one", async () => {
    await put("refused", 10);
    await using sink = await open("refused");
    const results = await sink.write([row(1, "a"), row(20, { no: "text" })]);
    assertMatch(results.join(), /^ok,.*mapper_parsing_exception/);
    assertEquals(await values("refused"), ["a"]);
  });

  await step("the router repairs while the sink has no versions", async () => {
    notes.length = 0;
    await using without = await open("plain", { versions: false });
    await without.write([row(50, "a")]);
    await without.write([row(51, "b")]);
    assertMatch(await server.ask("GET", "plain/_doc/1"), /"_version":2,/);
    await using piped = await open("own");
    proxy.ingest = (body) => body.replace(/"version":\d+/, '"version":77');
    assertEquals(await piped.write([row(1, "a")]), ["ok"]);
    await rejection(piped.write([row(2, "b")]), Code.Aborted);
    proxy.ingest = (body) => body;
    assertEquals(notes, []);
    await using versioned = await open("plain");
    await versioned.write([row(52, "c")]);
    assertMatch(await server.ask("GET", "plain/_doc/1"), /"_version":52,/);
    assertEquals(notes, [[]]);
  });
}
