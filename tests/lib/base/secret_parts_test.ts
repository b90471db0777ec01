import { assertEquals } from "@std/assert";
import { partsOf } from "../../../lib/base/secret_parts.ts";

Deno.test("partsOf() finds what a server gets apart, and leaves servers and plain words", () => {
  const samples: Record<string, readonly string[]> = {
    "https://hooks.test/api/T01/abcdef?v=2&sig=zz&id=qwerty": [
      "/api/T01/abcdef?v=2&sig=zz&id=qwerty",
      "/api/T01/abcdef",
      "abcdef",
      "qwerty",
      "zz",
    ],
    "http://search1.example.com:9200/": [],
    "postgres://u:p@ss@a:1,b:2/shop?sslmode=require": ["p@ss"],
    "postgres://db/shop?password=pw": ["pw"],
    "postgresql://app@db/shop": [],
    "redis://one@db/0": ["one"],
    "https://one@db/a": ["one"],
    "nats://one@a,nats://me:two@b": ["one", "two"],
    "host=db password='a b'": ["a b"],
    '{"user":"me","api_key":"abc"}': ["abc"],
    "theme=dark; session=abc": ["abc"],
    "Bearer abc\n": ["Bearer abc", "abc"],
    "Basic bWU6MXB3": ["bWU6MXB3", "1pw"],
    "ApiKey aWQ6a2V5": ["aWQ6a2V5", "key"],
    "me:abc": ["abc"],
    "localhost:9092": [],
    "T01/B02/x7Kq9ZpL": ["x7Kq9ZpL"],
    "-----BEGIN KEY-----\nMIIEvQIBADANBgkq9w0B\n-----END KEY-----": [
      "MIIEvQIBADANBgkq9w0B",
    ],
    "/srv/incoming": [],
  };
  for (const [secret, parts] of Object.entries(samples)) {
    assertEquals(partsOf(secret), [secret, ...parts]);
  }
});
