import { assert, assertEquals } from "@std/assert";
import { proxiesIn } from "../../../../lib/base/proxies.ts";
import {
  environmentNames,
  misspeltVariables,
} from "../../../../lib/cli/settings/environment.ts";
import { serverSettings } from "../../../../lib/cli/settings/server_settings.ts";
import { sidecarSettings } from "../../../../lib/cli/settings/sidecar_settings.ts";

Deno.test("environmentNames() includes the alternative variables of a sidecar", () => {
  const names = environmentNames(sidecarSettings);
  for (const name of ["SIDECAR_ID", "CLUSTER_ENDPOINT", "GRPC_PORT"]) {
    assert(names.includes(name), name);
  }
  assert(!environmentNames(serverSettings).includes("SIDECAR_ID"));
});

Deno.test("each permission set of the package has the variables of a router", async () => {
  const manifest = JSON.parse(
    await Deno.readTextFile(new URL("../../../../deno.json", import.meta.url)),
  );
  // A router starts without the variables for traces and proxies.
  const wanted = new Set([...environmentNames(serverSettings), "OTEL_*"]);
  proxiesIn((name) => void wanted.add(name));
  for (const name of ["default", "functions"]) {
    assertEquals(new Set(manifest.permissions[name].env), wanted, name);
  }
});

Deno.test("misspeltVariables() suggests the right name, and ignores unrelated variables", () => {
  assertEquals(
    misspeltVariables(serverSettings, [
      "CONVEYOR_LISTN_ADDR",
      "CONVEYOR_LISTEN_ADDR",
      "CONVEYOR_CONFIG",
      "CONVEYOR_SERVICE_HOST",
      "CONVEYOR_PORT_50051_TCP",
      "CONVEYOR_PORT",
      "LISTEN_ADDR",
    ]),
    [["CONVEYOR_LISTN_ADDR", "CONVEYOR_LISTEN_ADDR"]],
  );
});
