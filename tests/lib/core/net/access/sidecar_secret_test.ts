import { assertEquals } from "@std/assert";
import { serviceToken } from "../../../../../lib/base/service_token.ts";
import { SidecarSecret } from "../../../../../lib/core/net/access/sidecar_secret.ts";

Deno.test("SidecarSecret knows routers, and gives the token of a service only that name", () => {
  const secret = new SidecarSecret();
  assertEquals(secret.callerOf(secret.text)?.role, "node");
  const { role, only } = secret.callerOf(serviceToken(secret.text, "ä /*"))!;
  assertEquals(role, "sidecar");
  assertEquals(["ä /*", "ä /x"].map((it) => only!.matches(it)), [true, false]);
});

Deno.test("SidecarSecret refuses the tokens of an earlier start, and a token with another name", () => {
  const [secret, earlier] = [new SidecarSecret(), new SidecarSecret()];
  const tokens = [
    earlier.text,
    serviceToken(earlier.text, "a"),
    serviceToken(secret.text, "a").replace("a/", "b/"),
    "%/",
  ];
  assertEquals(tokens.filter((token) => secret.callerOf(token)), []);
});
