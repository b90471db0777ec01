/** `redis` on a real cluster that needs TLS, a client's certificate and a password. */
import { assertEquals, assertMatch } from "@std/assert";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { Code } from "../../../lib/base/errors.ts";
import { driver } from "../../../lib/connectors/redis/sink.ts";
import { Trial } from "../../contract/acceptance/trial.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { bytesOf, stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { redisMissing } from "../../fixtures/servers/redis.ts";
import { RedisCluster } from "../../fixtures/servers/redis_cluster.ts";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";
import { sinkOptions } from "./trial.ts";

const password = "lovelace", stream = "orders";
const [ca, cert, key] = ["ca.pem", "client.pem", "client.key"]
  .map((name) => Deno.readTextFileSync(`${tlsFolder}/${name}`));

testOrSkip(
  redisMissing,
  "redis on a cluster with TLS and a password",
  async (t) => {
    await using cluster = await RedisCluster.start(
      "tls-cluster yes",
      `tls-cert-file ${tlsFolder}/server.pem`,
      `tls-key-file ${tlsFolder}/server.key`,
      `tls-ca-cert-file ${tlsFolder}/ca.pem`,
      `requirepass ${password}`,
      "cluster-announce-hostname localhost",
    );
    const home = await cluster.ownerOf(stream);
    const away = cluster.nodes.find((node) => node !== home)!;
    const given = {
      url: `rediss://localhost:${cluster.nodes[3]!.peerPort}`,
      password,
      tls: { ca, cert, key },
      stream,
    };
    const refusal = async (more: object) =>
      (await rejection(
        driver.check!(sinkOptions(home, { ...given, ...more }), stageOf()),
        Code.FailedPrecondition,
      )).message;

    await t.step(
      "apply names the fault of a login or a certificate",
      async () => {
        assertMatch(await refusal({ password: "wrong" }), /WRONGPASS/);
        assertMatch(await refusal({ password: undefined }), /NOAUTH/);
        assertMatch(await refusal({ tls: { cert, key } }), /certificate/);
        assertMatch(await refusal({ tls: { ca } }), /certificate/i);
        // The nodes announce IP addresses, and their certificates have a name.
        assertMatch(
          await refusal({}),
          /127\.0\.0\.1.*cluster-preferred-endpoint-type/,
        );
      },
    );

    for (const node of cluster.nodes) {
      await node.use((redis) =>
        redis.config("SET", "cluster-preferred-endpoint-type", "hostname")
      );
    }

    await t.step(
      "each record arrives once through a move of the slot",
      async () => {
        await using router = await HostedRouter.start();
        await using admin = await AdminClient.connect(router.url);
        await using writer = new Trial("redis", "sink", router, admin);
        await using reader = new Trial("redis", "source", router, admin);
        const sent: string[] = [];
        const send = (): Promise<void> =>
          writer.push([{
            payload: bytesOf(`${sent.push(`${sent.length}`) - 1}`),
          }]);
        const flows = async (): Promise<void> => {
          await send();
          await writer.until(() => reader.receiver.rows.at(-1) === sent.at(-1));
        };
        await writer.run(() =>
          reader.run(async () => {
            await writer.apply(given);
            await send();
            await reader.apply(given);
            await flows();
            await cluster.move(
              stream,
              home,
              away,
              (step) => step === "a key" || flows(),
            );
            await flows();
            assertEquals([...new Set(reader.receiver.rows)], sent);
            assertEquals(
              (await away.entries(stream)).map(([, row]) => row),
              sent,
            );
          })
        );
      },
    );
  },
);
