import { assertEquals } from "@std/assert";
import { reasonOf } from "../../../../lib/core/dead_letters/letter_reason.ts";

Deno.test("reasonOf() removes the values of a record, and keeps names", () => {
  const expected = {
    'PostgreSQL refused the row: invalid input syntax for type integer: "a\\"b" (SQLSTATE 22P02)':
      "PostgreSQL refused the row: invalid input syntax for type integer: … …",
    'null value in column "total" of relation "orders". Failing row contains (7, null).':
      'null value in column "total" of relation "orders". Failing row contains ….',
    '"/in/day-3.jsonl": line 12 is not JSON': "…: line … is not JSON",
    "Order 550e8400-e29b-41d4 of 2026-01-02T03:04:05Z isn't 'paid'.\n  at check":
      "Order … of … isn't ….",
    'Not an order: {"name":"ada"}': "Not an order: …",
    "": "(no message)",
  };
  for (const [message, reason] of Object.entries(expected)) {
    assertEquals(reasonOf(message), reason);
  }
});

Deno.test("reasonOf() keeps errors in brackets and the statuses of HTTP apart", () => {
  const expected = {
    '{"error":"no stock","order":17}': '{"error":"no stock","order":…}',
    '{\n  "error": "bad address"\n}': '{ "error": "bad address" }',
    "[billing] card 4111 declined": "[billing] card … declined",
    '{"status":409}': '{"status":409}',
    'Cannot call "/a.Sink/Write": [db] locked': "[db] locked",
    "https://crm answered 400: no": "https://crm answered 400: no",
    'https://crm answered 409: {"error":"taken"}':
      'https://crm answered 409: … "taken"',
    "Error: HTTP 400 for order 409": "Error: HTTP 400 for order …",
    'Refused: {"id":7,"message":"no stock"}': 'Refused: … "no stock"',
    '"no stock"': '"no stock"',
  };
  for (const [message, reason] of Object.entries(expected)) {
    assertEquals(reasonOf(message), reason);
  }
});

Deno.test("reasonOf() gives long values of any length the same reason", () => {
  assertEquals(
    reasonOf(`Too long: "${"a".repeat(5_000)}"`),
    reasonOf(`Too long: "${"😀".repeat(300)}"`),
  );
});
