/**
 * One situation for one connector: the pipeline `in -> out` on a real router. The connector is one
 * end, or the buffer between them. The other ends are a client and a service in this process.
 */
import { assert, assertEquals } from "@std/assert";
import { stringify } from "yaml";
import type { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { CheckpointClient } from "../../../clients/checkpoint_client.ts";
import { readPipelines } from "../../../lib/pipelines/files/pipeline_file.ts";
import { DeadLetterClient } from "../../../clients/dead_letter_client.ts";
import { SourceClient } from "../../../clients/source_client.ts";
import { pause } from "../../../lib/base/pause.ts";
import { buffers } from "../../../lib/connectors/connectors.ts";
import { serveSink } from "../../../lib/sdk/mod.ts";
import type { Role } from "../../../lib/connectors/shared/contract/contract.ts";
import { cursorIn } from "../../../lib/sdk/cursors/cursor_store.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import type { DeadLetter } from "../../../proto/messages/dead_letters.ts";
import type { StageGaps, StageStatus } from "../../../proto/messages/router.ts";
import type { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { progressOf } from "../../fixtures/routers/progress.ts";
import { until } from "../../fixtures/time/until.ts";
import { Receiver } from "./receiver.ts";
import type { Outage } from "./subject.ts";

let trials = 0;

export class Trial implements AsyncDisposable {
  /** The id of the pipeline, and the name of its source and its sink service. */
  readonly id: string = `trial${++trials}`;
  /** The name for the topic, table or folder. */
  readonly name: string = `place${trials}x`;
  readonly receiver: Receiver = new Receiver();
  /** Holds what must be closed after the pipeline is deleted. */
  readonly stack: AsyncDisposableStack = new AsyncDisposableStack();
  readonly #ended = new AbortController();
  readonly #tasks: Promise<unknown>[] = [];
  #source: SourceClient | undefined;
  #sequence = 0n;
  #isServing = false;

  constructor(
    readonly connector: string,
    readonly role: Role,
    readonly router: HostedRouter,
    readonly admin: AdminClient,
  ) {}

  get #isBuffer(): boolean {
    return buffers.some(({ name }) => name === this.connector);
  }

  /** The stage in which the connector is a source. */
  get sourceStage(): string {
    return this.#isBuffer ? "in.from-buffer" : "in";
  }

  /** Applies the pipeline file, with further fields for the stage `out`. Returns the warnings. */
  async apply(
    options: object,
    out: object = {},
    enabled = true,
  ): Promise<string[]> {
    const { id } = this;
    const connector = { [this.connector]: options };
    const at = this.#isBuffer ? "buffer" : this.role;
    if (at !== "sink") await this.serveReceiver();
    return await this.applyFile({
      id,
      enabled,
      ...at === "buffer" && { buffer: connector },
      stages: [
        { id: "in", ...at === "source" ? { connector } : { source: id } },
        { id: "out", ...at === "sink" ? { connector } : { sink: id }, ...out },
      ],
      edges: ["in -> out"],
    });
  }

  /** Applies a pipeline file with this content. Returns the warnings. */
  async applyFile(content: object): Promise<string[]> {
    const [file] = readPipelines(`${this.id}.yaml`, stringify(content));
    const warnings: string[] = [];
    await this.admin.putPipeline(file!.config, {
      onWarning: (warning) => warnings.push(warning),
    });
    return warnings;
  }

  /** Pushes records under new numbers, and resolves when all are acknowledged. */
  async push(records: readonly MessageInit<Record>[]): Promise<void> {
    this.#source ??= this.stack.use(
      await SourceClient.connect(this.router.url, this.id),
    );
    const pushed = this.#source.pushAll(records.map((record) => ({
      ...record,
      id: { ...record.id, sequenceNumber: ++this.#sequence },
    })));
    await this.until(this.begin(pushed));
    assertEquals((await pushed).rejected, 0);
  }

  /** Lets work run beside the situation. Returns a function that says whether it has succeeded. */
  begin(work: Promise<unknown>): () => boolean {
    let isDone = false;
    this.#tasks.push(
      work.then(() => isDone = true, (error) => this.#ended.abort(error)),
    );
    return () => isDone;
  }

  /** Waits for a condition. Fails at once if the trial has ended, or if work from `begin` has failed. */
  async until(holds: () => boolean | Promise<boolean>): Promise<void> {
    const { signal } = this.#ended;
    await until(async () => {
      signal.throwIfAborted();
      if (await holds()) return true;
      // Most conditions ask a server, which needs the processor for the records.
      await pause(30, signal);
      return false;
    }, { progress: progressOf(this.router, this.id) }).catch((cause) => {
      throw new Error(`The wait failed for: ${holds}`, { cause });
    });
  }

  /** Runs `work` while the server is down. The server is back afterwards, also after a failure. */
  async during<T>(outage: Outage, work: () => Promise<T>): Promise<T> {
    await outage.kill();
    try {
      return await work();
    } finally {
      await outage.restart();
    }
  }

  async stages(): Promise<{ readonly [id: string]: StageStatus }> {
    return (await this.admin.getPipeline(this.id))?.status.stageStatuses ?? {};
  }

  /** The gaps that are not accepted. A gap that no situation accepts is a failure. */
  async gaps(): Promise<StageGaps | undefined> {
    const pipeline = await this.admin.getPipeline(this.id);
    return Object.values(pipeline?.status.gaps ?? {})[0];
  }

  /** The cursor that the cluster has stored for the first partition. */
  async storedCursor(): Promise<string | undefined> {
    await using client = await CheckpointClient.connect(this.router.url);
    return cursorIn(await client.checkpoint(`${this.id}/${this.sourceStage}`))
      ?.cursor;
  }

  /** The reasons why stages wait. Empty if no stage has a problem. */
  async trouble(): Promise<string> {
    return Object.values(await this.stages()).map(({ trouble }) => trouble)
      .join("");
  }

  /** Waits until the status reports a problem, and returns it. */
  async reported(): Promise<string> {
    let trouble = "";
    await this.until(async () => (trouble = await this.trouble()) !== "");
    return trouble;
  }

  /** Returns the dead letters and discards them. A dead letter that no situation takes is a failure. */
  async takeDeadLetters(): Promise<DeadLetter[]> {
    await using client = await DeadLetterClient.connect(this.router.url);
    const filter = { pipelineId: this.id };
    const letters = await Array.fromAsync(client.list(filter));
    if (letters.length > 0) await client.discard(filter, { yes: true });
    return letters;
  }

  /** Runs a situation. A failure shows the status of the stages and the end of the router's log. */
  async run(situation: () => Promise<void>): Promise<void> {
    try {
      await situation();
      const [letter] = await this.takeDeadLetters();
      assert(!letter, `Unexpected dead letter: ${letter?.errorMessage}`);
      const gaps = await this.gaps();
      assert(!gaps, `Unexpected gap: ${gaps?.summary}`);
    } catch (cause) {
      const stages = Deno.inspect(await this.stages().catch(String), {
        breakLength: Infinity,
      });
      const log = this.router.process.lines.slice(-10).map((line) =>
        line.slice(0, 400)
      );
      throw new Error(`${this.id} failed: ${stages}\n${log.join("\n")}`, {
        cause,
      });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort();
    this.receiver.limit = Infinity;
    try {
      if (await this.admin.getPipeline(this.id)) {
        await this.admin.deletePipeline(this.id, true);
      }
    } finally {
      await this.stack.disposeAsync();
      await Promise.all(this.#tasks);
    }
  }

  /** Registers `receiver` as the sink service with the id of the trial. */
  async serveReceiver(): Promise<void> {
    if (this.#isServing) return;
    this.#isServing = true;
    const service = {
      serviceId: this.id,
      name: this.id,
      capabilities: ["exactly_once"],
    };
    this.stack.use(
      await serveSink({
        writeBatch: (records, { signal }) =>
          this.receiver.write(records, signal),
      }, {
        address: "127.0.0.1:0",
        register: { router: this.router.url, service },
      }),
    );
  }
}
