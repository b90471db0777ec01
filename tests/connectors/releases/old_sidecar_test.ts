/** Goal: no sidecar ignores `on_error` in silence. Method: a sidecar of the last release without the option, which is then upgraded. */
import { assertStringIncludes } from "@std/assert";
import { serveSink } from "@conveyor/grpc/connector";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import {
  ServerProcess,
  type ServerProcessOptions,
} from "../../fixtures/process/server_process.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  packageOf,
  releaseMissing,
} from "../../fixtures/releases/released_source.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

const release = "e73374b7";

testOrSkip(
  await releaseMissing(release),
  "a sidecar that ignores on_error is a problem until its upgrade",
  async () => {
    await using sink = await serveSink(() => {}, {
      address: "127.0.0.1:0",
      signals: false,
    });
    await using router = await EmbeddedRouter.start();
    await router.apply(`
id: p
enabled: true
stages: [{ id: in, source: a }, { id: out, sink: store, on_error: block }]
edges: [in -> out]`);
    const start = (version: ServerProcessOptions) =>
      new ServerProcess([
        ...["--sidecar-id", "pod", "--cluster-endpoint", router.url],
        ...["--listen-host", "127.0.0.1", "--grpc-port", `${freePorts(1)[0]}`],
        ...[
          "--local-services",
          `a=source,store=sink@${new URL(sink.url).host}`,
        ],
      ], { ...version, deno: onLoopback, script: "lib/sidecar/main.ts" });
    const problems = async () => (await router.ctl("problems", "p")).stdout;
    {
      await using old = start({ package: await packageOf(release) });
      await old.url();
      await until(async () =>
        (await problems()).includes('ignores "on_error"')
      );
      assertStringIncludes(await problems(), "Upgrade sidecar pod");
    }
    await using upgraded = start({});
    await upgraded.url();
    await until(async () => !/on_error|are unknown/.test(await problems()));
  },
);
