import { assertEquals } from "@std/assert";
import {
  Code,
  ConveyorError,
  UnansweredError,
} from "../../../../lib/base/errors.ts";
import { noAnswerOfHop } from "../../../../lib/core/net/hop_failure.ts";

Deno.test("a status of a hop is an outage or a refusal, unless a record can have caused it", () => {
  const statuses = [
    [Code.Unavailable, "the server is stopping", "proxy"],
    [Code.Unavailable, "latest reset reason: connection failure", "proxy"],
    [Code.PermissionDenied, "RBAC: access denied", "unsent"],
    [Code.ResourceExhausted, "local_rate_limited", "unsent"],
    [Code.ResourceExhausted, "Sent message larger than max (9 vs 8)", "lost"],
    [Code.Internal, "no healthy upstream", "lost"],
  ] as const;
  for (const [code, text, reason] of statuses) {
    assertEquals(noAnswerOfHop(new ConveyorError(code, text)), reason, text);
  }
  const lost = new UnansweredError("lost", Code.Unavailable, "no connection");
  assertEquals(noAnswerOfHop(lost), "lost");
});
