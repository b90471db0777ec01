/** `elasticsearch` against a mock of its server. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { elasticsearchSink } from "../../../lib/connectors/elasticsearch/definition.ts";
import { driver } from "../../../lib/connectors/elasticsearch/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { type MockNode, mockNode } from "./mock_node.ts";

Deno.test("elasticsearch check refuses wrong credentials", async () => {
  await using server = Deno.serve({
    hostname: "127.0.0.1",
    port: 0,
    onListen: () => {},
  }, () => new Response("Unauthorized", { status: 401 }));
  const url = `http://127.0.0.1:${server.addr.port}`;
  const options = optionsOf(elasticsearchSink, { url, index: "a" });
  await rejection(driver.check!(options, stageOf()), Code.FailedPrecondition);
});

Deno.test("elasticsearch sink repeats only rejected documents and their later versions", async () => {
  const items = [201, 429, 201, 200].map((status) => ({ status }));
  await using server = mockNode(() => items.shift()!);
  const { url } = server;
  await using sink = await openSink(
    driver,
    optionsOf(elasticsearchSink, { url, index: "a", id: "json.id" }),
  );
  assertEquals(
    await sink.write([1, 2, 3, 2].map((id) => `{"id":${id}}`)),
    ["ok", "not tried", "ok", "not tried"],
  );
});

Deno.test("elasticsearch sink takes a conflict for a repeat only if the id exists", async () => {
  const items = [
    "[1]: version conflict, document already exists (current version [1])",
    "[other]: version conflict, document already exists (current version [1])",
    "[3]: version conflict, current version [2] is higher",
  ].map((reason) => ({ status: 409, error: { type: "conflict", reason } }));
  await using server = mockNode(() => items.shift()!);
  const { url } = server, stage = stageOf();
  const given = { url, index: "a", id: "json.id", on_conflict: "nothing" };
  await using sink = await openSink(
    driver,
    optionsOf(elasticsearchSink, given),
    stage,
  );
  const results = await sink.write([1, 2, 3].map((id) => `{"id":${id}}`));
  assertMatch(results.join(), /^ok,ok,.*409.*is higher$/);
  assertEquals(stage.logged.length, 1);
  assertMatch(stage.logged[0]!, /not stored.*other/s);
});

Deno.test("elasticsearch sink blames a document for the processor fail, but not for a missing routing", async () => {
  const items = [
    {
      status: 500,
      error: { type: "fail_processor_exception", reason: "no id" },
    },
    {
      status: 400,
      error: { type: "routing_missing_exception", reason: "required" },
    },
  ];
  await using server = mockNode(() => items.shift()!);
  await using sink = await sinkAt(server, { index: "a" });
  assertMatch(`${await sink.write(["{}"])}`, /no id/);
  await rejection(sink.write(["{}"]), Code.Aborted);
});

const sinkAt = ({ url }: MockNode, given: object, stage = stageOf()) =>
  openSink(driver, optionsOf(elasticsearchSink, { url, ...given }), stage);
const checkAt = ({ url }: MockNode, given: object) =>
  driver.check!(optionsOf(elasticsearchSink, { url, ...given }), stageOf());
const streamWith = (mode: string) => () =>
  Response.json({
    ".ds-m-2026.01.01-000001": { settings: { index: { mode } } },
  });
const inFailureStore = {
  status: 201,
  result: "created",
  failure_store: "used",
};

Deno.test("elasticsearch sink reports a document in the failure store, and a dropped one", async () => {
  const items = [{ status: 201 }, inFailureStore, {
    status: 200,
    result: "noop",
  }];
  await using server = mockNode(
    ({ document }) => items[document!.n as number]!,
    streamWith("logsdb"),
  );
  for (
    const [failure_store, results, logged] of [
      [
        "dead_letter",
        /^ok,.*failure store.*,ok$/,
        /^[^,]*pipeline has dropped/,
      ],
      ["warn", /^ok,ok,ok$/, /failure store.*pipeline has dropped/s],
    ] as const
  ) {
    const stage = stageOf();
    await using sink = await sinkAt(
      server,
      { index: "m", failure_store },
      stage,
    );
    assertMatch(
      (await sink.write(['{"n":0}', '{"n":1}', '{"n":2}'])).join(),
      results,
    );
    assertMatch(stage.logged.join(), logged);
  }
});

Deno.test("elasticsearch sink leaves out its ids only for an index that makes its own", async () => {
  const refusal = (reason: string) => ({
    status: 400,
    error: { type: "illegal_argument_exception", reason },
  });
  const hidden = () => new Response(null, { status: 403 });
  for (
    const [withId, settings] of [
      [refusal("_id must be unset or set to [A] but was [B]"), hidden],
      [refusal("Document ID is not supported in create/index"), hidden],
      [inFailureStore, streamWith("time_series")],
    ] as const
  ) {
    const stored: string[] = [];
    await using server = mockNode(({ _index, _id }) => {
      if (_index === "m" && _id) return withId;
      stored.push(`${_index} ${!!_id}`);
      return { status: 201 };
    }, settings);
    await using sink = await sinkAt(server, { index: "{{json.to}}" });
    const both = ['{"to":"m"}', '{"to":"logs"}'];
    assertEquals(await sink.write(both), ["not tried", "ok"]);
    assertEquals(await sink.write(both), ["ok", "ok"]);
    assertEquals(stored, ["logs true", "m false", "logs true"]);
  }
});

Deno.test("elasticsearch sends a known time series no id, and check refuses the option", async () => {
  await using server = mockNode(
    ({ _id }) => _id ? inFailureStore : { status: 201 },
    streamWith("time_series"),
  );
  const stage = stageOf();
  await using sink = await sinkAt(server, { index: "m" }, stage);
  assertEquals(await sink.write(["{}"]), ["ok"]);
  assertMatch(stage.logged.join(), /makes its own ids/);
  assertEquals(await checkAt(server, { index: "m" }), []);
  const refused = checkAt(server, {
    index: "m",
    id: "key",
    on_conflict: "nothing",
  });
  const { message } = await rejection(refused, Code.FailedPrecondition);
  assertMatch(message, /time series.*Remove "id"/);
});

Deno.test("elasticsearch check refuses a user who may not write, but needs no right to delete", async () => {
  await using server = mockNode(({ _index }) => ({
    status: 403,
    error: {
      type: "security_exception",
      reason: `action [indices:data/write/${_index}] is unauthorized`,
    },
  }));
  assertEquals(await checkAt(server, { index: "delete" }), []);
  await rejection(checkAt(server, { index: "bulk" }), Code.FailedPrecondition);
});
