/**
 * Applies the files of `serve` to its router. A wrong file changes nothing, and does not stop a router
 * that has pipelines: after a crash they must run again, whatever the folder has by then.
 */
import {
  asConveyorError,
  Code,
  ConveyorError,
} from "../../../lib/base/errors.ts";
import { log } from "../../../lib/base/log.ts";
import type { CallContext } from "../../../lib/net/rpc/handler.ts";
import { routerParts } from "../../../lib/router/router_parts.ts";
import type { RouterServer } from "../../../lib/router/router_server.ts";
import { readText } from "../files.ts";
import { pipelinesIn } from "../pipeline_file/pipeline_folders.ts";
import { applyInside } from "./apply_inside.ts";
import { grantAdvice } from "./grant_advice.ts";

const hasHangup = Deno.build.os !== "windows";

export class ServedFiles {
  readonly #path: string;
  readonly #router: RouterServer;
  readonly #closed = new AbortController();
  readonly #context: CallContext;
  readonly #started = Promise.withResolvers<void>();
  /** Resolves when the latest pass has ended. */
  #last: Promise<void> = this.#started.promise;
  #isQueued = false;

  /** From now on, no SIGHUP is missed. */
  constructor(path: string, router: RouterServer) {
    this.#path = path;
    this.#router = router;
    const { signal } = this.#closed;
    this.#context = { signal, metadata: {}, peer: "", caller: `serve ${path}` };
    if (hasHangup) Deno.addSignalListener("SIGHUP", this.#onHangup);
  }

  /** Applies the files to the started router. Rejects if that fails and leaves it without a pipeline. */
  async start(): Promise<void> {
    const errors = await this.#pass();
    const { replicated } = routerParts.get(this.#router)!;
    if (errors.length > 0 && replicated.state.pipelines.size === 0) {
      const text = errors.map(({ message }) => message).join("\n");
      throw new ConveyorError(errors[0]!.code, text);
    }
    this.#report(errors);
    this.#started.resolve();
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
      this.#report(await this.#pass());
    });
  };

  #report(errors: readonly ConveyorError[]): void {
    if (this.#closed.signal.aborted) return;
    const path = this.#path;
    if (errors.length === 0) log.info("Pipeline files applied", { path });
    for (const { message } of errors) {
      log.error("Pipeline file not applied: the stored version stays", {
        path,
        reason: message.replace(/\n\s*/g, " "),
      });
    }
  }

  /** Never rejects. */
  async #pass(): Promise<readonly ConveyorError[]> {
    const errors: ConveyorError[] = [];
    try {
      const parts = routerParts.get(this.#router)!;
      const pipelines = await pipelinesIn(
        [this.#path],
        readText,
        (each) => parts.grants.requireReference(each),
      );
      for (const pipeline of pipelines) {
        await applyInside(parts, pipeline, this.#context).catch((error) =>
          errors.push(asConveyorError(error))
        );
      }
      const advice = errors.length > 0 &&
        grantAdvice(pipelines.map(({ plan }) => plan), parts.grants);
      if (advice) errors.push(new ConveyorError(Code.PermissionDenied, advice));
      const ids = new Set(pipelines.map(({ config }) => config.id));
      const others = parts.replicated.state.pipelines.list()
        .map(({ pipelineId }) => pipelineId).filter((id) => !ids.has(id));
      if (others.length > 0) {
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
}
