/**
 * Goal: each role can do its own work and no other. Method: a router and a sidecar in this process.
 * Every method is called with every role, and with a request that cannot be decoded, so that a
 * permitted call changes nothing.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  AdminClient,
  BackupClient,
  Code,
  RouterServer,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import {
  asConveyorError,
  type ConveyorError,
} from "../../../lib/base/errors.ts";
import { configureLog } from "../../../lib/base/log.ts";
import { serveHandlers } from "../../../lib/sdk/serve.ts";
import { permittedAt } from "../../../lib/core/net/access/method_roles.ts";
import { type Role, roles } from "../../../lib/core/net/access/roles.ts";
import { tokenLine } from "../../../lib/core/net/access/tokens_file.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import {
  type SinkServiceMethods,
  WriteStatus,
} from "../../../proto/messages/sink.ts";
import { rawCodec, serviceOf } from "../../../proto/service.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  servedPaths,
  tokenOf,
  tokensFor,
} from "../../fixtures/net/role_tokens.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import {
  line,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";

configureLog({ level: "ERROR" });
const access = { tokens: tokensFor(), nodeToken: tokenOf("node") };
const as = (role: Role) => ({ bearerToken: tokenOf(role) });

function errorAt(
  channel: Channel,
  path: string,
): Promise<ConveyorError | undefined> {
  const method = {
    path,
    kind: "unary",
    request: rawCodec,
    response: rawCodec,
  } as const;
  return channel.unary(method, new Uint8Array([0xff])).then(
    () => undefined,
    asConveyorError,
  );
}

function storeAt(router: string) {
  return {
    router,
    service: { serviceId: "store-1", name: "store" },
    connect: as("service"),
  };
}

Deno.test("each role is tried against every method, on both ports of a router and on a sidecar", () =>
  inFolder(async (dataDir) => {
    const raftAddr = `127.0.0.1:${freePorts(1)[0]}`;
    const common = {
      grpcAddr: "127.0.0.1:0",
      httpAddr: "",
      settings: { access },
    };
    await using router = new RouterServer({
      ...common,
      dataDir,
      raftAddr,
      founders: [raftAddr],
    });
    const { grpc } = await router.start();
    await using sidecar = new Sidecar({
      ...common,
      sidecarId: "pod",
      routers: `http://${grpc}`,
    });
    const unserved = new Set(servedPaths());
    for (const address of [grpc, raftAddr, (await sidecar.start()).grpc]) {
      for (const role of [...roles, "unknown" as Role, undefined]) {
        const channel = await Channel.connect(
          `http://${address}`,
          role && as(role),
        );
        await Promise.all(
          servedPaths().map(async (path) => {
            const error = await errorAt(channel, path);
            if (error?.code === Code.Unimplemented) return;
            unserved.delete(path);
            const permitted = permittedAt(path);
            const may = permitted === "anyone" || permitted.includes(role!);
            assertEquals(
              error?.code !== Code.PermissionDenied,
              may,
              `${role} ${path}`,
            );
            if (!may) {
              assertStringIncludes(
                error!.message,
                `needs the role ${permitted[0]}`,
              );
            }
          }),
        );
        await channel.close();
      }
    }
    assertEquals([...unserved], []);
  }));

Deno.test("a source goes on with a new token, and its open stream ends when that is revoked", async () => {
  await using setup = await RouterSetup.start({ access });
  await setup.sink("store", () => {}, { register: storeAt(setup.url) });
  await using admin = await AdminClient.connect(setup.url, as("operator"));
  await admin.createPipeline(line("store"));
  let token = tokenOf("source");
  await using source = await SourceClient.connect(setup.url, "numbers", {
    bearerToken: () => token,
  });
  await source.push(numbers(5));
  token = "next";
  const others = tokensFor(["service"]);
  setup.router.renew({
    tokens: others + tokenLine(token, { role: "source", name: "next" }),
  });
  await source.push(numbers(5, 6));
  assertEquals((await source.resumePositions()).get(0), 11n);
  setup.router.renew({ tokens: others });
  const { message } = await rejection(
    source.push(numbers(5, 11)),
    Code.PermissionDenied,
  );
  assertStringIncludes(message, "its token is not in the tokens file");
});

Deno.test("a service never gets the token of the router", async () => {
  await using setup = await RouterSetup.start({ access, drainTimeoutMs: 1 });
  const called = Promise.withResolvers<readonly string[]>();
  setup.own(
    await serveHandlers(
      serviceOf<SinkServiceMethods>("conveyor.sink.SinkService"),
      {
        writeBatch: (_, { metadata }) => {
          called.resolve(Object.keys(metadata));
          return { status: WriteStatus.Success };
        },
      },
      { address: "127.0.0.1:0", signals: false, register: storeAt(setup.url) },
    ),
  );
  await using admin = await AdminClient.connect(setup.url, as("operator"));
  await admin.createPipeline(line("store"));
  await using source = await SourceClient.connect(
    setup.url,
    "numbers",
    as("source"),
  );
  await source.push(numbers(1));
  assert(!(await called.promise).includes("authorization"));
});

Deno.test("optional tokens serve and count calls without a role, and /metrics can ask for a token", () =>
  inFolder(async (dataDir) => {
    await using router = new RouterServer({
      grpcAddr: "127.0.0.1:0",
      httpAddr: "127.0.0.1:0",
      dataDir,
      settings: {
        access: { ...access, required: false, requiredForMetrics: true },
      },
    });
    const { grpc, http } = await router.start();
    await using admin = await AdminClient.connect(`http://${grpc}`);
    await admin.createPipeline(line("store"));
    const get = async (path: string, role?: Role): Promise<string> => {
      const headers = role ? { authorization: `Bearer ${tokenOf(role)}` } : {};
      const response = await fetch(`http://${http}${path}`, { headers });
      return `${response.status} ${await response.text()}`;
    };
    assertEquals(await get("/readyz"), "200 ready\n");
    assertStringIncludes(await get("/metrics"), "401 Cannot read the metrics");
    assertStringIncludes(await get("/metrics", "source"), "403 Cannot read");
    assertStringIncludes(
      await get("/metrics", "viewer"),
      "\nconveyor_calls_without_role_total 1\n",
    );
  }));

Deno.test("only the owner can read the files of the data directory, also stored ones with wider rights", async () => {
  await using setup = await RouterSetup.start();
  const pathsIn = (folder: string): string[] =>
    [...Deno.readDirSync(folder)].map(({ name }) => `${folder}/${name}`);
  const openIn = (folder: string) =>
    pathsIn(folder).filter((path) => Deno.statSync(path).mode! & 0o077);
  {
    await using backups = await BackupClient.connect(setup.url);
    await backups.create();
  }
  assertEquals([setup.dataDir, `${setup.dataDir}/backups`].flatMap(openIn), []);
  await setup.router.close();
  await Deno.writeTextFile(`${setup.dataDir}/notes`, "not the router's");
  for (const path of pathsIn(setup.dataDir)) await Deno.chmod(path, 0o755);
  await setup.boot();
  assertEquals(openIn(setup.dataDir), [`${setup.dataDir}/notes`]);
});
