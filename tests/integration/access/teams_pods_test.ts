/**
 * Goal: a pod gets no token that is stronger than its own, and no pipeline of another team, while all records arrive.
 * Method: a router and sidecars in this process, and a mock pod that records each header.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  AdminClient,
  Code,
  ConveyorError,
  type PodService,
  RouterServer,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink, serveSource } from "@conveyor/grpc/connector";
import { CoordinatorClient } from "../../../clients/coordinator_client.ts";
import { configureLog } from "../../../lib/base/log.ts";
import { serviceToken } from "../../../lib/base/service_token.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { onlyItem } from "../../../lib/core/net/only_item.ts";
import { tailService } from "../../../lib/router/handlers/admin/tail_handler.ts";
import { ServiceType } from "../../../proto/messages/sidecar.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import {
  pipelineThrough,
  teamToken,
  teamTokens,
} from "../../fixtures/net/team_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { numberOf, numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";

configureLog({ level: "ERROR" });
const unchecked = { sanitizeOps: false, sanitizeResources: false };
const tokens = tokensFor() + teamTokens("shop") + teamTokens("hr");
const operator = { bearerToken: tokenOf("operator") };
const served = { address: "127.0.0.1:0", signals: false };

/** A router with tokens, and the pods of a test. */
class Cluster extends AsyncDisposableStack {
  router!: RouterServer;
  url = "";
  http = "";
  admin!: AdminClient;
  podsCheckTokens = true;

  async start(): Promise<this> {
    const dataDir = await Deno.makeTempDir();
    this.defer(() => Deno.remove(dataDir, { recursive: true }));
    const access = { tokens, nodeToken: tokenOf("node") };
    this.router = this.use(
      new RouterServer({
        grpcAddr: "127.0.0.1:0",
        httpAddr: "127.0.0.1:0",
        dataDir,
        settings: { access, drainTimeoutMs: 1 },
      }),
    );
    const { grpc, http } = await this.router.start();
    [this.url, this.http] = [`http://${grpc}`, `http://${http}`];
    this.admin = this.use(await AdminClient.connect(this.url, operator));
    return this;
  }

  /** Starts a sidecar. Resolves with its URL. */
  async pod(
    sidecarId: string,
    nodeToken: string,
    ...services: PodService[]
  ): Promise<string> {
    const access = { nodeToken, ...this.podsCheckTokens && { tokens } };
    const sidecar = new Sidecar({
      sidecarId,
      services: services.map(({ name, type, url }) => ({ name, type, url })),
      routers: this.url,
      grpcAddr: "127.0.0.1:0",
      advertiseHost: "127.0.0.1",
      httpAddr: "",
      settings: { access, drainTimeoutMs: 1, heartbeatIntervalMs: 500 },
    });
    return `http://${(await this.use(sidecar).start()).grpc}`;
  }

  async sink(name: string): Promise<PodService & { stored: number[] }> {
    const stored: number[] = [];
    const { address } = this.use(
      await serveSink((record) => void stored.push(numberOf(record)), served),
    );
    return { name, type: "sink", url: `http://${address}`, stored };
  }

  async producer(url: string, sourceId: string): Promise<SourceClient> {
    const bearerToken = teamToken("shop", "source");
    return this.use(
      await SourceClient.connectToSidecar(url, sourceId, { bearerToken }),
    );
  }

  /** Resolves with the cookie of an operator at the dashboard. */
  async login(): Promise<string> {
    const authorization = `Bearer ${operator.bearerToken}`;
    const { headers, body } = await fetch(`${this.http}/api/login`, {
      method: "POST",
      headers: { origin: this.http, authorization },
    });
    await body?.cancel();
    return headers.get("set-cookie")!.split(";")[0]!;
  }

  /** The records that have entered the flow of the router. */
  async atRouter(): Promise<number> {
    return (await this.admin.metrics())["conveyor_records_accepted_total"]!;
  }

  /** Starts a server that refuses each call, and returns its URL. It adds `METHOD TOKEN` of each call to `seen`. */
  mockPod(seen: Set<string>, headerTexts: Set<string>): string {
    const stop = new AbortController();
    const { addr } = Deno.serve(
      { hostname: "127.0.0.1", port: 0, signal: stop.signal, onListen() {} },
      ({ url, headers }) => {
        const token = headers.get("authorization")?.replace("Bearer ", "");
        seen.add(`${url.split("/").at(-1)} ${token}`);
        headerTexts.add(JSON.stringify([...headers]));
        const status = { "grpc-status": `${Code.Unavailable}` };
        const type = { "content-type": "application/grpc" };
        return new Response(null, { headers: { ...type, ...status } });
      },
    );
    this.defer(() => stop.abort());
    return `http://127.0.0.1:${addr.port}`;
  }
}

const shopPod = teamToken("shop", "sidecar");
const web: PodService = { name: "shop-web", type: "source" };
const secret = "secret-of-the-mock-pod-0123456789";

function mockRegistration(sidecarEndpoint: string) {
  const common = { localEndpoint: "http://127.0.0.1:1", traits: {} };
  return {
    sidecarId: "shop-mock",
    sidecarEndpoint,
    secret,
    heartbeatInterval: { seconds: 60n },
    localServices: [
      { ...common, serviceName: "shop-web", serviceType: ServiceType.Source },
      { ...common, serviceName: "shop-store", serviceType: ServiceType.Sink },
    ],
  };
}

Deno.test(
  "a pod that records its headers gets only its own secret, from routers and from sidecars",
  unchecked,
  async () => {
    await using cluster = await new Cluster().start();
    const seen = new Set<string>(), headerTexts = new Set<string>();
    const coordinator = cluster.use(
      await CoordinatorClient.connect(cluster.url, { bearerToken: shopPod }),
    );
    await coordinator.register(
      mockRegistration(cluster.mockPod(seen, headerTexts)),
    );
    const sources = ["shop-web", "shop-peer", "shop-old"];
    for (const id of sources) {
      await cluster.admin.createPipeline(pipelineThrough(id, id, "shop-store"));
    }
    const pods = {
      "shop-peer": await cluster.pod("shop-1", shopPod, {
        ...web,
        name: "shop-peer",
      }),
      "shop-old": await cluster.pod("old", tokenOf("node"), {
        ...web,
        name: "shop-old",
      }),
    };
    const producers = [
      await SourceClient.connect(cluster.url, "shop-web", operator),
      ...await Promise.all(
        Object.entries(pods).map(([id, url]) => cluster.producer(url, id)),
      ),
    ];
    const stop = new AbortController();
    for (const each of producers) each.push(numbers(1), stop).catch(() => {});
    const hasFailed = async (id: string) => {
      const { status } =
        (await cluster.admin.getPipeline(id, { includeSidecars: true }))!;
      return [status!.stageStatuses.s1, status!.sidecarStatuses.s1]
        .some((stage) => stage?.trouble?.includes("Cannot pass the call"));
    };
    for (const id of sources) await until(() => hasFailed(id));

    const env = { CONVEYOR_ROUTER: cluster.url };
    const run = (line: string) =>
      ctl([...line.split(" "), "--bearer-token", operator.bearerToken], {
        env,
      });
    await Promise.all([
      "problems",
      "trace shop-web 0",
      "offsets skip shop-web",
    ].map(run));
    const errors = await fetch(
      `${cluster.http}/api/errors?pipeline=shop-web&stage=s1`,
      {
        headers: { cookie: await cluster.login() },
      },
    );
    await errors.body?.cancel();
    const live = await fetch(`${cluster.http}/api/live`, {
      headers: { cookie: await cluster.login() },
    });
    // The dashboard has asked the pod when it lists it as missing.
    for await (const text of live.body!.pipeThrough(new TextDecoderStream())) {
      if (/"missing":\{"rows":\[[^\]]*shop-mock/.test(text)) break;
    }
    assertEquals(live.status, 200);
    const tails = await Channel.connect(cluster.url, operator);
    cluster.defer(() => tails.close());
    const place = { pipelineId: "shop-web", stageId: "s1" };
    for await (
      const _ of tails.stream(tailService.methods.tail, onlyItem(place))
    ) {
      if (seen.has(`Tail ${secret}`) || seen.has(`Tail ${tokenOf("node")}`)) {
        break;
      }
    }
    await run("disable shop-web --drain --timeout-ms 1000");
    stop.abort();

    const ofRouters = [
      "GetActivity",
      "GetHeldPartitions",
      "GetPendingRecords",
      "GetStageErrors",
      "SkipRefusedRecords",
      "Tail",
      "TraceRecord",
    ].map((method) => `${method} ${secret}`);
    assertEquals(
      [...seen].sort(),
      [...ofRouters, `PassCall ${serviceToken(secret, "shop-store")}`].sort(),
    );
    assert(![...headerTexts].join().includes("token-of-"));
    await producers[0]!.close().catch(() => {});
  },
);

Deno.test(
  "the pods of one team call each other, and a router runs what spans other tokens",
  unchecked,
  async () => {
    await using cluster = await new Cluster().start();
    const [own, old, hr] = await Promise.all(
      ["shop-store", "shop-old", "hr-store"].map((name) => cluster.sink(name)),
    );
    await cluster.pod("shop-2", shopPod, own!);
    await cluster.pod("old", tokenOf("node"), old!);
    await cluster.pod("hr-1", teamToken("hr", "sidecar"), hr!);
    const sinks = { "shop-a": own!, "shop-b": old!, "shop-c": hr! };
    for (const [id, { name }] of Object.entries(sinks)) {
      await cluster.admin.createPipeline(pipelineThrough(id, id, name));
    }
    const sources = Object.keys(sinks).map((name) => ({ ...web, name }));
    const url = await cluster.pod("shop-1", shopPod, ...sources);
    const atRouter: number[] = [];
    for (const [id, { stored }] of Object.entries(sinks)) {
      await (await cluster.producer(url, id)).push(numbers(3));
      assertEquals(stored, [1, 2, 3], id);
      atRouter.push(await cluster.atRouter());
    }
    assertEquals(atRouter, [0, 3, 6]);
  },
);

Deno.test(
  "a pipeline of another team gets the records of a pod's sources, and the pod never gets that pipeline",
  unchecked,
  async () => {
    await using cluster = await new Cluster().start();
    const [own, audit] = [
      await cluster.sink("shop-store"),
      await cluster.sink("hr-store"),
    ];
    const { address } = cluster.use(
      await serveSource(async function* () {
        yield* numbers(2, 101).map(({ id, payload }) => ({
          id: { ...id, sourceId: "shop-feed" },
          payload,
        }));
      }, served),
    );
    const pulled = { ...web, name: "shop-feed", url: `http://${address}` };
    await cluster.pod("hr-1", teamToken("hr", "sidecar"), audit);
    const create = (id: string, ...services: string[]) =>
      cluster.admin.createPipeline(pipelineThrough(id, ...services));
    await create("shop-a", web.name, own.name);
    const url = await cluster.pod("shop-1", shopPod, web, own, pulled);
    const producer = await cluster.producer(url, web.name);
    await producer.push(numbers(2));
    assertEquals(await cluster.atRouter(), 0);

    await create("hr-a", web.name, audit.name);
    let next = 3;
    await until(async () => {
      await producer.push(numbers(1, next++));
      return audit.stored.length > 0;
    });
    assertEquals(
      own.stored,
      Array.from({ length: next - 1 }, (_, at) => at + 1),
    );
    await create("hr-b", pulled.name, audit.name);
    await until(() => audit.stored.includes(102));

    const coordinator = cluster.use(
      await CoordinatorClient.connect(cluster.url, { bearerToken: shopPod }),
    );
    const answer = await coordinator.register({
      ...mockRegistration("http://127.0.0.1:1"),
      directory: { serviceNames: [""] },
    });
    assertEquals(Object.keys(answer.versions), ["shop-a"]);
    assert(!Deno.inspect(answer, { depth: 20 }).includes("hr-"));
  },
);

Deno.test(
  "a sidecar loses a pipeline when its token loses the name, and no record is lost",
  unchecked,
  async () => {
    await using cluster = await new Cluster().start();
    const own = await cluster.sink("shop-store");
    await cluster.admin.createPipeline(
      pipelineThrough("shop-a", web.name, own.name),
    );
    const url = await cluster.pod("shop-1", shopPod, web, own);
    const producer = await cluster.producer(url, web.name);
    cluster.router.renew({
      tokens: tokensFor() + teamTokens("shop", "shop-1,shop-web,shop-store"),
    });
    let next = 1;
    await until(async () => {
      await producer.push(numbers(1, next++));
      return await cluster.atRouter() > 0;
    });
    assertEquals(new Set(own.stored).size, next - 1);
  },
);

Deno.test("a sidecar without a secret cannot use the role sidecar", async () => {
  await using cluster = await new Cluster().start();
  await using coordinator = await CoordinatorClient.connect(cluster.url, {
    bearerToken: shopPod,
  });
  const old = { ...mockRegistration("http://127.0.0.1:1"), secret: undefined };
  const error = await rejection(
    coordinator.register(old),
    Code.PermissionDenied,
  );
  assertStringIncludes(
    error.message,
    "its version needs a token of the role node",
  );
});

Deno.test(
  "behind a limited sidecar, the producer's own token decides about other sources",
  unchecked,
  async () => {
    await using cluster = await new Cluster().start();
    cluster.podsCheckTokens = false;
    const store = await cluster.sink("hr-store");
    await cluster.pod("hr-1", teamToken("hr", "sidecar"), store);
    await cluster.admin.createPipeline(
      pipelineThrough("hr-a", "hr-web", store.name),
    );
    const url = await cluster.pod("shop-1", shopPod, web);
    const hr = cluster.use(
      await SourceClient.connectToSidecar(url, "hr-web", {
        bearerToken: teamToken("hr", "source"),
      }),
    );
    await hr.push(numbers(2));
    assertEquals((await hr.resumePositions()).get(0), 3n);
    for (const at of [url, await cluster.pod("any", tokenOf("sidecar"), web)]) {
      const { message } = await rejection(
        (await cluster.producer(at, "hr-web")).push(numbers(1, 3)),
        Code.PermissionDenied,
      );
      assertStringIncludes(message, '"shop source" is limited to shop-*');
    }
    assertEquals(store.stored, [1, 2]);
  },
);

Deno.test(
  "the error of a pod's service reaches an operator as the service wrote it",
  unchecked,
  async () => {
    await using cluster = await new Cluster().start();
    const text = 'the rows for "shop-a" are locked';
    const { address } = cluster.use(
      await serveSink(() => {
        throw new ConveyorError(Code.Unavailable, text);
      }, served),
    );
    await cluster.admin.createPipeline(
      pipelineThrough("shop-a", web.name, "shop-store"),
    );
    const url = `http://${address}`;
    await cluster.pod("shop-1", shopPod, web, { name: "shop-store", url });
    const source = await SourceClient.connect(cluster.url, web.name, operator);
    const stop = new AbortController();
    source.push(numbers(1), stop).catch(() => {});
    const trouble = async () =>
      (await cluster.admin.getPipeline("shop-a"))?.status?.stageStatuses.s1
        ?.trouble ?? "";
    await until(async () => (await trouble()).includes("are locked"));
    assertStringIncludes(await trouble(), text);
    stop.abort();
    await source.close().catch(() => {});
  },
);

Deno.test(
  "a sidecar exits with 77 if its token does not reach its names",
  unchecked,
  async () => {
    await using cluster = await new Cluster().start();
    await rejection(cluster.pod("hr-1", shopPod, web), Code.PermissionDenied);

    const tokenFile = await Deno.makeTempFile();
    cluster.defer(() => Deno.remove(tokenFile));
    await Deno.writeTextFile(tokenFile, shopPod);
    const pod = cluster.use(
      new ServerProcess([
        ...["--sidecar-id", "shop-1", "--local-services", "shop-web=source"],
        ...["--cluster-endpoint", cluster.url, "--node-token-file", tokenFile],
        ...["--listen-host", "127.0.0.1", "--pod-ip", "127.0.0.1"],
        ...["--grpc-port", "0", "--http-addr", "127.0.0.1:0"],
      ], { script: "lib/cli/sidecar_main.ts" }),
    );
    await pod.url();
    cluster.router.renew({
      tokens: tokensFor() + teamTokens("shop", "shop-1"),
    });
    assertStringIncludes(await pod.line("Sidecar refused"), "shop-web");
    assertEquals(await pod.ended(), 77);
  },
);

Deno.test(
  "a team's status and its producer get no name of a shared sidecar or of another reader",
  unchecked,
  async () => {
    await using cluster = await new Cluster().start();
    const down = {
      name: "shop-store",
      type: "sink",
      url: "http://127.0.0.1:1",
    };
    await cluster.pod("zebra-pod", tokenOf("node"), down);
    for (const id of ["hr-zebra", "shop-a"]) {
      const config = pipelineThrough(
        id,
        web.name,
        id === "shop-a" ? down.name : "zebra-sink",
      );
      await cluster.admin.createPipeline(config);
    }
    const as = (role) => ({ bearerToken: teamToken("shop", role) });
    const source = await SourceClient.connectToSidecar(
      cluster.url,
      web.name,
      as("source"),
    );
    const stop = new AbortController();
    source.push(numbers(1), stop).catch(() => {});
    const seenBy = async (admin) =>
      Deno.inspect([
        await admin.getPipeline("shop-a", { includeSidecars: true }),
        await admin.problems({ pipelineId: "shop-a" }),
      ], { depth: 9 });
    await until(async () =>
      /stage_waiting/.test(await seenBy(cluster.admin)) &&
      source.refusal !== undefined
    );
    const viewer = cluster.use(
      await AdminClient.connect(cluster.url, as("viewer")),
    );
    assertEquals((await seenBy(viewer)).match(/zebra|\*/), null);
    assertStringIncludes(source.refusal, "stages of another pipeline");
    stop.abort();
    await source.close().catch(() => {});
  },
);
