/** PgBouncer in front of a PostgreSQL server. All clients take turns on its connections, for each transaction. */
import postgres from "postgres";
import { freePort } from "../../fixtures/process/free_ports.ts";
import type { PostgresServer } from "./postgres.ts";
import { findProgram, ServerProgram } from "./server_program.ts";

const program = findProgram("pgbouncer", "/usr/sbin");

/** The reason why the pooler cannot run, or undefined. */
export const pgbouncerMissing: string | undefined = program
  ? undefined
  : "PgBouncer is not installed; run .ci/servers/pgbouncer";

export class Pgbouncer extends ServerProgram {
  readonly url: string;

  private constructor(server: PostgresServer, port: number, size: number) {
    super(
      // It refuses to run as root.
      [program!, ...Deno.uid() === 0 ? ["--user=nobody"] : []],
      `[databases]
postgres = host=127.0.0.1 port=${server.port} user=postgres password=elephant
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
default_pool_size = ${size}
`,
    );
    this.url = `postgres://postgres@127.0.0.1:${port}/postgres`;
  }

  static async start(server: PostgresServer, size = 1): Promise<Pgbouncer> {
    const pooler = new Pgbouncer(server, freePort(), size);
    await pooler.launch(async () => {
      const sql = postgres(pooler.url);
      return (await sql`select`.finally(() => sql.end())).length === 1;
    });
    return pooler;
  }
}
