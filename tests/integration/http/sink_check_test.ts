/** What the `http` sink says about a server that may store nothing. */
import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { httpSink } from "../../../lib/connectors/http/definition.ts";
import { driver } from "../../../lib/connectors/http/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { optionsOf, stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";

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

Deno.test("http check tries each kind of login at check_path", async () => {
  const logins = [`Basic ${btoa("ada:right")}`, "Bearer right"];
  await using api = new LoopbackApi(({ pathname }, { method, headers }) => {
    if (pathname === "/token") return Response.json({ access_token: "right" });
    const isKnown = logins.includes(headers.get("authorization") ?? "");
    const status = pathname === "/down" ? 503 : isKnown ? 200 : 401;
    return new Response(method, { status });
  });
  const usual = { url: `${api.url}/events`, check_path: "/me?short" };
  const check = (given: object) =>
    driver.check!(optionsOf(httpSink, { ...usual, ...given }), stageOf());
  const token_url = `${api.url}/token`;
  for (
    const given of [
      { username: "ada", password: "right" },
      { headers: { Authorization: "Bearer right" } },
      { oauth: { token_url, client_id: "a", client_secret: "b" } },
    ]
  ) assertEquals(await check(given), []);
  const { message } = await rejection(
    check({ username: "ada", password: "wrong" }),
    Code.FailedPrecondition,
  );
  assertMatch(message, /401: GET/);
  await rejection(check({ check_path: "/down" }), Code.Unavailable);
  assertEquals(
    new Set(api.requests),
    new Set(["/me?short", "/token", "/down"]),
  );
  assertThrows(
    () => optionsOf(httpSink, { ...usual, check_path: `//${api.host}` }),
    Error,
    "must be a path",
  );
});
