/**
 * Applies the files of `serve` to its router. A wrong file changes nothing, and does not stop a router
 * that has pipelines: after a crash they must run again, whatever the folder has by then.
 *
 * A watch follows the files, and never the stored pipelines. So routers that see a change at different times
 * each write once at most, and agree when their files do.
 */
import { asConveyorError, Code, ConveyorError } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { pause } from "../../../base/pause.ts";
import { onBeat } from "../../../base/scheduler.ts";
import { answers } from "../../../base/released_texts.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import {
  type FilesState,
  filesStates,
  routerParts,
} from "../../../router/router_parts.ts";
import type { RouterServer } from "../../../router/router_server.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import { readText } from "../../../pipelines/files/files.ts";
import {
  hasNoPipelines,
  pipelinesIn,
} from "../pipeline_file/pipeline_folders.ts";
import { isUnchanged } from "../../../pipelines/apply/unchanged.ts";
import { applyInside } from "../../../router/apply_inside.ts";
import { filesStamp } from "./files_stamp.ts";
import { grantAdvice } from "./grant_advice.ts";
import { outlineOf } from "../../../core/cluster/state/pipeline_outline.ts";
import type { ApplyRun } from "../../../pipelines/apply/apply_run.ts";
import type { FilePipeline } from "../../../pipelines/files/pipeline_file.ts";
import { serveAuthor } from "./removals.ts";
import { ServedIds } from "./served_ids.ts";

/** Tries of a starting `serve`, a look apart, while its cluster cannot take a pipeline yet. Then the file counts as refused. */
const serveStartTries = 30;
/** Pause between two looks of `serve` at its files. */
const watchLookMs = 1_000;
/** Looks after which `serve --watch` tries refused files again, although they have not changed. */
const watchRetryLooks = 30;

export interface FilesOptions {
  /** Without a path there are no files, which matters only to `disablesRemoved`. */
  readonly path: string | undefined;
  readonly watches: boolean;
  readonly disablesRemoved: boolean;
}

const hasHangup = Deno.build.os !== "windows";

export class ServedFiles implements FilesState {
  isApplied = false;
  refused: readonly Plan[] = [];
  errors = "";
  readonly #options: FilesOptions;
  readonly #router: RouterServer;
  readonly #closed = new AbortController();
  readonly #context: CallContext;
  readonly #started = Promise.withResolvers<void>();
  /** Resolves when the latest pass has ended. */
  #last: Promise<void> = this.#started.promise;
  #isQueued = false;
  /** By id, what this router has last applied of its files. */
  #applied: ReadonlyMap<string, PipelineConfig> = new Map();
  /** Only with `disablesRemoved`. */
  #ids: ServedIds | undefined;

  /** From now on, no SIGHUP is missed. */
  constructor(options: FilesOptions, router: RouterServer) {
    this.#options = options;
    this.#router = router;
    filesStates.set(router, this);
    const { signal } = this.#closed;
    const caller = serveAuthor(options.path);
    this.#context = { signal, metadata: {}, peer: "", caller };
    if (hasHangup) Deno.addSignalListener("SIGHUP", this.#onHangup);
  }

  /** Applies the files to the started router. Rejects if that fails and leaves it without a pipeline. */
  async start(): Promise<void> {
    const { path, watches } = this.#options;
    // Without files, the watch only repeats a pass that has failed.
    const stamp = watches || !path ? await filesStamp(path) : undefined;
    const errors = await this.#firstPass();
    const { replicated, settled } = routerParts.get(this.#router)!;
    if (errors.length > 0 && replicated.state.pipelines.size === 0) {
      throw new ConveyorError(errors[0]!.code, textOf(errors));
    }
    this.#report(errors);
    this.#started.resolve();
    this.isApplied = true;
    if (stamp !== undefined) void this.#watch(stamp);
    await settled();
  }

  /** Idempotent. */
  close(): void {
    if (this.#closed.signal.aborted) return;
    this.#closed.abort();
    if (hasHangup) Deno.removeSignalListener("SIGHUP", this.#onHangup);
  }

  readonly #onHangup = (): void => {
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#last = this.#last.then(async () => {
      this.#isQueued = false;
      this.#report((await this.#pass())!);
    });
  };

  /** The routers of a new cluster start at different times, which is no fault of a file. */
  async #firstPass(): Promise<readonly ConveyorError[]> {
    const { signal } = this.#closed;
    for (let tries = 1;; tries++) {
      const errors = (await this.#pass())!;
      const reason = errors.find(({ code, message }) =>
        code === Code.Unavailable || message.includes(answers.unknownVersion)
      )?.message;
      if (!reason || tries === serveStartTries || signal.aborted) return errors;
      if (tries === 1) {
        log.warn("Pipeline files wait for the cluster", { reason });
      }
      await pause(watchLookMs, signal);
    }
  }

  /** A change must stay for two looks, so that a file is not read while it is written. */
  async #watch(tried: string): Promise<void> {
    const { signal } = this.#closed;
    let seen = tried, looks = 0;
    while (await pause(watchLookMs, signal, onBeat()), !signal.aborted) {
      const before = seen, stamp = seen = await filesStamp(this.#options.path);
      // The cause of a refusal can pass: a cluster without a leader, or a missing table.
      const retries = this.errors !== "" && ++looks >= watchRetryLooks;
      if (stamp !== before || stamp === tried && !retries) continue;
      await (this.#last = this.#last.then(async () => {
        const errors = await this.#pass(stamp);
        if (errors === undefined) return;
        if (stamp !== tried || textOf(errors) !== this.errors) {
          this.#report(errors);
        }
        [tried, looks] = [stamp, 0];
      }));
    }
  }

  #report(errors: readonly ConveyorError[]): void {
    if (this.#closed.signal.aborted) return;
    const { path = "" } = this.#options;
    this.errors = textOf(errors);
    if (path && errors.length === 0) {
      log.info("Pipeline files applied", { path });
    }
    for (const { message } of errors) {
      log.error("Pipeline file not applied: the stored version stays", {
        path,
        reason: message.replace(/\n\s*/g, " "),
      });
    }
  }

  /**
   * Never rejects. With the `stamp` of a watch, it applies only pipelines that have changed in the files, so an
   * edit undoes no `disable` of another pipeline. It resolves with undefined if the files change meanwhile.
   */
  async #pass(stamp?: string): Promise<readonly ConveyorError[] | undefined> {
    const errors: ConveyorError[] = [];
    try {
      const parts = routerParts.get(this.#router)!;
      const { path, disablesRemoved } = this.#options;
      if (disablesRemoved) this.#ids ??= new ServedIds(parts, this.#context);
      const pipelines = await pipelinesIn(
        !path || disablesRemoved && hasNoPipelines(path) ? [] : [path],
        readText,
        (each) => parts.grants.requireReference(each),
      );
      if (stamp && stamp !== await filesStamp(path)) return undefined;
      const { results } = await this.#applyDue(pipelines, stamp);
      const applied = new Map<string, PipelineConfig>(), refused: Plan[] = [];
      for (const pipeline of pipelines) {
        const outcome = results.get(pipeline)?.outcome;
        if (outcome instanceof ConveyorError) {
          errors.push(outcome);
          refused.push(pipeline.plan);
        } else applied.set(pipeline.config.id, pipeline.config);
      }
      [this.#applied, this.refused] = [applied, refused];
      this.#ids?.add(applied.keys());
      const advice = errors.length > 0 &&
        await grantAdvice(pipelines.map(({ plan }) => plan), parts.grants);
      if (advice) errors.push(new ConveyorError(Code.PermissionDenied, advice));
      const ids = new Set(pipelines.map(({ config }) => config.id));
      const others = parts.replicated.state.pipelines.list()
        .map((each) => outlineOf(each).shownId ?? each.pipelineId)
        .filter((id) => !ids.has(id));
      if (path && others.length > 0 && !(stamp && errors.length > 0)) {
        log.warn(
          'Pipelines without a file stay: "apply --prune" removes them',
          {
            pipelines: others.join(),
          },
        );
      }
    } catch (error) {
      errors.push(asConveyorError(error));
    }
    return errors;
  }

  async #applyDue(
    pipelines: readonly FilePipeline[],
    stamp: string | undefined,
  ): Promise<ApplyRun> {
    const due: FilePipeline[] = [];
    for (const pipeline of pipelines) {
      const { config } = pipeline;
      const last = this.#applied.get(config.id);
      const isDue = !stamp || !last || !isUnchanged(last, config);
      if (isDue && !await this.#ids?.isOutdated(config.id)) due.push(pipeline);
    }
    const parts = routerParts.get(this.#router)!;
    const apply = (removedIds: readonly string[]) =>
      applyInside(parts, due, removedIds, this.#context);
    const wanted = pipelines.map(({ config }) => config);
    return await (this.#ids?.withRemoved(wanted, apply) ?? apply([]));
  }
}

function textOf(errors: readonly ConveyorError[]): string {
  return errors.map(({ message }) => message).join("\n");
}
