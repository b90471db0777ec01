import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { withConnection } from "../../../lib/connectors/mysql/connection.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";

function hasTls(url: string): Promise<boolean> {
  return withConnection({ url }, async (connection) => {
    await connection.reset();
    const [row] = await connection.lists<string[]>(
      "show session status like 'Ssl_cipher'",
    );
    return row![1] !== "";
  });
}

async function assertRefused(url: string, words: RegExp): Promise<void> {
  const error = await assertRejects(() => hasTls(url), ConveyorError);
  assertMatch(error.message, words);
  assertEquals(error.code, Code.FailedPrecondition, error.message);
}

for (const flavor of flavors) {
  testOrSkip(
    mysqlMissing(flavor),
    `${flavor}: logins with passwords, TLS and certificates`,
    async () => {
      await using server = await MySqlServer.start(
        flavor,
        "--loose-mysql-native-password=ON",
      );
      const { url, port } = server, ca = `ssl-ca=${tlsFolder}/ca.pem`;
      const named = url.replace("127.0.0.1", "localhost");
      assertEquals(await hasTls(url), true);
      assertEquals(await hasTls(`${url}?${ca}`), true);
      assertEquals(await hasTls(`${named}?${ca}&sslaccept=strict`), true);
      await assertRefused(`${url}?${ca}&sslaccept=strict`, /127.0.0.1 is not/);
      await assertRefused(`${named}?ssl=true`, /certificate|issuer/i);
      await assertRefused(`${url}?ssl-ca=/none.pem`, /"ssl-ca" of the URL/);
      await assertRefused(url.replace("dolphin", "whale"), /Access denied/);
      await assertRefused(`${url}s`, /Unknown database/);

      const plugins = await server.query<{ name: string }>(
        `select plugin_name as name from information_schema.plugins where plugin_status = 'ACTIVE'
        and plugin_name in ('mysql_native_password', 'caching_sha2_password')`,
      );
      for (const { name } of plugins) {
        for (const mode of ["disabled", "required"]) {
          const user = `${name[0]}${mode}`;
          await server.query(
            flavor === "mysql"
              ? `create user ${user} identified with ${name} by 'pä/ß@'`
              : `create user ${user} identified by 'pä/ß@'`,
          );
          assertEquals(
            await hasTls(
              `mysql://${user}:pä%2Fß@@127.0.0.1:${port}?ssl-mode=${mode}`,
            ),
            mode === "required",
          );
        }
      }

      await server.query("create user known require x509");
      const known = `mysql://known@127.0.0.1:${port}?${ca}`;
      const own =
        `ssl-cert=${tlsFolder}/client.pem&ssl-key=${tlsFolder}/client.key`;
      await assertRefused(known, /Access denied/);
      assertEquals(await hasTls(`${known}&${own}`), true);

      await server.restart(
        flavor === "mysql" ? "--tls-version=" : "--skip-ssl",
      );
      assertEquals(await hasTls(url), false);
      await assertRefused(`${url}?ssl-mode=REQUIRED`, /not support secure/);
    },
  );
}

testOrSkip(
  mysqlMissing("mariadb"),
  "a lost connection is named so",
  async () => {
    await using server = await MySqlServer.start("mariadb");
    const error = await assertRejects(
      () =>
        withConnection(server, async (connection) => {
          await server.kill();
          await assertRejects(() => connection.query("select 1"));
          await connection.query("select 1");
        }),
      ConveyorError,
      "the connection was lost",
    );
    assertEquals(error.code, Code.Unavailable);
  },
);
