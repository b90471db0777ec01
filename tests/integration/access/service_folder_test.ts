/**
 * Goal: with the folders of `access init`, no record reaches a service in plain text, and only the right callers reach
 * it. Method: the host `far` counts as another machine, but leads to loopback.
 */
import {
  assertEquals,
  assertRejects,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { SinkClient, SourceClient } from "../../../clients/mod.ts";
import { CoordinatorClient } from "../../../clients/coordinator_client.ts";
import { RegistryClient } from "../../../clients/registry_client.ts";
import { issued } from "../../../lib/cli/commands/access/certificates.ts";
import { createFolders } from "../../../lib/cli/commands/access/folders.ts";
import { Guard } from "../../../lib/core/net/access/guard.ts";
import { ChannelPool } from "../../../lib/core/net/channel_pool.ts";
import { askSidecars } from "../../../lib/router/ask_sidecars.ts";
import { RouterServer } from "../../../lib/router/router_server.ts";
import { serveSink } from "../../../lib/sdk/mod.ts";
import { Sidecar } from "../../../lib/sidecar/sidecar.ts";
import { resolveSidecarOptions } from "../../../lib/sidecar/sidecar_options.ts";
import { rawMethod } from "../../../proto/service.ts";
import { healthService, pushService } from "../../../proto/services.ts";
import { ipv6Missing } from "../../fixtures/net/ipv6.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";

const far = "::ffff:127.0.0.1";
const read = (name: string) => Deno.readTextFileSync(`access/${name}`);
const pairOf = (role: string) => ({
  cert: read(`${role}/cert.pem`),
  key: read(`${role}/key.pem`),
});
const settingsOf = (role: string, access = {}) => ({
  grpc: { tls: pairOf(role) },
  dialTls: { ca: read(`${role}/ca.pem`) },
  access: {
    tokens: read(`${role}/tokens`),
    nodeToken: read(`${role}/token`).trim(),
    ...access,
  },
  drainTimeoutMs: 1,
});
const asOperator = () => ({
  tls: { ca: read("operator/ca.pem") },
  bearerToken: read("operator/token").trim(),
});

/** Runs `work` in a folder with `./access`. */
function test(name: string, work: () => Promise<void>): void {
  testOrSkip(ipv6Missing, name, () =>
    inFolder(async (folder) => {
      await createFolders(`${folder}/access`, []);
      const before = Deno.cwd();
      using stack = new DisposableStack();
      stack.defer(() => Deno.chdir(before));
      Deno.chdir(folder);
      await work();
    }));
}

async function startRouter(access = {}, grpcAddr = "127.0.0.1:0") {
  const server = new RouterServer({
    grpcAddr,
    httpAddr: "",
    dataDir: `${Deno.cwd()}/data`,
    settings: settingsOf("routers", access),
  });
  const { grpc } = await server.start();
  const url = `https://${grpc}`;
  const cwd = Deno.cwd();
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await ctl(args, {
      cwd,
      env: { CONVEYOR_ROUTER: url },
    });
    Deno.chdir(cwd);
    assertEquals(code, 0, stdout + stderr);
    return stdout + stderr;
  };
  return {
    grpc,
    url,
    run,
    apply(sink: unknown) {
      const stages = [{ id: "in", source: "mails" }, { id: "out", sink }];
      const pipeline = { id: "p", enabled: true, stages, edges: ["in -> out"] };
      Deno.writeTextFileSync("p.yaml", JSON.stringify(pipeline));
      return run("apply", "-f", "p.yaml");
    },
    async push(text: string) {
      await using source = await SourceClient.connect(
        url,
        "mails",
        asOperator(),
      );
      await source.push([{ text }]);
    },
    [Symbol.asyncDispose]: () => server.close(),
  };
}

function startSink(router: string, arrived: string[], register = {}) {
  return serveSink(({ text }) => void arrived.push(text), {
    address: "127.0.0.1:0",
    signals: false,
    drainTimeoutMs: 100,
    onError: () => {},
    register: {
      router,
      host: far,
      service: { serviceId: "mail-1", name: "mail" },
      ...register,
    },
  });
}

test("a service of the kit needs no option for TLS, and admits only routers, sidecars and the operator", async () => {
  await using router = await startRouter();
  const arrived: string[] = [];
  await using sink = await startSink(router.url, arrived);
  await router.apply("mail");
  await router.push("first");
  assertEquals(arrived, ["first"]);
  assertStringIncludes(await router.run("services"), " yes");

  const authority = {
    cert: read("operator/ca.pem"),
    key: read("operator/ca-key.pem"),
  };
  const callers = {
    routers: pairOf("routers"),
    sidecars: pairOf("sidecars"),
    operator: pairOf("operator"),
    services: pairOf("services"),
    // It has the usage clientAuth.
    other: await issued(authority, "other", []),
    nobody: {},
  };
  for (const [text, pair] of Object.entries(callers)) {
    const tls = { ca: authority.cert, serverName: "conveyor-service", ...pair };
    await SinkClient.connect(sink.url, "mail", { tls }).then(async (client) => {
      await using _ = client;
      const id = { sourceId: text, sequenceNumber: 1n };
      await client.writeBatch({
        records: [{ id, payload: new TextEncoder().encode(text) }],
      });
    }).catch(() => {});
  }
  assertEquals(arrived, ["first", "routers", "sidecars", "operator"]);
  const checked = await ctl(["check-service", sink.url], { cwd: Deno.cwd() });
  assertStringIncludes(checked.stdout, "health");
});

test("on loopback, a service takes only the token and the authority from the folder", async () => {
  await using router = await startRouter();
  const arrived: string[] = [];
  await using sink = await startSink(router.url, arrived, {
    host: "127.0.0.1",
  });
  await router.apply("mail");
  await router.push("near");
  assertEquals([sink.url.split(":")[0], arrived], ["http", ["near"]]);
});

test("behind a proxy with TLS, a service takes no certificate from the folder", async () => {
  await using router = await startRouter();
  await using sink = await startSink(router.url, [], { useTls: true });
  assertEquals(sink.url.split(":")[0], "http");
  assertStringIncludes(await router.run("services"), " yes");
});

test("a sidecar calls a service beyond loopback that has the files of the folder", async () => {
  await using router = await startRouter();
  const arrived: string[] = [];
  await using sink = await serveSink(({ text }) => void arrived.push(text), {
    address: "127.0.0.1:0",
    signals: false,
    tls: { ...pairOf("services"), clientCa: read("services/ca.pem") },
  });
  const url = `https://[${far}]:${new URL(sink.url).port}`;
  await using sidecar = new Sidecar({
    sidecarId: "pod",
    routers: router.url,
    grpcAddr: "127.0.0.1:0",
    httpAddr: "",
    services: [{ name: "mail", type: "sink", url }],
    settings: settingsOf("sidecars"),
  });
  await sidecar.start();
  await router.apply("mail");
  await router.push("through the sidecar");
  assertEquals(arrived, ["through the sidecar"]);
});

test("without the waiver, a router asks no stored sidecar in plain text", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  let connections = 0;
  const accepted = Array.fromAsync(listener, (connection) => {
    connections++;
    connection.close();
  });
  const endpoint = `http://[${far}]:${listener.addr.port}`;
  const [{ answer }] = await askSidecars([{ sidecarId: "pod", endpoint }], {
    method: rawMethod(healthService.methods.check),
    request: new Uint8Array(),
    timeoutMs: 5_000,
    dial: new Guard(settingsOf("routers")).dial,
  });
  listener.close();
  await accepted;
  assertEquals(connections, 0);
  assertStringIncludes(answer.message, "needs TLS");
});

test("a router with TLS refuses a service and a sidecar in plain text", async () => {
  await using router = await startRouter();
  const { message } = await assertRejects(
    async () => {
      await using _ = await startSink(router.url, [], { useTls: false });
    },
    Error,
    "access/services",
  );
  assertStringIncludes(message, "CONVEYOR_UNENCRYPTED_SERVICES=allowed");
  await using sidecars = await CoordinatorClient.connect(
    router.url,
    asOperator(),
  );
  await assertRejects(
    () =>
      sidecars.register({
        sidecarId: "pod",
        sidecarEndpoint: `http://[${far}]:9091`,
      }),
    Error,
    "access/sidecars",
  );
  const sidecar = (access = {}) =>
    resolveSidecarOptions({
      sidecarId: "pod",
      routers: router.url,
      grpcAddr: "127.0.0.1:0",
      services: [{ name: "mail", type: "sink", url: `http://[${far}]:50061` }],
      settings: settingsOf("sidecars", access),
    });
  assertThrows(sidecar, Error, "https:// in --local-services");
  sidecar({ unencryptedServices: true });
});

test("without the waiver, the records of a stored registration wait until its service has TLS", async () => {
  await using stack = new AsyncDisposableStack();
  const waived = stack.use(await startRouter({ unencryptedServices: true }));
  const inPlain: string[] = [], inTls: string[] = [];
  const plain = stack.use(
    await startSink(waived.url, inPlain, { useTls: false }),
  );
  await waived.apply("mail");
  await waived.push("waived");
  assertStringIncludes(await waived.run("services"), " no");
  await waived[Symbol.asyncDispose]();

  const router = stack.use(await startRouter({}, waived.grpc));
  const pushed = router.push("secret");
  await until(async () =>
    inPlain.length > 1 ||
    (await router.run("status", "p")).includes("needs TLS")
  );
  await plain.close();
  stack.use(await startSink(router.url, inTls));
  await pushed;
  assertEquals([inPlain, inTls], [["waived"], ["secret"]]);
});

test("a stage reaches a service at an address by the name of its certificate, and no router by that name", async () => {
  await using router = await startRouter();
  const arrived: string[] = [];
  await using sink = await serveSink(({ text }) => void arrived.push(text), {
    address: "127.0.0.1:0",
    signals: false,
    tls: { ...pairOf("services"), clientCa: read("services/ca.pem") },
  });
  const tls = { server_name: "conveyor-service" };
  assertStringIncludes(
    await router.apply({ url: router.url, tls }),
    "TLS failed",
  );
  assertEquals((await router.apply({ url: sink.url, tls })).match(/TLS/), null);
  await router.push("addressed");
  assertEquals(arrived, ["addressed"]);
});

test("the certificate of the services passes for no router and no sidecar, also on an open connection", async () => {
  await using sink = await serveSink(() => {}, {
    address: "127.0.0.1:0",
    signals: false,
    tls: pairOf("services"),
  });
  await using pool = ChannelPool.forServices(asOperator());
  const limits = { signal: new AbortController().signal, timeoutMs: 30_000 };
  const call = (callee, method) =>
    pool.call(callee, rawMethod(method), new Uint8Array(), limits);
  await call(sink.url, healthService.methods.check);
  for (
    const pose of [
      () => call(sink.url, pushService.methods.requestCredits),
      () => call({ endpoint: sink.url }, healthService.methods.check),
      () =>
        RegistryClient.connect(sink.url, {
          ...asOperator(),
          connectTimeoutMs: 5_000,
        }).then((client) => client.close()),
    ]
  ) await assertRejects(pose, Error, "TLS failed");
});
