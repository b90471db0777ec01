/** Goal: a process of the last release cannot set a record aside, and the error says so. Method: such a router and sidecar. */
import { assertEquals, assertMatch } from "@std/assert";
import { type Pipeline, SourceClient } from "@conveyor/grpc";
import { ctl } from "../fixtures/process/ctl.ts";
import { ServerProcess } from "../fixtures/process/server_process.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { HostedRouter, onLoopback } from "../fixtures/routers/hosted_router.ts";
import { pickySink } from "../fixtures/routers/picky_sink.ts";
import { numbers, RouterSetup } from "../fixtures/routers/router_setup.ts";
import { until } from "../fixtures/time/until.ts";

const ignore = await releaseMissing(lastRelease) !== undefined;
const options = { ignore, sanitizeOps: false, sanitizeResources: false };
const setAside = (router: string) =>
  ctl(["letters", "set-aside", "line", "2", "--router", router]);

function line(on_error: "block" | "dead_letter"): Pipeline {
  const stages = [
    { id: "in", source: "numbers" },
    { id: "out", sink: "store", on_error },
  ];
  return { id: "line", enabled: true, stages, edges: ["in -> out"] };
}

Deno.test(
  "the error names a sidecar of the last release, and its way out works",
  options,
  async () => {
    await using setup = await RouterSetup.start();
    await using sink = await pickySink(2);
    const admin = await setup.admin();
    await admin.apply(line("block"));
    await using released = new ServerProcess(["--listen-host", "127.0.0.1"], {
      package: await packageOf(lastRelease),
      script: "lib/sidecar/main.ts",
      deno: onLoopback,
      env: {
        SIDECAR_ID: "released",
        GRPC_PORT: "0",
        CLUSTER_ENDPOINT: setup.url,
        LOCAL_SERVICES: `numbers=source,store=sink@${new URL(sink.url).host}`,
      },
    });
    const url = await released.url();
    await using source = await SourceClient.connectToSidecar(url, "numbers");
    const pushed = source.push(numbers(3));
    await until(() => sink.stored.length > 0);
    assertMatch(
      (await setAside(setup.url)).stderr,
      /sidecar released may hold it, but its version cannot.*on_error: dead_letter/,
    );
    assertMatch((await setAside(url)).stderr, /Call an upgraded router/);
    await admin.apply(line("dead_letter"));
    await pushed;
    assertEquals(sink.stored, [1, 3]);
  },
);

Deno.test(
  "the error says that a router of the last release cannot set records aside",
  options,
  async () => {
    await using released = await HostedRouter.start({
      package: await packageOf(lastRelease),
    });
    assertMatch(
      (await setAside(released.url)).stderr,
      /Call an upgraded router/,
    );
  },
);
