/** PgBouncer in front of a PostgreSQL server. All clients take turns on its connections, for each transaction. */
import {
  findProgram,
  isListening,
  ordinaryUser,
  ServerProgram,
} from "./server_program.ts";

export const pgbouncer: string | undefined = findProgram(
  "pgbouncer",
  "/usr/sbin",
);

/** Serves each database to each role, with `size` connections for each pair. */
export class Pooler extends ServerProgram {
  constructor(readonly port: number, serverPort: number, size: number) {
    super(
      [pgbouncer!, ...ordinaryUser ? ["--user=nobody"] : []],
      `[databases]
* = host=127.0.0.1 port=${serverPort} auth_user=postgres
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = users
pool_mode = transaction
default_pool_size = ${size}
server_login_retry = 0.1
`,
    );
    Deno.writeTextFileSync(`${this.folder}/users`, '"postgres" "elephant"\n');
    Deno.chmodSync(this.folder, 0o755);
  }

  restart(): Promise<void> {
    return this.launch(() => isListening(this.port));
  }
}
