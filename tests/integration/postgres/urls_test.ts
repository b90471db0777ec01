/** Gives the same URLs to psql and to the connector, and compares the sessions that the server reports. */
import { assertEquals, assertMatch } from "@std/assert";
import { createPrivateKey } from "node:crypto";
import { Code } from "../../../lib/base/errors.ts";
import {
  connect,
  disconnect,
  withDatabase,
} from "../../../lib/connectors/postgres/database.ts";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import { PacedSocket } from "../../../lib/connectors/shared/connection/paced_socket.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";

const sessionSql =
  `select concat_ws(' ', current_user, current_database(), inet_server_port(), version,
  client_dn, current_setting('search_path'), nullif(current_setting('work_mem'), '4MB'))
  from pg_stat_ssl where pid = pg_backend_pid()`;

const admitted = `
  local all all trust
  hostssl all client all cert
  hostssl all secure all trust
  hostnossl all plain all trust
  host all clear all password
  host all hashed all md5
  host all postgres,ligature,emoji,soft,odd,"a b" all scram-sha-256
  host replication postgres all scram-sha-256`;

testOrSkip(postgresMissing, "postgres URLs", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, port, folder } = server;
  await sql.unsafe(`
    create role client login; create role secure login; create role plain login;
    create role ligature login password 'ﬁsh'; create role soft login password 'a\u00adb\u00a0c';
    create role emoji login password 'ﬁ🐘'; create role clear login password 'ﬁsh';
    create role odd login password 'a+b?c#d';
    set password_encryption = md5; create role hashed login password 'ﬁsh'`);
  const pem = (name: string) => Deno.readTextFileSync(`${tlsFolder}/${name}`);
  const files = {
    "data/pg_hba.conf": admitted,
    "client.key": pem("client.key"),
    "locked.key": createPrivateKey(pem("client.key")).export({
      ...{ type: "pkcs8", format: "pem" } as const,
      ...{ cipher: "aes-256-cbc", passphrase: "open" },
    }) as string,
    "passwords": `127.0.0.1:${port}:*:postgres:elephant\n`,
  };
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(`${folder}/${name}`, text, { mode: 0o600 });
  }
  await server.restart(
    `ssl_ca_file=${await server.copy(`${tlsFolder}/ca.pem`)}`,
    `unix_socket_directories=${folder}`,
  );
  await using standby = await server.startStandby();

  const ours = async (url: string, transport?: PacedSocket) => {
    const options = optionsOf(postgresSink, { url, table: "t" });
    const client = connect(options, {}, transport && { transport });
    try {
      return (await client.unsafe(sessionSql))[0]!.concat_ws;
    } catch {
      return "refused";
    } finally {
      transport?.close();
      await disconnect(client);
    }
  };
  const compare = async (expected: RegExp, ...urls: string[]) => {
    for (const url of urls) {
      const session = await server.psql(url, sessionSql) ?? "refused";
      assertMatch(session, expected, url);
      assertEquals(await ours(url), session, url);
      assertEquals(await ours(url, new PacedSocket()), session, url);
    }
  };
  const at = (query: string, login = "postgres:elephant", host = "127.0.0.1") =>
    `postgresql://${login}@${host}:${port}/postgres?${query}`;
  const root = `sslrootcert=${tlsFolder}/ca.pem`;
  const otherRoot = `sslrootcert=${tlsFolder}/address.pem`;
  const cert = `sslcert=${tlsFolder}/client.pem`;

  await t.step("each sslmode", async () => {
    await compare(
      /TLSv1.3/,
      at(""),
      at("sslmode=require&channel_binding=require&gssencmode=disable"),
      at("sslmode=require&keepalives=1&keepalives_idle=30&sslsni=0"),
      at(`sslmode=verify-ca&${root}`),
      at(`sslmode=verify-full&${root}`, undefined, "localhost"),
      at(`sslmode=verify-full&${root}&hostaddr=127.0.0.1&host=conveyor.test`),
      at("sslmode=allow", "secure"),
    );
    await compare(/TLSv1.2/, at("ssl_max_protocol_version=TLSv1.2"));
    await compare(
      /\d "\$user"/,
      at("sslmode=disable"),
      at("sslmode=allow"),
      at("sslmode=prefer", "plain"),
      at(`sslmode=prefer&${otherRoot}`),
    );
    await compare(
      /refused/,
      at(`sslmode=verify-full&${root}`),
      at(`sslmode=verify-ca&${otherRoot}`),
      at(`sslmode=require&${otherRoot}`),
      at("sslmode=verify-ca"),
      at("sslmode=require", "plain"),
      at("sslmode=disable", "secure"),
      at("sslmode=disable&channel_binding=require"),
    );
  });

  await t.step("client certificates", async () => {
    const url = (key: string) =>
      at(`sslmode=verify-ca&${root}&${cert}&sslkey=${folder}/${key}`, "client");
    await compare(
      /CN=client/,
      url("client.key"),
      url("locked.key&sslpassword=open"),
    );
    await compare(/refused/, url("locked.key&sslpassword=x"), at("", "client"));
  });

  await t.step("verify-ca with the option tls, as for Cloud SQL", async () => {
    const tls = {
      ca: pem("ca.pem"),
      cert: pem("client.pem"),
      key: pem("client.key"),
    };
    const ask = (query: string) =>
      withDatabase(
        { url: at(query, "client"), tls },
        (sql) => sql.unsafe(sessionSql),
      );
    assertMatch((await ask("sslmode=verify-ca"))[0]!.concat_ws, /CN=client/);
    await rejection(ask("sslmode=require"), Code.FailedPrecondition);
  });

  await t.step("passwords", async () => {
    const fish = encodeURIComponent("ﬁsh");
    await compare(
      /^\w+ postgres/,
      ...["ligature", "clear", "hashed"].map((who) => at("", `${who}:${fish}`)),
      at("", `emoji:${encodeURIComponent("ﬁ🐘")}`),
      at("", "soft:a%C2%ADb%C2%A0c"),
      at("", "odd:a+b?c#d"),
      at("user=odd&password=a+b%3Fc%23d"),
      at(`passfile=${folder}/passwords`, "postgres"),
    );
    await compare(/refused/, at("", "postgres:mouse"));
  });

  await t.step("sockets and options", async () => {
    await compare(
      /^plain postgres "/,
      `postgres:///postgres?host=${folder}&port=${port}&user=plain&sslmode=require`,
      `postgres://plain@${encodeURIComponent(folder)}:${port}/postgres`,
    );
    await compare(
      / shop 7MB$/,
      at("options=-c%20search_path%3Dshop%20--work-mem%3D7MB"),
    );
  });

  await t.step("several hosts", async () => {
    const among = (ports: number[], kind: string) =>
      `postgres://postgres:elephant@${
        ports.map((port) => `127.0.0.1:${port}`)
      }/postgres?target_session_attrs=${kind}`;
    const down = freePort();
    await compare(
      new RegExp(` ${port} `),
      among([down, port, standby.port], "any"),
      among([standby.port, port], "read-write"),
      among([standby.port, down, port], "primary"),
      among([down, port], "prefer-standby"),
    );
    await compare(
      new RegExp(` ${standby.port} `),
      ...["read-only", "standby", "prefer-standby"]
        .map((kind) => among([port, standby.port], kind)),
    );
    const url = among([down, standby.port], "read-write");
    await compare(/refused/, url);
    const { message } = await rejection(
      withDatabase({ url, tls: undefined }, (sql) => sql`select`),
      Code.Unavailable,
    );
    assertMatch(message, /ECONNREFUSED.*; .*it is a read-only standby/);
  });

  await t.step("URLs that only other clients take", async () => {
    assertMatch(
      await ours(at("schema=Shop&connection_limit=3&pool_timeout=2")),
      / "Shop"$/,
    );
    assertMatch(
      await ours(at("sslmode=require&supa=base-pooler.x&pgbouncer=true")),
      /TLSv1.3/,
    );
    assertMatch(
      await ours(at("work_mem=7MB&options=-c+search_path=a")),
      /a 7MB$/,
    );
    await sql`create role "a b" login password 'c d'`;
    await sql`create database "e f"`;
    for (const transport of [undefined, new PacedSocket()]) {
      assertMatch(
        await ours(at("user=a+b&password=c+d&dbname=e+f"), transport),
        /^a b e f /,
      );
    }
    assertEquals(await ours(at("no_such_setting=1")), "refused");
  });
});
