import { assertEquals, assertThrows } from "@std/assert";
import {
  defaultAddress,
  requireReachable,
} from "../../../lib/sdk/default_address.ts";

Deno.test("a service takes every interface by default only if it checks its callers", () => {
  const tls = { cert: "", key: "" };
  assertEquals(
    [{}, { tls }, { requiredToken: "a" }, { tls: { ...tls, clientCa: "" } }]
      .map(defaultAddress),
    ["127.0.0.1:50051", "127.0.0.1:50051", "0.0.0.0:50051", "0.0.0.0:50051"],
  );
});

Deno.test("a service on the default loopback does not register for a router elsewhere", () => {
  const service = { serviceId: "a", name: "a" }, router = "http://localhost:1";
  requireReachable("127.0.0.1:50051", { service, router });
  for (const more of [{ host: "10.0.0.7" }, { router: "http://a:1" }]) {
    assertThrows(
      () => requireReachable("127.0.0.1:50051", { service, router, ...more }),
      Error,
      'Set "address"',
    );
  }
});
