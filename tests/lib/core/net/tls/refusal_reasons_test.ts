import { assertEquals } from "@std/assert";
import {
  reasonAtClient,
  reasonAtServer,
} from "../../../../../lib/core/net/tls/refusal_reasons.ts";

Deno.test("a lost connection is no failure of TLS, on either side", () => {
  assertEquals(reasonAtServer("ECONNRESET", "socket hang up"), undefined);
  assertEquals(reasonAtClient("ECONNRESET", "socket hang up"), undefined);
});

Deno.test("the reason says whose certificate has expired", () => {
  const [own, alert] = [
    "CERT_HAS_EXPIRED",
    "ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED",
  ];
  for (const reason of [reasonAtServer(own, ""), reasonAtClient(alert, "")]) {
    assertEquals(reason, "the client's certificate has expired");
  }
  for (const reason of [reasonAtClient(own, ""), reasonAtServer(alert, "")]) {
    assertEquals(reason, "the server's certificate has expired");
  }
});
