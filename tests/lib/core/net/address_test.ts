import { assertEquals, assertThrows } from "@std/assert";
import { parseAddress } from "../../../../lib/core/net/address.ts";
import { ConveyorError } from "../../../../lib/base/errors.ts";

Deno.test("parseAddress() accepts three forms", () => {
  const cases: [string, string, boolean][] = [
    ["http://sink:50051", "dns:sink:50051", false],
    ["http://sink", "dns:sink:80", false],
    ["https://sink", "dns:sink:443", true],
    ["https://sink.example:8443/", "dns:sink.example:8443", true],
    ["http://[::1]:50051", "dns:[::1]:50051", false],
    ["http://127.0.0.1:1", "dns:127.0.0.1:1", false],
    ["https://127.1", "dns:127.0.0.1:443", true],
    ["https://1.example", "dns:1.example:443", true],
    ["unix:/run/sink.sock", "unix:/run/sink.sock", false],
    ["unix:///run/sink.sock", "unix:/run/sink.sock", false],
  ];
  for (const [url, target, tls] of cases) {
    assertEquals(parseAddress(url), { url, target, tls });
  }
});

Deno.test("parseAddress() refuses everything else and shows it in the error", () => {
  const wrong: unknown[] = [
    "",
    "sink:50051",
    "grpc://sink:1",
    "http://",
    "http://sink:99999",
    "http://sink/path",
    "http://sink?x",
    "http://me@sink",
    "http://wall.1:50051",
    "http://256.1.1.1:50051",
    "http://[fe80::1%eth0]:50051",
    "http://$HOST:50051",
    "http://sink:0",
    "unix:",
    5,
    undefined,
  ];
  for (const url of wrong) {
    const error = assertThrows(
      () => parseAddress(url as string),
      ConveyorError,
    );
    assertEquals(error.details[0]?.field, "url", String(url));
  }
});

Deno.test("parseAddress() names the option, and the rule for its host", () => {
  const { message } = assertThrows(
    () => parseAddress("http://wall.1:50051", "register.router"),
    ConveyorError,
  );
  assertEquals(
    message,
    'Cannot accept "register.router": its host must be an IP address without a zone, or a name that does not end in a number, without a scheme or a port, found "http://wall.1:50051"',
  );
});
