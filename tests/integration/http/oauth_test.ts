/** The `http` sink logs in at a token server, and sends to a server that takes only the latest token. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { Code } from "../../../lib/base/errors.ts";
import { httpSink } from "../../../lib/connectors/http/definition.ts";
import { driver } from "../../../lib/connectors/http/sink.ts";
import { Faults } from "../../../lib/core/topology/faults.ts";
import { Trial } from "../../contract/acceptance/trial.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { TokenServer } from "../../fixtures/mocks/token_server.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";

function apiOf(issuer: TokenServer) {
  const bodies: string[] = [];
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const body = await request.text();
      const login = request.headers.get("authorization");
      if (login !== `Bearer ${issuer.issued.at(-1)}` || body === "locked") {
        return new Response(`${login} is invalid`, { status: 401 });
      }
      bodies.push(body);
      return new Response();
    },
  );
  return {
    bodies,
    port: server.addr.port,
    options: {
      url: `http://127.0.0.1:${server.addr.port}`,
      oauth: issuer.options,
    },
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}

Deno.test("http sink gets one new token after a 401, and shows no token in its errors", async () => {
  await using issuer = new TokenServer();
  await using api = apiOf(issuer);
  const options = optionsOf(httpSink, { ...api.options, concurrency: 4 });
  await using sink = await openSink(driver, options);
  assertEquals(await sink.write(["a", "b", "c"]), ["ok", "ok", "ok"]);
  issuer.issued.push("the previous token is revoked");
  assertEquals(await sink.write(["d", "e", "f"]), ["ok", "ok", "ok"]);
  assertEquals(api.bodies.sort().join(""), "abcdef");
  assertEquals(issuer.requests.length, 2);
  assertMatch(
    (await rejection(sink.write(["locked"]), Code.FailedPrecondition)).message,
    /401: Bearer … is invalid$/,
  );
});

Deno.test("http sink does not blame the record for a silent token server", async () => {
  await using issuer = new TokenServer();
  await using api = apiOf(issuer);
  await using sink = await openSink(driver, optionsOf(httpSink, api.options));
  const silence = Promise.withResolvers<undefined>();
  issuer.answer = () => silence.promise;
  await rejection(sink.write(["a"], 20), Code.Unavailable);
  silence.resolve(undefined);
  assertEquals(await sink.write(["a"]), ["ok"]);
});

Deno.test("http sink refuses oauth beside another login", () => {
  const url = "https://example.com";
  const oauth = { token_url: url, client_id: "a", client_secret: "b" };
  for (const more of [{ username: "a" }, { headers: { Authorization: "a" } }]) {
    const faults = new Faults();
    httpSink.options.read({ url, oauth, ...more }, "options", faults);
    assertMatch(faults.list()[0]!.description, /keep one login/);
  }
});

Deno.test("http sink with oauth needs a granted token server, and records wait while that server fails", async () => {
  await using issuer = new TokenServer();
  await using other = new TokenServer();
  await using api = apiOf(issuer);
  await using router = await HostedRouter.start({
    args: [
      `--connector-hosts=127.0.0.1:${api.port},127.0.0.1:${issuer.port}`,
    ],
  });
  await using admin = await AdminClient.connect(router.url);
  await using trial = new Trial("http", "sink", router, admin);
  const refusalOf = (oauth: object) =>
    trial.apply({ ...api.options, oauth }).then(String, String);
  await trial.run(async () => {
    assertMatch(await refusalOf(other.options), /connector-hosts/);
    assertEquals(other.requests, []);
    assertMatch(
      await refusalOf({ ...issuer.options, client_secret: "wrong" }),
      /401: invalid_client; check "client_id"/,
    );
    await trial.apply({ ...api.options, dead_letter_statuses: [400] });
    const error = { error: "locked", error_description: issuer.clientSecret };
    issuer.answer = () => Response.json(error, { status: 400 });
    const isAcked = trial.begin(trial.push([{ payload: bytesOf("a") }]));
    assertMatch(await trial.reported(), /OAuth token: .* 400: locked: …/);
    issuer.answer = undefined;
    await trial.until(isAcked);
    assertEquals(api.bodies, ["a"]);
    assert(!router.process.lines.join().includes(issuer.clientSecret));
  });
});
