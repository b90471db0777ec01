import { assertEquals } from "@std/assert";
import {
  authorityName,
  identityFault,
} from "../../../../../lib/core/net/tls/server_names.ts";

Deno.test("a certificate of any other authority needs the host, also if it has the name conveyor", () => {
  const isAccepted = (issuer: string, host: string): boolean =>
    !identityFault(host, {
      issuer: { CN: issuer },
      subject: {},
      subjectaltname: "DNS:conveyor, DNS:a",
    }, "sidecar");
  assertEquals(
    [
      isAccepted(authorityName, "b"),
      isAccepted("Company", "a"),
      isAccepted("Company", "b"),
    ],
    [true, true, false],
  );
});
