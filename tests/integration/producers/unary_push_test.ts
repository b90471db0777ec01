/** Goal: one call pushes fresh events. Method: real routers, and a check of what the sink has got. */
import { existsSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { ClusterClient, Code, type Record } from "@conveyor/grpc";
import { serversFolder } from "../../fixtures/servers/server_program.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { line, RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { eventCaller } from "../../fixtures/services/event_caller.ts";

const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
const grpcurl = `${serversFolder}/grpcurl/bin/grpcurl`;
const page = ["docs/reference/producers.md", "One call"] as const;

Deno.test("each field of an event arrives, and a paused pipeline fails the call with advice that works", async () => {
  await using setup = await RouterSetup.start();
  const stored: Record[] = [];
  await setup.sink("store", (record) => void stored.push(record));
  await (await setup.admin()).createPipeline({
    ...line("store"),
    enabled: false,
  });
  await using caller = await eventCaller(setup.url);
  const { message } = await rejection(caller.push(1), Code.FailedPrecondition);
  assertStringIncludes(message, 'paused, run "conveyor enable"');
  await ctl(["enable", "line", "--router", setup.url]);
  const event = {
    idempotencyKey: "order-1",
    key: "Zoë",
    recordType: "order",
    payload: Uint8Array.of(0, 255),
    metadata: { shop: "north" },
    eventTime: { seconds: 5n, nanos: 6 },
  };
  await caller.push(event);
  assertEquals<unknown>(
    stored.map((record) => ({
      idempotencyKey: decode(record.id!.idempotencyKey),
      key: decode(record.key),
      recordType: record.recordType,
      payload: Uint8Array.from(record.payload),
      metadata: { ...record.metadata },
      eventTime: record.eventTime,
    })),
    [event],
  );
});

testOrSkip(
  existsSync(grpcurl) ? undefined : "run .ci/servers/grpcurl",
  "the manual's line of grpcurl pushes an event",
  async () => {
    await using setup = await RouterSetup.start();
    const stored: string[] = [];
    await setup.sink(
      "store",
      ({ payload }) => void stored.push(decode(payload)),
    );
    await (await setup.admin()).createPipeline(line("store"));
    const command = (await blockUnder(...page, "sh"))
      .replace("grpcurl", grpcurl)
      .replace("people", "numbers")
      .replace("127.0.0.1:50051", new URL(setup.url).host);
    const { success, stderr } = await new Deno.Command("sh", {
      args: ["-c", command],
    }).output();
    assert(success, decode(stderr));
    assertEquals(stored, ["hello"]);
  },
);

/** Applies a pipeline to a table that drops repeats. Returns a reader of its numbers. */
async function tableOf(cluster: RouterCluster): Promise<() => unknown[]> {
  const path = `${cluster.folder}/events.db`;
  using created = new DatabaseSync(path);
  created.exec("create table events (id blob primary key, n integer)");
  await cluster.apply(`
id: p
enabled: true
stages:
  - { id: in, source: numbers }
  - id: out
    connector:
      sqlite:
        path: ${path}
        table: events
        columns: { id: idempotency_key, n: json }
        on_conflict: nothing
edges: [in -> out]`);
  return () => {
    using database = new DatabaseSync(path, { timeout: 30_000 });
    return database.prepare("select n from events order by n").all().map((
      { n },
    ) => n);
  };
}

Deno.test("three routers take thousands of calls without a Raft write, and a retry after kill -9 is stored once", async () => {
  await using cluster = await RouterCluster.start(3, {}, [
    "--http-addr",
    "127.0.0.1:0",
  ]);
  const stored = await tableOf(cluster);
  await using stack = new AsyncDisposableStack();
  const callers = await Promise.all(
    cluster.urls.map(async (url) => stack.use(await eventCaller(url))),
  );
  const client = stack.use(await ClusterClient.connect(cluster.urls[0]!));
  const metrics = `${await cluster.nodes[0]!.dashboard()}metrics`;
  const state = async () => ({
    entries: Number((await client.status()).commitIndex),
    series: (await (await fetch(metrics)).text()).split("\n").length,
  });
  let next = 0;
  const round = () =>
    Promise.all(
      Array.from({ length: 60 }, (_, at) => callers[at % 3]!.push(next++)),
    );
  await round();
  const before = await state();
  while (next < 3_000) await round();
  const after = await state();
  // A new cluster still writes a few entries of its own.
  assert(after.entries - before.entries < 10, Deno.inspect({ before, after }));
  assert(after.series - before.series < 10, Deno.inspect({ before, after }));

  const events = Array.from(
    { length: 200 },
    (_, at) => ({ text: `${next + at}`, idempotencyKey: `order-${at}` }),
  );
  const cut = events.map((event) => callers[2]!.push(event));
  await Promise.any(cut);
  await cluster.nodes[2]!.kill();
  await Promise.allSettled(cut);
  await Promise.all(
    [...events, ...events].map((event) => callers[1]!.push(event)),
  );
  assertEquals(stored(), [...Array(3_200).keys()]);
});
