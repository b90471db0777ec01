/**
 * Goal: no client sends a byte to a server with a foreign or an expired certificate. Method: each client meets each
 * certificate at a server of its own. A sound certificate shows that the server would notice a byte.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { fileURLToPath } from "node:url";
import { oldDeno, oldDenoMissing } from "../../fixtures/servers/old_deno.ts";
import { preludes, TlsTrap } from "../../fixtures/net/tls_trap.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import {
  runServer,
  ServerProcess,
} from "../../fixtures/process/server_process.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

const folder = fileURLToPath(
  new URL("../../fixtures/net/tls/forged", import.meta.url),
);
const pem = (name: string) => Deno.readTextFileSync(`${folder}/${name}`);
const certificates = [
  "sound",
  "foreign_v1",
  "foreign_v3",
  "expired_v1",
  "expired_v3",
];
const caFile = `${folder}/ca.pem`;
const tls = { ca: pem("ca.pem") };
const upgrade = /TLS needs a newer Deno: 2\.9\.6 .*npm install -g.* deno@/;

const inFunction = (at: string, code: string) => [
  { function: { hosts: [at], code } },
  on("log", {}),
];

/**
 * `hasOwnCheck` is true for the clients that do not use `node:tls`. Those with `isLenient` turn to it for a certificate
 * of version 1.
 */
const clients = {
  service: { stages: (at) => [{ sink: { url: `https://${at}`, tls } }] },
  otlp: {
    stages: (at) => [on("otlp", { url: `https://${at}`, signal: "logs", tls })],
  },
  postgres: {
    prelude: preludes.postgres,
    stages: (at) => [on("postgres", {
      url: `postgres://ada:secret@${at}/shop?sslmode=verify-full`,
      table: "orders",
      tls,
    })],
  },
  postgres_ca: {
    prelude: preludes.postgres,
    stages: (at) => [on("postgres", {
      url: `postgres://ada:secret@${at}/shop?sslmode=verify-ca`,
      table: "orders",
      tls,
    })],
  },
  mysql: {
    prelude: preludes.mysql,
    stages: (
      at,
    ) => [
      on("mysql", {
        url: `mysql://ada:secret@${at}/shop`,
        table: "orders",
        tls,
      }),
    ],
  },
  redis: {
    stages: (
      at,
    ) => [
      on("redis", { url: `rediss://:secret@${at}`, stream: "orders", tls }),
    ],
  },
  kafka: {
    stages: (at) => [on("kafka", { brokers: [at], topic: "orders", tls })],
  },
  nats: {
    prelude: preludes.nats("tls_required"),
    stages: (
      at,
    ) => [
      on("nats", { servers: [at], subject: "orders", token: "secret", tls }),
    ],
  },
  nats_required: {
    prelude: preludes.nats("tls_required"),
    stages: (
      at,
    ) => [on("nats", { servers: [at], subject: "orders", token: "secret" })],
  },
  nats_offered: {
    prelude: preludes.nats("tls_available"),
    stages: (
      at,
    ) => [on("nats", { servers: [at], subject: "orders", token: "secret" })],
  },
  function_socket: {
    stages: (at) =>
      inFunction(
        at,
        `import { connect } from "node:tls";
      export default (record) => new Promise((_, reject) =>
        connect({ host: "localhost", port: ${at.split(":")[1]}, ca: ${
          JSON.stringify(tls.ca)
        } })
          .on("error", reject).write("secret"));`,
      ),
  },
  function_fetch: {
    hasOwnCheck: true,
    stages: (at) =>
      inFunction(
        at,
        `export default async (record) => (await fetch("https://${at}"), record);`,
      ),
  },
  http: {
    hasOwnCheck: true,
    isLenient: true,
    stages: (at) => [on("http", { url: `https://${at}`, tls })],
  },
  elasticsearch: {
    hasOwnCheck: true,
    isLenient: true,
    stages: (
      at,
    ) => [on("elasticsearch", { url: `https://${at}`, index: "orders", tls })],
  },
  clickhouse: {
    hasOwnCheck: true,
    isLenient: true,
    stages: (
      at,
    ) => [on("clickhouse", { url: `https://${at}`, table: "orders", tls })],
  },
  s3: {
    hasOwnCheck: true,
    isLenient: true,
    stages: (at) => [on("s3", {
      endpoint: `https://${at}`,
      bucket: "shop",
      prefix: "orders/",
      access_key_id: "ada",
      secret_access_key: "secret",
      tls,
    })],
  },
};

/** The clients that are commands. Each gives its words and its variables. */
const commands = {
  status: (at: string) => [
    [
      "status",
      "--router",
      `https://${at}`,
      "--tls-ca",
      caFile,
    ],
    { CONVEYOR_TOKEN: "secret".repeat(6) },
  ],
  aws_profile(at: string, cwd: string) {
    const profiles =
      `[profile ada]\naws_access_key_id = ada\naws_secret_access_key = secret
[default]\nregion = eu-west-1\nsource_profile = ada\nrole_arn = arn:aws:iam::123456789012:role/reader\n`;
    Deno.writeTextFileSync(`${cwd}/config`, profiles);
    return [["peek", "s3://shop/orders.csv"], {
      AWS_CONFIG_FILE: `${cwd}/config`,
      AWS_CA_BUNDLE: caFile,
      AWS_EC2_METADATA_DISABLED: "true",
      AWS_ENDPOINT_URL: `https://${at}`,
    }];
  },
};

function trapWith(certificate: string, prelude = preludes.none) {
  return TlsTrap.start({
    cert: pem(`${certificate}.pem`),
    key: pem("server.key"),
  }, prelude);
}

/** Waits until the client has sent bytes, or has said why it does not. */
async function outcomeOf(trap: TlsTrap, said: () => string | undefined) {
  await until(() => trap.isReached || said() !== undefined);
  if (trap.isReached) return "sends";
  if (upgrade.test(said()!)) return "asks for a newer Deno";
  return /certificate/i.test(said()!) ? "refuses" : said();
}

function expected(certificate: string, isUnsafe: boolean) {
  if (isUnsafe) return "asks for a newer Deno";
  return certificate === "sound" ? "sends" : "refuses";
}

const runtimes = {
  "this Deno": { runtime: undefined, missing: undefined },
  "Deno 2.9.6": { runtime: oldDeno("2.9.6"), missing: oldDenoMissing },
};

for (const [name, { runtime, missing }] of Object.entries(runtimes)) {
  testOrSkip(
    missing,
    `under ${name}, no stage sends to a forged server`,
    async () => {
      await using stack = new AsyncDisposableStack();
      const router = stack.use(
        await HostedRouter.start({ runtime, env: { DENO_CERT: caFile } }),
      );
      const found = {}, wanted = {}, traps = new Map();
      const meet = async (client: string, certificate: string) => {
        const { stages, prelude, hasOwnCheck, isLenient } = clients[client];
        const id = `${client}-${certificate}`;
        const trap = stack.use(await trapWith(certificate, prelude));
        const record = on("generate", {
          count: 1,
          template: '{"resourceLogs":[{}]}',
        });
        const { code, stderr } = await router.tryApply(
          chainOf(id, [record, ...stages(trap.address)]),
        );
        const logged = () =>
          router.process.lines.find((line) =>
            / (WARN|ERROR) /.test(line) && line.includes(id)
          );
        found[id] = await outcomeOf(trap, code === 0 ? logged : () => stderr);
        const usesNodeTls = !hasOwnCheck ||
          (isLenient && certificate.endsWith("_v1"));
        wanted[id] = expected(certificate, Boolean(runtime && usesNodeTls));
        traps.set(id, trap);
        await router.ctl("delete", id, "--force");
      };
      for (const certificate of certificates) {
        await Promise.all(
          Object.keys(clients).map((client) => meet(client, certificate)),
        );
      }
      assertEquals(found, wanted);
      const late = [...traps].filter(([id, trap]) =>
        trap.isReached && found[id] !== "sends"
      );
      assertEquals(late, []);
    },
  );

  testOrSkip(
    missing,
    `under ${name}, no command sends to a forged server`,
    () =>
      inFolder(async (cwd) => {
        const found = {}, wanted = {};
        for (const [client, command] of Object.entries(commands)) {
          for (const certificate of certificates) {
            const id = `${client}-${certificate}`;
            await using trap = await trapWith(certificate);
            const [words, env] = command(trap.address, cwd);
            const script = "clients/ctl/conveyor.ts";
            await using run = new ServerProcess(words, {
              runtime,
              deno: onLoopback,
              script,
              cwd,
              env,
            });
            found[id] = await outcomeOf(trap, () => run.lines[0]);
            wanted[id] = expected(certificate, Boolean(runtime));
          }
        }
        assertEquals(found, wanted);
      }),
  );
}

testOrSkip(
  oldDenoMissing,
  "under Deno 2.9.6, a router and a sidecar with TLS do not start, and the advised Deno starts the router",
  () =>
    inFolder(async (cwd) => {
      const options = {
        deno: onLoopback,
        script: "clients/ctl/conveyor.ts",
        cwd,
      };
      const serve = [
        "serve",
        "--listen-addr=127.0.0.1:0",
        "--http-addr=off",
        `--tls-cert=${folder}/sound.pem`,
        `--tls-key=${folder}/server.key`,
      ];
      await using trap = await trapWith("sound");
      const sidecar = [
        "sidecar",
        "--grpc-port=0",
        `--cluster-endpoint=https://${trap.address}`,
        "--sidecar-id=pod",
      ];
      for (const words of [serve, sidecar]) {
        const { code, stderr } = await runServer(words, {
          ...options,
          runtime: oldDeno("2.9.6"),
        });
        assertMatch(stderr, upgrade);
        assertEquals(code, 78);
      }
      assert(!trap.isReached);
      await using router = new ServerProcess(serve, options);
      await router.url();
    }),
);

testOrSkip(
  oldDenoMissing,
  "under Deno 2.9.6, a profile does not send the container's token over TLS",
  () =>
    inFolder(async (cwd) => {
      await using trap = await trapWith("foreign_v1");
      Deno.writeTextFileSync(
        `${cwd}/config`,
        "[default]\nregion = eu-west-1\ncredential_source = EcsContainer\nrole_arn = arn:aws:iam::123456789012:role/reader\n",
      );
      await using run = new ServerProcess(["peek", "s3://shop/orders.csv"], {
        runtime: oldDeno("2.9.6"),
        deno: onLoopback,
        script: "clients/ctl/conveyor.ts",
        cwd,
        env: {
          AWS_CONFIG_FILE: `${cwd}/config`,
          AWS_CONTAINER_AUTHORIZATION_TOKEN: "secret",
          AWS_CONTAINER_CREDENTIALS_FULL_URI: `https://${trap.address}`,
          AWS_EC2_METADATA_DISABLED: "true",
          AWS_ENDPOINT_URL: `https://${trap.address}`,
          NODE_EXTRA_CA_CERTS: caFile,
        },
      });
      const outcome = await outcomeOf(trap, () => run.lines[0]);
      assertEquals(outcome, "asks for a newer Deno");
    }),
);

testOrSkip(
  oldDenoMissing,
  "under Deno 2.9.6, NATS without TLS says why a server has not greeted",
  async () => {
    await using router = await HostedRouter.start({
      runtime: oldDeno("2.9.6"),
    });
    const servers = {
      "closed the connection before its greeting": (socket) => socket.end(),
      "did not answer in time": () => {},
    };
    for (const [reason, act] of Object.entries(servers)) {
      await using trap = await trapWith("sound", (socket) => {
        act(socket);
        return new Promise(() => {});
      });
      const { stderr } = await router.tryApply(chainOf("orders", [
        on("generate", { count: 1 }),
        on("nats", { servers: [trap.address], subject: "orders" }),
      ]));
      const said = () => stderr + router.process.lines.join("\n");
      await until(() => said().includes(reason));
    }
  },
);
