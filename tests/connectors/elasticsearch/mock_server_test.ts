/** `elasticsearch` against a mock of its server. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { elasticsearchSink } from "../../../lib/connector/builtin/elasticsearch/definition.ts";
import { driver } from "../../../lib/connector/builtin/elasticsearch/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";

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
  const items = [201, 429, 201, 200].map((status) => ({ index: { status } }));
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => Response.json({ items }),
  );
  const url = `http://127.0.0.1:${server.addr.port}`;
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
  ].map((reason) => ({
    create: { status: 409, error: { type: "conflict", reason } },
  }));
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => Response.json({ items }),
  );
  const url = `http://127.0.0.1:${server.addr.port}`, stage = stageOf();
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
