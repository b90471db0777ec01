import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { oauthField } from "../../../../../lib/connectors/shared/login/oauth_option.ts";
import {
  OAuthTokens,
  tokenRetryMs,
} from "../../../../../lib/connectors/shared/login/oauth_tokens.ts";
import { Faults } from "../../../../../lib/core/topology/faults.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { TokenServer } from "../../../../fixtures/mocks/token_server.ts";
import { freePort } from "../../../../fixtures/process/free_ports.ts";
import { until } from "../../../../fixtures/time/until.ts";

function tokensOf(server: TokenServer, more = {}, time = { ms: 0 }) {
  const faults = new Faults();
  const options = oauthField.read({ ...server.options, ...more }, "", faults);
  assertEquals(faults.list(), []);
  const now = () => time.ms;
  return new OAuthTokens(options!, { nowMs: now, monotonicMs: now });
}

Deno.test("OAuthTokens sends the login in the header or the body, once for all callers", async () => {
  await using server = new TokenServer();
  for (const place of ["header", "body"]) {
    await using tokens = tokensOf(server, {
      credentials_in: place,
      scope: "read write",
      parameters: { audience: "https://api" },
    });
    const all = await Promise.all([tokens.get(), tokens.get(), tokens.get()]);
    assertEquals(new Set([...all, await tokens.get()]).size, 1);
    const form = server.requests.at(-1)!;
    assertEquals(
      [form.get("scope"), form.get("audience"), form.has("client_secret")],
      ["read write", "https://api", place === "body"],
    );
  }
  assertEquals(server.requests.length, 2);
});

Deno.test("OAuthTokens renews before the expiry, and keeps a valid token while the server fails", async () => {
  await using server = new TokenServer();
  server.expiresIn = "1000";
  const time = { ms: 0 };
  await using tokens = tokensOf(server, {}, time);
  const at = async (ms: number) => (time.ms = ms, (await tokens.get()).value);
  assertEquals([await at(0), await at(799_999)], ["token-1", "token-1"]);
  await until(async () => await at(800_000) === "token-2");
  server.answer = () => new Response("", { status: 500 });
  assertEquals(
    [await at(1_600_000), await at(1_600_001)],
    ["token-2", "token-2"],
  );
  await until(() => server.requests.length === 3);
  await rejection(at(1_800_000), Code.Unavailable);
  server.answer = server.expiresIn = undefined;
  assertEquals((await tokens.get()).expiresAtMs, Infinity);
});

Deno.test("OAuthTokens replaces a refused token, but not each token of a server that refuses all", async () => {
  await using server = new TokenServer();
  const time = { ms: 0 };
  await using tokens = tokensOf(server, {}, time);
  const first = await tokens.get();
  assert(tokens.refused(first));
  const second = await tokens.get();
  assertEquals([tokens.refused(first), tokens.refused(second)], [true, false]);
  assertEquals((await tokens.get()).value, "token-2");
  time.ms = tokenRetryMs;
  assert(tokens.refused(second));
  assertEquals((await tokens.get()).value, "token-3");
});

Deno.test("OAuthTokens fails only with codes that make records wait, and shows no secret", async () => {
  await using server = new TokenServer();
  await using tokens = tokensOf(server);
  const echo = { error: "bad", error_description: server.clientSecret };
  for (
    const [status, body, code, words] of [
      [400, echo, Code.FailedPrecondition, /400: bad: …; check "client_id"/],
      [413, {}, Code.FailedPrecondition, /413: .*check "token_url"/],
      [200, { id_token: "x" }, Code.FailedPrecondition, /200: no JSON with/],
      [200, { access_token: "a\nb" }, Code.FailedPrecondition, /no JSON with/],
      [200, null, Code.FailedPrecondition, /no JSON with/],
      [504, "down", Code.Unavailable, /answered 504$/],
    ] as const
  ) {
    server.answer = () => Response.json(body, { status });
    assertMatch((await rejection(tokens.get(), code)).message, words);
  }
  const silence = Promise.withResolvers<undefined>();
  server.answer = () => silence.promise;
  await rejection(tokens.get(1), Code.Unavailable);
  silence.resolve(undefined);
  assertEquals((await tokens.get()).value, "token-1");
  await using unreachable = tokensOf(server, {
    token_url: `http://127.0.0.1:${freePort()}`,
  });
  await rejection(unreachable.get(), Code.Unavailable);
});
