import { assertEquals } from "@std/assert";
import { Readiness } from "../../../lib/router/readiness.ts";
import { Health } from "../../../lib/core/net/rpc/health.ts";
import {
  HealthCheckResponseServingStatus as ServingStatus,
  type HealthMethods,
} from "../../../proto/messages/health.ts";
import { serviceOf } from "../../../proto/service.ts";
import { Loopback } from "../../../lib/core/net/rpc/loopback.ts";

const service = serviceOf<HealthMethods>("grpc.health.v1.Health");

Deno.test("Readiness is false at the start, without a leader, with a slow disk and during a drain, and the health agrees", async () => {
  const health = new Health(["a"]);
  const client = new Loopback().add(service, health.handlers());
  let lead = 1;
  let changed = (): void => {};
  let electionEnds: (() => void) | undefined;
  let diskChanged = (): void => {};
  const disk = {
    isOutpaced: false,
    onChange: (listener: () => void) => diskChanged = listener,
  };
  const readiness = new Readiness(
    {
      get role() {
        return { lead, role: "follower" as const };
      },
      disk,
      onRoleChange: (listener) => changed = listener,
    },
    health,
    2_000,
    {
      after: (_ms, run) => {
        electionEnds = run;
        return () => electionEnds = undefined;
      },
    },
  );
  const answers = async (): Promise<string[]> => {
    const statuses = ["", "a"].map((name) =>
      client.unary(service.methods.check, { service: name })
    );
    return [
      readiness.reason ?? "ready",
      ...(await Promise.all(statuses)).map(({ message }) =>
        ServingStatus[message.status]!
      ),
    ];
  };
  const not = ["NotServing", "NotServing"];
  const ready = ["ready", "Serving", "Serving"];
  assertEquals(await answers(), ["the router is starting", ...not]);
  readiness.waitFor("a port is closed");
  assertEquals(await answers(), ["a port is closed", ...not]);
  assertEquals(readiness.wasReady, false);
  readiness.waitFor(undefined);
  assertEquals(await answers(), ready);
  for (lead of [0, 3]) {
    changed();
    assertEquals(await answers(), ready, "a short election changes nothing");
  }
  assertEquals(electionEnds, undefined);
  lead = 0;
  changed();
  electionEnds!();
  assertEquals(await answers(), ["the cluster has no leader", ...not]);
  lead = 2;
  changed();
  assertEquals(await answers(), ready);
  disk.isOutpaced = true;
  diskChanged();
  assertEquals(await answers(), ["the disk of the router is slow", ...not]);
  disk.isOutpaced = false;
  diskChanged();
  assertEquals(await answers(), ready);
  readiness.close();
  diskChanged();
  changed();
  assertEquals(await answers(), ["the router is draining", ...not]);
});
