/**
 * Goal: records wait while the proxy in front of a sidecar or a router answers for it, and none becomes a dead
 * letter. Method: a sidecar advertises the address of its proxy, and a proxy takes the port of a killed router. No leak
 * checks: grpc-js may still be dialling an address that is gone.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  Code,
  DeadLetterClient,
  type PodService,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { onWarning } from "../../../lib/base/log.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { MeshProxy, type Outage } from "../../fixtures/net/mesh_proxy.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import {
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

const unchecked = { sanitizeOps: false, sanitizeResources: false };
const proxyHost = "127.0.0.2";
const retry = { max_attempts: 2, initial_backoff: "5ms", max_backoff: "20ms" };
/** Answers of Envoy. */
const outages: readonly Outage[] = [
  [Code.Unavailable, "no healthy upstream"],
  [
    Code.Unavailable,
    "upstream connect error or disconnect/reset before headers",
  ],
  [Code.Unimplemented, ""],
  [Code.PermissionDenied, "RBAC: access denied"],
  [Code.ResourceExhausted, "local_rate_limited"],
];

/** Waits until the proxy has answered far more calls than a record has attempts. Fails if the push ends before. */
async function outlast(
  mesh: MeshProxy,
  method: string,
  pushed: Promise<unknown>,
): Promise<void> {
  const enough = mesh.turnedAway(method) + 10 * retry.max_attempts;
  let hasEnded = false;
  const end = (): void => void (hasEnded = true);
  pushed.then(end, end);
  await until(() => hasEnded || mesh.turnedAway(method) > enough);
  assert(!hasEnded, `the push has ended during ${mesh.outage}`);
}

async function assertNoLetters(url: string): Promise<void> {
  await using letters = await DeadLetterClient.connect(url);
  assertEquals(await Array.fromAsync(letters.list({ pipelineId: "line" })), []);
}

async function podOf(
  setup: RouterSetup,
  service: PodService,
  advertiseHost: string,
): Promise<string> {
  const sidecar = new Sidecar({
    sidecarId: service.name,
    routers: setup.url,
    grpcAddr: "127.0.0.1:0",
    advertiseHost,
    services: [service],
  });
  return `http://${(await setup.own(sidecar).start()).grpc}`;
}

const callers = {
  router: (setup: RouterSetup) => setup.source(),
  pod: async (setup: RouterSetup) => {
    const service = { name: "numbers", type: "source" } as const;
    const url = await podOf(setup, service, "127.0.0.1");
    return setup.own(await SourceClient.connectToSidecar(url, "numbers"));
  },
};

for (const [caller, sourceOf] of Object.entries(callers)) {
  for (const policy of ["block", "dead_letter"]) {
    const name =
      `a ${caller} waits while a mesh answers for a sidecar, with on_error: ${policy}`;
    Deno.test(name, unchecked, async () => {
      await using setup = await RouterSetup.start();
      const admin = await setup.admin();
      await admin.apply(JSON.parse(chainOf("line", [
        { source: "numbers" },
        { sink: "store", retry, on_error: policy },
      ])));
      const stored: number[] = [];
      const { url } = setup.own(
        await serveSink((record) => void stored.push(numberOf(record)), {
          address: "127.0.0.1:0",
          signals: false,
        }),
      );
      const store = { name: "store", type: "sink", url } as const;
      const mesh = new MeshProxy(await podOf(setup, store, proxyHost));
      setup.ownDialed(await mesh.listen(proxyHost));
      const source = await sourceOf(setup);
      await source.push(numbers(1));
      using stack = new DisposableStack();
      const warnings: string[] = [];
      stack.defer(onWarning((text) => void warnings.push(text)));

      for (const [at, outage] of outages.entries()) {
        mesh.outage = outage;
        const pushed = source.push(numbers(1, at + 2));
        await outlast(mesh, "PassCall", pushed);
        mesh.outage = undefined;
        await pushed;
      }

      assertEquals(stored, [1, 2, 3, 4, 5, 6]);
      await assertNoLetters(setup.url);
      // The mesh may have passed a call on before it answered UNAVAILABLE.
      assertStringIncludes(warnings.join("\n"), "Write got no answer");
      const atRouter = (await admin.metrics()).conveyor_records_accepted_total;
      assertEquals(atRouter, caller === "router" ? stored.length : 0);
    });
  }
}

Deno.test(
  "a router waits while a mesh answers for the router that runs its stage",
  unchecked,
  async () => {
    // Without a quorum, the lease of the killed router cannot expire.
    await using cluster = await RouterCluster.start(2);
    const [near, far] = cluster.nodes;
    const path = `${cluster.folder}/numbers.jsonl`;
    await cluster.apply(chainOf("line", [
      { source: "numbers" },
      { ...on("file", { path }), routers: [far!.id], retry },
    ]));
    await using source = await SourceClient.connect(near!.url, "numbers");
    await source.push(numbers(1));

    await far!.kill();
    const mesh = new MeshProxy(far!.url);
    const pushed = source.push(numbers(1, 2));
    {
      await using _ = await mesh.listen("127.0.0.1");
      for (const outage of outages) {
        mesh.outage = outage;
        await outlast(mesh, "CallStage", pushed);
      }
    }
    far!.start();
    await pushed;

    assertEquals(await Deno.readTextFile(path), "1\n2\n");
    await assertNoLetters(near!.url);
  },
);

Deno.test(
  "a router learns of a 503 that another router has got for its stage",
  unchecked,
  async () => {
    const statuses = [503];
    await using api = new LoopbackApi(() =>
      new Response(null, { status: statuses.shift() ?? 200 })
    );
    await using cluster = await RouterCluster.start(2, {}, [
      "--connector-hosts=*",
    ]);
    const [near, far] = cluster.nodes;
    await cluster.apply(chainOf("line", [
      { source: "numbers" },
      { ...on("http", { url: api.url }), routers: [far!.id], retry },
    ]));
    await using source = await SourceClient.connect(near!.url, "numbers");
    await source.push({ key: "a", text: "1" });
    await near!.process.line("Write got no answer");
    assertEquals(api.requests.length, 2);
  },
);
