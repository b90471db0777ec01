/** What the `http` sink says about a server that may store nothing. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { httpSink } from "../../../lib/connector/builtin/http/definition.ts";
import { driver } from "../../../lib/connector/builtin/http/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { tlsFolder } from "../servers/server_program.ts";

Deno.test("http check tries the connection and the certificate, and sends no request", async () => {
  const [cert, key] = ["pem", "key"].map((ending) =>
    Deno.readTextFileSync(`${tlsFolder}/address.${ending}`)
  ) as [string, string];
  let requests = 0;
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, cert, key, onListen: () => {} },
    () => new Response(`${++requests}`),
  );
  const check = (given: object) =>
    driver.check!(optionsOf(httpSink, given), stageOf());
  const url = `https://127.0.0.1:${server.addr.port}`;
  assertEquals(await check({ url, tls: { ca: cert } }), []);
  const { message } = await rejection(check({ url }), Code.Unavailable);
  assertMatch(message, /certificate/);
  await rejection(
    check({ url: `http://127.0.0.1:${freePort()}` }),
    Code.Unavailable,
  );
  assertEquals(requests, 0);
});

Deno.test("http sink warns once of an answer 200 that reports a failure", async () => {
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => Response.json({ ok: false }),
  );
  const url = `http://127.0.0.1:${server.addr.port}`, stage = stageOf();
  await using sink = await openSink(
    driver,
    optionsOf(httpSink, { url }),
    stage,
  );
  assertEquals(await sink.write(["1", "2"]), ["ok", "ok"]);
  assertEquals(stage.logged.length, 1);
  assertMatch(stage.logged[0]!, /may report a failure.*"ok": false/s);
});
