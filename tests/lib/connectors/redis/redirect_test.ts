import { assertEquals } from "@std/assert";
import { redirectOf } from "../../../../lib/connectors/redis/redirect.ts";

Deno.test("redirectOf() reads each form of an address", () => {
  assertEquals(
    [
      "MOVED 1 10.0.0.2:7001",
      "ASK 1 node-2.example:7001",
      "MOVED 1 :7001",
      "MOVED 1 fd00::2:7001",
      "CLUSTERDOWN The cluster is down",
    ].map((words) => Object.values(redirectOf(words, "[::1]:7000") ?? {})),
    [
      ["moved", "10.0.0.2:7001"],
      ["ask", "node-2.example:7001"],
      ["moved", "[::1]:7001"],
      ["moved", "[fd00::2]:7001"],
      [],
    ],
  );
});
