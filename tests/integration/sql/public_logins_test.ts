/**
 * Goal: a database at a public address gets verified TLS, and each step that the error names works.
 * Method: real servers on loopback. The socket only reports a public address, so none is dialled.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { Connection } from "../../../lib/connectors/mysql/connection.ts";
import { serverFault as mysqlFault } from "../../../lib/connectors/mysql/faults.ts";
import {
  connect,
  serverFault,
} from "../../../lib/connectors/postgres/database.ts";
import { disconnect } from "../../../lib/connectors/postgres/login/client.ts";
import { PacedSocket } from "../../../lib/connectors/shared/connection/paced_socket.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";

const ca = `${tlsFolder}/ca.pem`;

function seemingPublic(socket: PacedSocket): PacedSocket {
  const open = socket.open.bind(socket);
  socket.open = async (...args) => {
    const stream = await open(...args);
    assertEquals(stream.remoteAddress, "127.0.0.1");
    return Object.assign(stream, { remoteAddress: "203.0.113.7" });
  };
  return socket;
}

testOrSkip(postgresMissing, "PostgreSQL at a public address", async () => {
  await using server = await PostgresServer.start();
  const hasTls = async (query: string): Promise<boolean> => {
    const options = { url: `${server.directUrl}?${query}` };
    const transport = seemingPublic(new PacedSocket());
    const sql = connect(options, {}, { transport });
    try {
      return (await sql`select ssl from pg_stat_ssl where pid = pg_backend_pid()`)[
        0
      ].ssl;
    } catch (error) {
      throw serverFault(options, error);
    } finally {
      await disconnect(sql);
      transport.close();
    }
  };
  const { message } = await rejection(hasTls(""), Code.FailedPrecondition);
  assertMatch(message, /sslrootcert=FILE.*sslmode=require.*sslmode=disable/);
  assertEquals(await hasTls(`sslrootcert=${ca}`), true);
  assertEquals(await hasTls("sslmode=require"), true);
  assertEquals(await hasTls("sslmode=disable"), false);
});

testOrSkip(mysqlMissing("mariadb"), "MySQL at a public address", async () => {
  await using server = await MySqlServer.start("mariadb");
  const hasTls = async (query: string): Promise<boolean> => {
    const options = { url: `${server.url}?${query}` };
    const connection = new Connection(options);
    seemingPublic(connection.socket);
    try {
      await connection.ready();
      const [row] = await connection.lists("show status like 'Ssl_cipher'");
      return row[1] !== "";
    } catch (error) {
      throw mysqlFault(options, error);
    } finally {
      connection.close();
    }
  };
  const { message } = await rejection(hasTls(""), Code.FailedPrecondition);
  assertMatch(message, /ssl-ca=FILE.*ssl-mode=REQUIRED.*ssl-mode=DISABLED/);
  assertEquals(await hasTls(`ssl-ca=${ca}`), true);
  assertEquals(await hasTls("ssl-mode=REQUIRED"), true);
  assertEquals(await hasTls("ssl-mode=DISABLED"), false);
});
