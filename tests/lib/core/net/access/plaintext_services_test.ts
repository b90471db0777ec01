import { assertEquals } from "@std/assert";
import { plaintextRuleOf } from "../../../../../lib/core/net/access/plaintext_services.ts";

const allowed = [
  "http://127.0.0.2:1",
  "http://localhost:1",
  "http://[::1]:1",
  "unix:/run/mail",
  "https://10.0.0.5:1",
];
const plain = ["http://10.0.0.5:1", "http://mail:1", "http://127.0.0.1.test:1"];

function refusedBy(settings: object): string[] {
  const rule = plaintextRuleOf(settings);
  return [...allowed, ...plain].filter((url) => rule(url, "service"));
}

Deno.test("only a process with TLS and without the waiver refuses plain text, and only beyond loopback", () => {
  const grpc = { tls: {} };
  assertEquals(refusedBy({ grpc }), plain);
  assertEquals(refusedBy({ grpc, access: { unencryptedServices: true } }), []);
  assertEquals(refusedBy({}), []);
});
