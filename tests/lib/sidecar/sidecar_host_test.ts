import { assertEquals } from "@std/assert";
import { sidecarHost } from "../../../lib/sidecar/sidecar_host.ts";

Deno.test("a sidecar stays on loopback unless it has tokens, or routers elsewhere", () => {
  const near = ["http://localhost:1", "unix:/a"],
    bare = { tokens: "off", tls: "off" };
  assertEquals(
    [
      sidecarHost(near, undefined, bare),
      sidecarHost(near, "127.0.0.2", bare),
      sidecarHost(near, "127.0.0.2", { tokens: "on", tls: "on" }),
      sidecarHost([...near, "http://a:1"], undefined, bare),
    ],
    ["127.0.0.1", "127.0.0.2", "0.0.0.0", "0.0.0.0"],
  );
});
