/** A pipeline of the random test, and the operator who watches it. */
import { AdminClient } from "../../../clients/admin_client.ts";
import { readPipelines } from "../../../clients/ctl/pipeline_file/pipeline_file.ts";
import type { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import type { PostgresServer } from "../servers/postgres.ts";
import { difference, type Target } from "./targets.ts";

/** A comparison reads all rows, and would take the processors from the mirror. */
const comparisonPollMs = 500;

export class RunningMirror {
  /** The stops whose advice was taken. */
  readonly stops: string[] = [];

  /** The pipeline has the tables whose names start with `prefix`. */
  constructor(
    readonly id: string,
    readonly source: PostgresServer,
    readonly target: Target,
    readonly router: HostedRouter,
    readonly prefix = "",
  ) {}

  async apply(): Promise<void> {
    const postgres = {
      url: this.source.url,
      tables: [`public.${this.prefix}*`],
      existing_rows: true,
    };
    const [file] = readPipelines(
      "pipeline.yaml",
      JSON.stringify({
        id: this.id,
        enabled: true,
        stages: [
          { id: "read", connector: { postgres } },
          { id: "copy", connector: this.target.connector },
        ],
        edges: ["read -> copy"],
      }),
    );
    await this.#ask((admin) => admin.putPipeline(file!.config));
  }

  /** Waits for the first notices. A mirror knows nothing of a migration between a dump and its start. */
  begun(): Promise<void> {
    return until(async () =>
      Boolean((await this.router.stage(this.id, "copy"))?.recordsProcessed)
    );
  }

  delete(): Promise<unknown> {
    return this.#ask((admin) => admin.deletePipeline(this.id, true));
  }

  isStreaming(): Promise<boolean> {
    return this.source.sql`
      select from pg_replication_slots where active and slot_name ~ ${this.id}`
      .then(({ length }) => length > 0, () => false);
  }

  /** Runs `work` while the source does not read, so the catalog is then ahead of the changes. */
  async behind(work: () => Promise<void>): Promise<void> {
    await this.#ask((admin) => admin.disablePipeline(this.id));
    await until(async () => !await this.isStreaming());
    await work();
    await this.#ask((admin) => admin.enablePipeline(this.id));
  }

  /** Waits until the target equals the source. Fails at a stop whose advice the target cannot take. */
  async equal(): Promise<void> {
    const { source, target, prefix } = this;
    let differs: string | undefined;
    await until(async () => {
      await this.#obey();
      return !(differs = await difference(source.sql, target, prefix));
    }, comparisonPollMs).catch((error) => {
      throw new Error(`${error.message}\n${differs}`, { cause: error });
    });
  }

  async #obey(): Promise<void> {
    const { id, router, target, stops } = this;
    const { trouble = "" } = await router.stage(id, "copy") ?? {};
    if (!trouble.includes("The mirror stops")) return;
    // The status shows a stop until the next attempt.
    if (stops.at(-1) === trouble) return;
    if (target.obey && /Run: conveyor recopy/.test(trouble)) {
      await this.#ask((admin) => admin.recopy(id));
    } else if (!await target.obey?.(trouble)) throw new Error(trouble);
    stops.push(trouble);
  }

  async #ask<T>(call: (admin: AdminClient) => Promise<T>): Promise<T> {
    await using admin = await AdminClient.connect(this.router.url);
    return await call(admin);
  }
}
