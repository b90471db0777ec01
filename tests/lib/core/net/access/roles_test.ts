import { assertEquals } from "@std/assert";
import {
  roles,
  seesRecords,
} from "../../../../../lib/core/net/access/roles.ts";

Deno.test("only operators, routers and sidecars see records", () => {
  assertEquals(roles.filter(seesRecords), ["operator", "node", "sidecar"]);
});
