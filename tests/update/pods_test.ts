/**
 * Goal: a cluster of the last release with tokens and limited sidecars is updated node by node under load, and loses
 * no record. Its command keeps working. Method: routers and sidecars as processes. Records pass from a producer in one
 * pod to a sink in another. No leak checks: grpc-js may still dial a process that is gone.
 */
import { writeFileSync } from "node:fs";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { AckStatus, AdminClient, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { tokenKey } from "../../lib/core/net/access/tokens_file.ts";
import { ctl } from "../fixtures/process/ctl.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import {
  ServerProcess,
  type ServerProcessOptions,
} from "../fixtures/process/server_process.ts";
import { chain } from "../fixtures/releases/pipelines.ts";
import {
  lastRelease,
  releaseMissing,
  type Versions,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { onLoopback } from "../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";
import { until } from "../fixtures/time/until.ts";
import { compareStates, Load } from "./rolling_update.ts";

const grants = {
  node: "node",
  admin: "operator",
  producer: "source",
  pod: "sidecar:shop-*",
};
const as = (name: string) => ({ bearerToken: `token-of-${name}` });

/** Writes the tokens, and returns the flags of a process that has the token `own`. */
function accessFlags(folder: string, own: string): string[] {
  const lines = Object.entries(grants).map(([name, grant]) =>
    `${grant} ${tokenKey(as(name).bearerToken)} ${name}\n`
  );
  writeFileSync(`${folder}/${own}.tokens`, lines.join(""));
  writeFileSync(`${folder}/${own}.token`, as(own).bearerToken);
  return [
    ...["--tokens-file", `${folder}/${own}.tokens`],
    ...["--node-token-file", `${folder}/${own}.token`],
  ];
}

/** Returns the URL of a pod's sidecar, and a function that replaces that sidecar. */
function podOf(stack: AsyncDisposableStack, flags: readonly string[]) {
  const port = freePort();
  const args = [...flags, "--listen-host=127.0.0.1", `--grpc-port=${port}`];
  let sidecar: ServerProcess | undefined;
  return {
    url: `http://127.0.0.1:${port}`,
    async start(version: ServerProcessOptions): Promise<void> {
      sidecar?.signal("SIGTERM");
      assertEquals(await sidecar?.ended() ?? 0, 0);
      const script = "lib/cli/sidecar_main.ts";
      sidecar = stack.use(new ServerProcess(args, { ...version, script }));
      await sidecar.url();
    },
  };
}

async function update(t: Deno.TestContext, versions: Versions): Promise<void> {
  const { folder } = versions;
  const released = { ...versions.released, deno: onLoopback };
  const present = { ...versions.present, deno: onLoopback };
  await using cluster = await RouterCluster.start(
    3,
    released,
    accessFlags(folder, "node"),
  );
  await using stack = new AsyncDisposableStack();
  const { urls } = cluster, load = new Load();
  const sink = stack.use(
    await serveSink(({ id }) => void load.written.add(id!.sequenceNumber), {
      address: "127.0.0.1:0",
      signals: false,
    }),
  );
  const podFlags = accessFlags(folder, "pod");
  const pods = ["shop-carts=source", `shop-store=sink@${sink.url}`]
    .map((services, at) =>
      podOf(stack, [
        ...["--sidecar-id", `shop-${at}`, "--cluster-endpoint", urls.join()],
        ...["--local-services", services, ...podFlags],
      ])
    );
  for (const pod of pods) await pod.start(released);
  const admin = stack.use(await AdminClient.connect(urls, as("admin")));
  await admin.apply(JSON.stringify(chain("shop-carts", {
    in: { source: "shop-carts" },
    out: { sink: "shop-store" },
  })));
  const source = stack.use(
    await SourceClient.connectToSidecar(
      pods[0].url,
      "shop-carts",
      as("producer"),
    ),
  );
  const pushing = source.pushAll(load.records(), {
    onOutcome: ({ id, status }) => {
      if (status !== AckStatus.Rejected) load.acked.add(id!.sequenceNumber!);
    },
  });

  async function flows(): Promise<void> {
    const goal = load.given + 200n;
    await until(() => load.acked.size >= goal, {
      progress: () => load.acked.size,
    });
  }

  await t.step("routers and sidecars are updated one by one", async () => {
    await flows();
    for (const node of cluster.nodes) {
      assertEquals(await node.stop(), 0);
      await cluster.restart([node], present);
      await flows();
    }
    for (const pod of pods) {
      await pod.start(present);
      await flows();
    }
    load.end();
    await pushing;
    assertEquals(BigInt(load.acked.size), load.given);
    assertEquals([...load.acked.difference(load.written)], []);
    await compareStates(urls, as("admin"));
  });

  await t.step("the command of the release still works", async () => {
    const access = [
      "--router",
      urls[0],
      "--bearer-token",
      as("admin").bearerToken,
    ];
    const run = (line: string) =>
      ctl([...line.split(" "), ...access], released);
    const ticks = chain("ticks", {
      in: { connector: { generate: { count: 1 } } },
      out: { connector: "log", on_error: "block" },
    });
    writeFileSync(`${folder}/ticks.yaml`, JSON.stringify(ticks));
    const { code, stderr } = await run("apply -f ticks.yaml");
    assertEquals(code, 0, stderr);
    const refused = await run("cutover ticks");
    assertStringIncludes(refused.stderr, '"ticks"');
    assertStringIncludes(refused.stderr, "mirror");
  });
}

Deno.test({
  name: "a cluster of the last release with limited sidecars is updated",
  ignore: await releaseMissing(lastRelease) !== undefined,
  sanitizeOps: false,
  sanitizeResources: false,
}, (t) => withVersions(lastRelease, (versions) => update(t, versions)));
