/** An application's database on its way from MySQL or MariaDB to PostgreSQL, with the rights that providers give. */
import { assertEquals } from "@std/assert";
import postgres from "postgres";
import type { Ended } from "../../fixtures/process/server_process.ts";
import type { TestRouter } from "../../fixtures/routers/test_router.ts";
import type { MySqlServer } from "../../fixtures/servers/mysql.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";
import type { Report } from "./moving.ts";

export class MySqlMoving implements AsyncDisposable {
  /** Both have the user of the pipeline. */
  readonly sourceUrl: string;
  readonly targetUrl: string;
  readonly target: postgres.Sql;

  private constructor(
    readonly id: string,
    public router: TestRouter,
    readonly from: MySqlServer,
    readonly server: PostgresServer,
  ) {
    this.sourceUrl = from.url.replace(/shop$/, id);
    this.targetUrl = server.directUrl.replace(/postgres$/, id);
    this.target = postgres(this.targetUrl, {
      max: 1,
      prepare: false,
      onnotice: () => {},
    });
  }

  /** `id` names both databases and the pipeline. Start both servers with `superuser: false`. */
  static async create(
    id: string,
    router: TestRouter,
    from: MySqlServer,
    server: PostgresServer,
  ): Promise<MySqlMoving> {
    await from.query(
      `create database if not exists ${id} character set utf8mb4`,
      `grant all on ${id}.* to ${new URL(from.url).username}`,
    );
    await server.sql.unsafe(`create database ${id}`);
    return new MySqlMoving(id, router, from, server);
  }

  /** Runs the statements in one session of the source's database. Returns the rows of the last. */
  source<Row = Record<string, unknown>>(
    ...statements: readonly string[]
  ): Promise<Row[]> {
    return this.from.query(`use ${this.id}`, ...statements);
  }

  /** `source` and `target` have more options of the two stages. */
  pipeline(source: object = {}, target: object = {}): string {
    const read = { url: this.sourceUrl, tables: ["*"], existing_rows: true };
    const url = this.server.url.replace(/postgres$/, this.id);
    const copy = { url, mirror: true, table: "public.{{table}}", ...target };
    return JSON.stringify({
      id: this.id,
      enabled: true,
      stages: [
        { id: "read", connector: { mysql: { ...read, ...source } } },
        { id: "copy", connector: { postgres: copy } },
      ],
      edges: ["read -> copy"],
    });
  }

  async mirror(source: object = {}, target: object = {}): Promise<void> {
    await this.router.apply(this.pipeline(source, target));
  }

  /** Most tests go on writing to the source, or keep their sessions there. */
  cutover(code: number, ...flags: string[]): Promise<Report & Ended> {
    return this.defaultCutover(code, ...flags, "--no-freeze");
  }

  /** With the defaults of the command. Fails unless it exits with `code`. */
  async defaultCutover(
    code: number,
    ...flags: string[]
  ): Promise<Report & Ended> {
    const { router, id } = this;
    const ended = await router.ctl("cutover", id, "-o", "json", ...flags);
    if (ended.code !== code) {
      const { stdout } = await router.ctl("status", id);
      assertEquals(ended.code, code, ended.stderr + ended.stdout + stdout);
    }
    return { ...ended, ...JSON.parse(ended.stdout) };
  }

  /** The first value of each row of a query at the target, as text. */
  async texts(query: string): Promise<string[]> {
    return (await this.target.unsafe(query).values()).map(([it]) => `${it}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.target.end();
  }
}
