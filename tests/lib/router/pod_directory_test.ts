import { assertEquals } from "@std/assert";
import { mayCall } from "../../../lib/router/replicas/pod_directory.ts";
import { reachOf } from "../../fixtures/net/team_tokens.ts";

Deno.test("mayCall() needs both the service and its sidecar in reach", () => {
  const may = (sidecarId, serviceName) =>
    mayCall(
      { token: "secret", sidecarId, service: { serviceName } },
      reachOf("shop-*"),
    );
  assertEquals(may("shop-1", "shop-store"), true);
  assertEquals(may("hr-1", "shop-store"), false);
  assertEquals(may("shop-1", "hr-store"), false);
});
