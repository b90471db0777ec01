/** What the sink concludes from an answer, and the source from a charset. Each test runs the step that its error names. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import {
  httpSink,
  httpSource,
} from "../../../lib/connectors/http/definition.ts";
import { recordsOfRequest } from "../../../lib/connectors/http/request_records.ts";
import { driver } from "../../../lib/connectors/http/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";

function api(answer: (body: string, count: number) => Response) {
  const bodies: string[] = [];
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const body = await request.text();
      return answer(body, bodies.push(body));
    },
  );
  const url = `http://127.0.0.1:${server.addr.port}`;
  return {
    url,
    bodies,
    sink: (given = {}) =>
      openSink(driver, optionsOf(httpSink, { url, ...given })),
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}

const status = (status: number, headers = {}) =>
  new Response(null, { status, headers });

Deno.test("a 200 that reports a failure makes dead letters without a repeat", async () => {
  await using server = api((body) =>
    Response.json({ ok: !body.includes("2"), error: "", secret: "s3" })
  );
  await using single = await server.sink();
  const [first, second, third] = await single.write(["1", "2", "3"]);
  assertEquals([first, third], ["ok", "ok"]);
  assertMatch(second, /200: "ok": false\. .*"stored_statuses: \[200\]"$/);
  await using batched = await server.sink({ format: "json" });
  assertEquals(await batched.write(["1", "2"]), [second, second]);
  await using trusting = await server.sink({ stored_statuses: [200] });
  assertEquals(await trusting.write(["2"]), ["ok"]);
  assertEquals(server.bodies, ["1", "2", "3", "[1,2]", "2"]);
});

Deno.test("a 302 or 303 to a POST stops the sink, and a PUT is sent again", async () => {
  for (const code of [302, 303]) {
    await using server = api(() => status(code, { location: "/leads/1" }));
    await using sink = await server.sink();
    for (const _ of [1, 2]) {
      const error = await rejection(
        sink.write(["1", "2"]),
        Code.FailedPrecondition,
      );
      assertMatch(error.message, RegExp(`"stored_statuses: \\[${code}\\]"`));
    }
    assertEquals(server.bodies.splice(0), ["1"]);
    await using trusting = await server.sink({ stored_statuses: [code] });
    assertEquals(await trusting.write(["1", "2"]), ["ok", "ok"]);
    assertEquals(server.bodies.splice(0), ["1", "2"]);
    await using replacing = await server.sink({ method: "PUT" });
    for (const _ of [1, 2]) await assertRejects(() => replacing.write(["1"]));
    assertEquals(server.bodies, ["1", "1"]);
  }
});

Deno.test("a 409 after an attempt without an answer blames no record", async () => {
  for (const [format, records] of [["raw", ["1"]], ["json", ["1", "2"]]]) {
    const statuses = [504, 409, 409, 409, 201, 409];
    await using server = api((_, count) => status(statuses[count - 1]));
    await using sink = await server.sink({ format });
    await assertRejects(() => sink.write(records));
    const code = format === "raw" ? Code.Aborted : Code.Unavailable;
    for (const _ of [1, 2, 3]) await rejection(sink.write(records), code);
    assertEquals(await sink.write(records), records.map(() => "ok"));
    assertMatch((await sink.write(["1"]))[0], /answered 409$/);
  }
  await using server = api((_, count) => status(count === 1 ? 504 : 409));
  await using sink = await server.sink({ dead_letter_statuses: [409] });
  await assertRejects(() => sink.write(["1"]));
  assertMatch((await sink.write(["1"]))[0], /answered 409$/);
});

function payloadOf(text: string, type: string, given = {}) {
  const options = optionsOf(httpSource, { listen: "127.0.0.1:1", ...given });
  const body = Uint8Array.from(text, (char) => char.charCodeAt(0));
  const headers = new Headers({ "content-type": type });
  const [record] = recordsOfRequest(headers, "/", "", body, options).records;
  assertEquals(record.metadata, { path: "/" });
  return record.payload;
}

Deno.test("the source decodes each kind of text by its charset", () => {
  const json = '{"name":"Zoë"}', form = "application/x-www-form-urlencoded";
  for (
    const [text, type, given] of [
      [json, "application/json"],
      [json, "application/cloudevents+json"],
      [json, "application/x-ndjson"],
      [json, "text/plain"],
      [`[${json}]`, "application/json", { format: "json" }],
      [`{"all":[${json}]}`, "application/json", { records_at: "all" }],
      ["name\nZoë\n", "text/csv"],
      ["name=Zo%EB", form, { format: "form" }],
      ["name=Zoë", form, { format: "form" }],
    ]
  ) {
    const stated = payloadOf(text, `${type}; charset=ISO-8859-1`, given);
    assertEquals(textOf(stated), json, type);
    const overridden = { ...given, encoding: "windows-1252" };
    const wrong = `${type}; charset=utf-8`;
    assertEquals(textOf(payloadOf(text, wrong, overridden)), json, type);
  }
});

Deno.test("the source keeps the bytes of format: raw, of XML and of binary types", () => {
  for (
    const [type, given] of [
      ["application/json; charset=ISO-8859-1", { format: "raw" }],
      ["text/xml; charset=ISO-8859-1"],
      ["application/octet-stream; charset=binary"],
    ]
  ) assertEquals([...payloadOf("ë", type, given)], [0xeb]);
});

Deno.test("a sink that has stopped at a login sends again after an edit", async () => {
  let isLoggedIn = false;
  await using server = api(() =>
    isLoggedIn ? status(201) : status(303, { location: "/login" })
  );
  await using router = await EmbeddedRouter.start();
  const apply = (more: string) =>
    router.apply(`
id: leads
enabled: true
stages:
  - { id: make, connector: { generate: { count: 2, template: "{{n}}" } } }
  - { id: send, connector: { http: { url: "${server.url}"${more} } } }
edges: [make -> send]`);
  await apply("");
  await until(async () =>
    (await router.stage("leads", "send"))?.trouble.includes("has stopped")
  );
  assertEquals(server.bodies, ["1"]);
  isLoggedIn = true;
  await apply(", headers: { Cookie: session }");
  await until(() => server.bodies.length >= 3);
  assertEquals(server.bodies, ["1", "1", "2"]);
});
