import { assertEquals } from "@std/assert";
import { RegisteredNames } from "../../../lib/sidecar/registered_names.ts";
import type { PodReplica } from "../../../proto/messages/sidecar.ts";

Deno.test("a service of a pod is named from its registration on, until it leaves the pod", () => {
  const url = "http://127.0.0.1:1";
  const service = { serviceName: "billing", localEndpoint: url };
  const names = new RegisteredNames();
  const headerWith = (registeredUrl?: string): string | undefined => {
    names.set([service], [{ service, registeredUrl } as PodReplica]);
    return names.of("billing", url)?.metadata?.["conveyor-service"];
  };
  assertEquals(headerWith(), undefined);
  assertEquals(headerWith(url), "billing");
  assertEquals(headerWith(), "billing");
  names.set([], []);
  assertEquals(headerWith(), undefined);
});
