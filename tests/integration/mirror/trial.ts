/** A mirror from PostgreSQL to PostgreSQL in a router, with the pipeline file that a user writes. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import postgres from "postgres";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import type { TestRouter } from "../../fixtures/routers/test_router.ts";
import { progressOf } from "../../fixtures/routers/progress.ts";
import { until } from "../../fixtures/time/until.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { difference, rowsOf, type Table } from "./targets.ts";

/** Many trials run at once, and faster questions would take the processors from their mirrors. */
const pollMs = 100;

interface Settings {
  readonly source?: object;
  readonly sink?: object;
  readonly code?: string;
  readonly buffer?: object;
}

/** A pipeline between two new databases of the server, under the server's conditions. */
export class Trial implements AsyncDisposable {
  readonly source: postgres.Sql;
  readonly target: postgres.Sql;
  readonly urls: readonly [string, string];
  readonly id: string;
  readonly #router: TestRouter;

  private constructor(
    server: PostgresServer,
    router: TestRouter,
    id: string,
  ) {
    const urlOf = (url: string, end = "") => url.replace(/postgres$/, id + end);
    this.urls = [urlOf(server.unpooledUrl), urlOf(server.url, "_copy")];
    const connection = {
      DateStyle: "ISO",
      IntervalStyle: "postgres",
      TimeZone: "UTC",
    };
    const options = { onnotice: () => {}, connection };
    this.source = postgres(urlOf(server.directUrl), options);
    this.target = postgres(urlOf(server.directUrl, "_copy"), options);
    this.#router = router;
    this.id = id;
  }

  static async start(
    server: PostgresServer,
    router: TestRouter,
    id: string,
  ): Promise<Trial> {
    for (const name of [id, `${id}_copy`]) {
      await server.sql.unsafe(`create database ${name}`);
    }
    return new Trial(server, router, id);
  }

  apply(settings: Settings = {}): Promise<string> {
    return this.#router.apply(this.#file(settings));
  }

  async refusal(settings: Settings = {}): Promise<string> {
    const { code, stderr } = await this.#router.tryApply(this.#file(settings));
    assert(code !== 0, "apply has accepted the file");
    return stderr;
  }

  /** Returns the output of a command that succeeds. */
  async ctl(...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.#router.ctl(...words);
    assertEquals(code, 0, stdout + stderr);
    return stdout + stderr;
  }

  async delete(): Promise<void> {
    await this.ctl("delete", this.id, "--force");
  }

  async equal(): Promise<void> {
    const target = { rows: (table: Table) => rowsOf(this.target, table) };
    let differs: string | undefined;
    await until(
      async () => !(differs = await difference(this.source, target)),
      { pollMs, progress: progressOf(this.#router, this.id) },
    )
      .catch(async () => {
        throw new Error(
          `${differs}\n${(await this.#router.ctl("status")).stdout}`,
        );
      });
    assertEquals(
      (await this.#router.ctl("letters", "list", "-o", "json")).stdout.trim(),
      "[]",
    );
  }

  /** Waits until the status of the stage has this text, and returns the reason. */
  async stopped(stage: string, text: string): Promise<string> {
    let reason = "";
    await until(async () => {
      reason = (await this.#router.stage(this.id, stage))?.trouble ?? "";
      return reason.includes(text);
    });
    return reason;
  }

  /** Waits until the status of a table has this text, and returns the rest of its line. */
  async shown(text: string): Promise<string> {
    await using admin = await AdminClient.connect(this.#router.url);
    let all = "";
    await until(async () => {
      const { mirrors } = (await admin.getPipeline(this.id))!.status;
      all = Object.values(mirrors).flatMap(({ tables }) => tables).map((
        { waitsFor },
      ) => waitsFor).join("\n");
      return all.includes(text);
    }, pollMs).catch(() => assertStringIncludes(all, text));
    return all.split(text)[1]!.split("\n")[0]!;
  }

  /** Waits until `status` advises statements with this start, and returns them. */
  async advice(start: string): Promise<string> {
    return start + await this.shown(`un at the target: ${start}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.delete();
    await Promise.all([this.source.end(), this.target.end()]);
  }

  #file({ source, sink, code, buffer }: Settings): string {
    const [from, to] = this.urls;
    const read = {
      url: from,
      tables: ["public.*"],
      existing_rows: true,
      ...source,
    };
    return JSON.stringify({
      id: this.id,
      enabled: true,
      buffer,
      stages: [
        { id: "read", connector: { postgres: read } },
        ...code ? [{ id: "mask", function: `export default ${code}` }] : [],
        {
          id: "copy",
          connector: { postgres: { url: to, mirror: true, ...sink } },
        },
      ],
      edges: [code ? "read -> mask -> copy" : "read -> copy"],
    });
  }
}
