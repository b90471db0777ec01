/** The folder and the servers of the bench of pairs. Each server and each input is made at its first use. */
import { assertEquals } from "@std/assert";
import { KafkaServer } from "../../fixtures/servers/kafka.ts";
import { MinioServer } from "../../fixtures/servers/minio.ts";
import { MySqlServer } from "../../fixtures/servers/mysql.ts";
import { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { columns, values } from "../big_table.ts";

/** Each database can run this, with the name of a table after it. */
export const totals =
  "select count(*), sum(items), count(remark), max(buyer) from";

export class Site implements AsyncDisposable {
  readonly #owned = new AsyncDisposableStack();
  readonly folder: OnceFolder = this.#owned.use(new OnceFolder());
  readonly #made = new Map<string, Promise<unknown>>();
  #variables = "AWS_EC2_METADATA_DISABLED=true";

  private constructor(readonly postgres: PostgresServer) {
    this.#owned.use(postgres);
  }

  static async start(): Promise<Site> {
    return new Site(await PostgresServer.start({ roundTripMs: 0 }));
  }

  /** Runs `conveyor copy` with these words of bash, and returns its CPU seconds. */
  async copy(words: string): Promise<number> {
    const { code, stderr } = await this.folder.script(
      `export ${this.#variables}; TIMEFORMAT='%U %S'; time conveyor copy ${words}`,
    );
    assertEquals(code, 0, `${words}\n${stderr}`);
    const [user, system] = stderr.trim().split(/\s/).slice(-2).map(Number);
    return user! + system!;
  }

  /** The name of a table of PostgreSQL. All other inputs are copies of one. */
  table(rows: number, hasArray = false): Promise<string> {
    const name = `${hasArray ? "tagged" : "big"}${rows}`;
    const [column, value] = hasArray
      ? [", tags text[]", ", array['gift', 'zone ' || n % 50]"]
      : ["", ""];
    return this.#once(name, async () => {
      await this.postgres.sql.unsafe(
        `create table ${name} (${columns}${column});
        insert into ${name} select ${values}${value} from generate_series(1, ${rows}) n;
        analyze ${name}`,
      );
      return name;
    });
  }

  /** Copies a table to an address, and returns that. */
  filled(address: string, table: string): Promise<string> {
    return this.#once(`${address} ${table}`, async () => {
      await this.copy(`${this.postgres.url} ${address} --table ${table}`);
      return address;
    });
  }

  async totalsOf(table: string): Promise<string> {
    return `${await this.postgres.sql.unsafe(`${totals} ${table}`).values()}`;
  }

  mysql(): Promise<MySqlServer> {
    return this.#once(
      "mysql",
      async () => this.#owned.use(await MySqlServer.start("mariadb")),
    );
  }

  kafka(): Promise<KafkaServer> {
    return this.#once(
      "kafka",
      async () => this.#owned.use(await KafkaServer.start()),
    );
  }

  /** It has the bucket `pairs`. */
  s3(): Promise<MinioServer> {
    return this.#once("s3", async () => {
      const server = this.#owned.use(await MinioServer.start());
      const { url, keys } = server;
      await server.ask("PUT", "pairs");
      this.#variables +=
        ` AWS_ENDPOINT_URL=${url} AWS_ACCESS_KEY_ID=${keys.access_key_id} AWS_SECRET_ACCESS_KEY=${keys.secret_access_key}`;
      return server;
    });
  }

  /** The URL of a file of the folder. */
  served(file: string): string {
    const { addr } = this.#owned.use(Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => new Response(Deno.readFileSync(`${this.folder.path}/${file}`)),
    ));
    return `http://127.0.0.1:${addr.port}/${file}`;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }

  #once<T>(name: string, make: () => Promise<T>): Promise<T> {
    if (!this.#made.has(name)) this.#made.set(name, make());
    return this.#made.get(name) as Promise<T>;
  }
}
