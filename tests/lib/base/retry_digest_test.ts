import { assertEquals, assertNotEquals } from "@std/assert";
import {
  type Attempt,
  contentSum,
  retryDigest,
} from "../../../lib/base/retry_digest.ts";

const bytesOf = (text: string) => new TextEncoder().encode(text);

const first: Attempt = {
  idempotencyKey: bytesOf("order-7"),
  recordType: "created",
  key: bytesOf("7"),
  payload: bytesOf("open"),
  eventTime: undefined,
  metadata: Object.entries({ path: "/", tenant: "a", traceparent: "1" }),
};

const isRetry = (change: Partial<Attempt>) =>
  retryDigest({ ...first, ...change }) === retryDigest(first);

Deno.test("a retry can have another trace, signature and order of its metadata", () => {
  const metadata = { tenant: "a", "stripe-signature": "2", path: "/" };
  assertEquals(isRetry({ metadata: Object.entries(metadata) }), true);
});

Deno.test("a record with another key, content or scope is no retry", () => {
  const changes = [
    { idempotencyKey: bytesOf("order-8") },
    { recordType: "paid" },
    { key: bytesOf("8") },
    { payload: bytesOf("paid") },
    { key: bytesOf("7o"), payload: bytesOf("pen") },
    { eventTime: Uint8Array.of(8, 1) },
    { metadata: Object.entries({ path: "/", tenant: "b" }) },
  ];
  assertEquals(changes.filter(isRetry), []);
  assertNotEquals(retryDigest(first, "1"), retryDigest(first, "2"));
});

Deno.test("an empty field counts like an absent one", () => {
  const buf = new Uint8Array(), view = new DataView(buf.buffer);
  const payloadTag = 0x22;
  assertEquals(isRetry({ eventTime: buf }), true);
  assertEquals(contentSum({ buf, view, pos: 0, valueEnd: 0 }, payloadTag), 0);
});
