import { assertEquals, assertMatch } from "@std/assert";
import { redis } from "../../../../lib/builtin/redis/definition.ts";
import { explained } from "../../../../lib/hosting/stages/plain_errors.ts";

Deno.test("explained() adds the way out to the words of a library, once", () => {
  const refused = explained("connect ECONNREFUSED 127.0.0.1:1");
  assertMatch(refused, /^connect ECONNREFUSED 127.0.0.1:1. Nothing listens/);
  assertEquals(explained(refused), refused);
  assertMatch(explained("invalid peer certificate: UnknownIssuer"), /tls.ca/);
  assertMatch(
    explained('Unknown RESP type 72 "H"', redis.explanations),
    /not Redis/,
  );
  assertEquals(explained("no such table"), "no such table");
});
