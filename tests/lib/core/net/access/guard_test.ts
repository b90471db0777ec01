import { assertEquals, assertThrows } from "@std/assert";
import { ConveyorError } from "../../../../../lib/base/errors.ts";
import { Guard } from "../../../../../lib/core/net/access/guard.ts";
import { tokenOf, tokensFor } from "../../../../fixtures/net/role_tokens.ts";

const text = (name: string): string =>
  Deno.readTextFileSync(
    new URL(`../../../../fixtures/net/tls/${name}`, import.meta.url),
  );
const pair = (name: string) => ({
  cert: text(`${name}.pem`),
  key: text(`${name}.key`),
});
const fieldOf = (work: () => unknown) =>
  assertThrows(work, ConveyorError).details[0]?.field;

Deno.test("Guard refuses settings that would protect nothing, or lock the routers out", () => {
  for (
    const name of ["required", "requiredForMetrics", "nodeToken", "tokens"]
  ) {
    assertEquals(
      fieldOf(() => new Guard({ access: { [name]: true } })),
      `access.${name}`,
    );
  }
  const guard = new Guard({ access: { tokens: "" } });
  assertEquals(fieldOf(() => guard.requireNodeRole()), "access.nodeToken");
  assertEquals(
    fieldOf(() => new Guard({}).renew({ tokens: "" })),
    "access.tokens",
  );
});

Deno.test("Guard.renew() keeps the old values if the new ones are invalid, and reaches copies of dial", () => {
  const tls = pair("server");
  const guard = new Guard({
    grpc: { tls },
    access: { tokens: tokensFor(), nodeToken: "old" },
  });
  const dial = { ...guard.dial };
  for (
    const [field, renewal] of Object.entries({
      "access.tokens": { tokens: `nonsense\n${tokensFor()}` },
      "tls.key": { tls: { ...tls, key: text("client.key") } },
      "tls.clientCa": { tls: { ...tls, clientCa: text("ca.pem") } },
    })
  ) assertEquals(fieldOf(() => guard.renew(renewal)), field);
  assertEquals(guard.access.callerOfToken(tokenOf("viewer"))?.role, "viewer");
  assertEquals(dial.tls, tls);
  guard.renew({ tls: pair("client"), nodeToken: "new" });
  assertEquals(dial.tls, pair("client"));
  assertEquals((dial.bearerToken as () => string)(), "new");
});

Deno.test("Guard.renew() ends a token whose line is gone or invalid, also beside a typo", () => {
  const guard = new Guard({ access: { tokens: tokensFor() } });
  const tokens = tokensFor(["viewer", "source"]).replace("viewer", "veiwer");
  assertEquals(fieldOf(() => guard.renew({ tokens })), "access.tokens");
  assertEquals(
    (["operator", "viewer", "source"] as const).map((role) =>
      guard.access.callerOfToken(tokenOf(role))?.role
    ),
    [undefined, undefined, "source"],
  );
  assertEquals(guard.tokensFault?.slice(0, 6), "line 1");
  guard.renew({ tokens: tokensFor() });
  assertEquals(guard.tokensFault, undefined);
});

Deno.test("Guard refuses a waiver together with what it waives", () => {
  const tokens = { access: { tokens: "", tokensDisabled: true } };
  assertEquals(fieldOf(() => new Guard(tokens)), "access.tokensDisabled");
  const tls = { grpc: { tls: pair("server") }, access: { tlsDisabled: true } };
  assertEquals(fieldOf(() => new Guard(tls)), "access.tlsDisabled");
  const { access } = new Guard({ access: { tokensDisabled: true } });
  assertEquals(access.tokensDisabled, true);
});
