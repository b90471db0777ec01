/** A pipeline of the random test, and the operator who watches it. */
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { readPipelines } from "../../../lib/pipelines/files/pipeline_file.ts";
import type { PipelineStatus } from "../../../proto/messages/router.ts";
import { progressOf } from "../../fixtures/routers/progress.ts";
import { until } from "../../fixtures/time/until.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { difference, type Target } from "./targets.ts";

const comparisonPollMs = 500;
const writers = 3;
/** The default of a call is too short for a busy machine. */
const timeoutMs = 60_000;

/** The database that a mirror reads. */
export interface Source {
  /** The value of `connector` in the stage. */
  readonly connector: object;
  isReadBy(pipelineId: string): Promise<boolean>;
  /** Describes the first table that differs. Undefined if the target equals the source. */
  difference(target: Target): Promise<string | undefined>;
}

/** A text is a transaction that may fail. The other steps run one after the other. */
export type Step = string | (() => Promise<void>);

/** It has the tables whose names start with `prefix`. */
export function postgresSource(
  { unpooledUrl: url, sql }: PostgresServer,
  prefix = "",
): Source {
  const tables = [`public.${prefix}*`];
  return {
    connector: { postgres: { url, tables, existing_rows: true } },
    isReadBy: (id) =>
      sql`select from pg_replication_slots where active and slot_name ~ ${id}`
        .then(({ length }) => length > 0, () => false),
    difference: (target) => difference(sql, target, prefix),
  };
}

export class RunningMirror {
  /** The stops and gaps whose advice was taken. */
  readonly stops: string[] = [];
  /** True if the source has lost changes since the target was last equal. Otherwise a gap is a failure. */
  mayHaveGap = false;

  constructor(
    readonly id: string,
    readonly source: Source,
    readonly target: Target,
    readonly router: { readonly url: string | readonly string[] },
  ) {}

  /** `batch` is that of the mirror's stage. */
  async apply(batch?: object): Promise<void> {
    const [file] = readPipelines(
      "pipeline.yaml",
      JSON.stringify({
        id: this.id,
        enabled: true,
        stages: [
          { id: "read", connector: this.source.connector },
          { id: "copy", connector: this.target.connector, batch },
        ],
        edges: ["read -> copy"],
      }),
    );
    await this.#ask((admin) => admin.putPipeline(file!.config));
  }

  /** Waits for the first notices. A mirror knows nothing of a migration between a dump and its start. */
  begun(): Promise<void> {
    return until(async () =>
      Boolean((await this.#status()).stageStatuses.copy?.recordsProcessed)
    );
  }

  /** Waits until the target has the copies of these tables. */
  following(...names: readonly string[]): Promise<void> {
    return until(async () => {
      const status = await this.#status();
      if (this.mayHaveGap) await this.#passGap(status);
      const { tables = [] } = status.mirrors.read ?? {};
      return names.every((wanted) =>
        tables.some(({ name, phase }) =>
          name === wanted && phase === "following"
        )
      );
    }, {
      pollMs: comparisonPollMs,
      progress: progressOf(this.router, this.id),
    });
  }

  delete(): Promise<unknown> {
    return this.#ask((admin) => admin.deletePipeline(this.id, true));
  }

  /** Runs the steps with several writers. */
  async play(
    steps: readonly Step[],
    write: (transaction: string) => Promise<unknown>,
  ): Promise<void> {
    const queue = steps.values();
    let turn = Promise.resolve();
    await Promise.all(Array.from({ length: writers }, async () => {
      for (const step of queue) {
        if (typeof step === "string") await write(step);
        else turn = turn.then(step).then(() => this.#streaming());
        // Without this wait, the writes would be over before a crashed part is back.
        await turn;
      }
    }));
  }

  /** Runs `work` while the source does not read, so the catalog is then ahead of the changes. */
  async behind(work: () => Promise<void>): Promise<void> {
    await this.#ask((admin) => admin.disablePipeline(this.id));
    await until(async () => !await this.source.isReadBy(this.id));
    await work();
    await this.#ask((admin) => admin.enablePipeline(this.id));
  }

  /** Waits until the target equals the source. Fails at a stop whose advice the target cannot take. */
  async equal(): Promise<void> {
    let differs: string | undefined;
    await until(async () => {
      const status = await this.#status();
      await this.#passGap(status);
      await this.#obey(status);
      // A comparison reads all rows, and would take the processors from the mirror.
      differs = status.stageStatuses.copy?.recordsBuffered
        ? "Records still wait for the mirror"
        : await this.source.difference(this.target);
      return !differs;
    }, { pollMs: comparisonPollMs, progress: progressOf(this.router, this.id) })
      .catch((error) => {
        throw new Error(`${error.message}\n${differs}`, { cause: error });
      });
    this.mayHaveGap = false;
  }

  #streaming(): Promise<void> {
    return until(async () => {
      if (this.mayHaveGap) await this.#passGap(await this.#status());
      return await this.source.isReadBy(this.id);
    }, 50);
  }

  async #passGap({ gaps: { read } }: PipelineStatus): Promise<void> {
    if (!read?.waits) return;
    if (!this.mayHaveGap) throw new Error(read.summary);
    await this.#ask((admin) => admin.recopy(this.id));
    this.stops.push(read.summary);
  }

  async #obey({ stageStatuses }: PipelineStatus): Promise<void> {
    const { id, target, stops } = this;
    const { trouble = "" } = stageStatuses.copy ?? {};
    if (!trouble.includes("The mirror stops")) return;
    // The status shows a stop until the next attempt.
    if (stops.at(-1) === trouble) return;
    if (target.obey && /Run: conveyor recopy/.test(trouble)) {
      await this.#ask((admin) => admin.recopy(id));
    } else if (!await target.obey?.(trouble)) throw new Error(trouble);
    stops.push(trouble);
  }

  async #status(): Promise<PipelineStatus> {
    return (await this.#ask((admin) => admin.getPipeline(this.id)))!.status;
  }

  async #ask<T>(call: (admin: AdminClient) => Promise<T>): Promise<T> {
    await using admin = await AdminClient.connect(this.router.url, {
      timeoutMs,
    });
    return await call(admin);
  }
}
