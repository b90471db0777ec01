import { protocolErrors } from "@platformatic/kafka";
import { assertEquals, assertGreater } from "@std/assert";
import { ProtocolError } from "../../../../../lib/connectors/kafka/wire/errors.ts";

Deno.test("ProtocolError agrees with another client on names and retries", () => {
  let named = 0;
  for (const { code, id, canRetry } of Object.values(protocolErrors)) {
    const error = new ProtocolError(code);
    if (error.apiId === `code ${code}`) continue;
    assertEquals([error.apiId, error.canRetry], [id, canRetry]);
    named++;
  }
  assertGreater(named, 60);
});

Deno.test("ProtocolError keeps an unknown code and the broker's words", () => {
  const { apiId, canRetry, message } = new ProtocolError(999, "Not today");
  assertEquals([apiId, canRetry, message], ["code 999", false, "Not today"]);
});
