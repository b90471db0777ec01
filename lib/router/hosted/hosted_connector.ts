/**
 * Keeps a Worker for the connector of one stage. The first call starts it. After a crash a later
 * call starts it again, with backoff.
 */
import { systemClock } from "../../base/clock.ts";
import { asConveyorError, Code, ConveyorError } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { systemRandom } from "../../base/random.ts";
import { backoffMs, resolveRetryPolicy } from "../../base/retry.ts";
import { systemScheduler } from "../../base/scheduler.ts";
import type { WorkerCalls } from "../../connector/host/worker_calls.ts";
import { hostedName } from "../../metadata/state/pipeline_outline.ts";
import { connectorBackoffMsMax } from "../limits.ts";
import {
  type ConnectorHost,
  type ConnectorStage,
  ConnectorWorker,
} from "./connector_worker.ts";
import { readSecrets } from "./secrets.ts";

const policy = resolveRetryPolicy({ maxBackoffMs: connectorBackoffMsMax });

export class HostedConnector {
  readonly #stage: ConnectorStage;
  readonly #host: ConnectorHost;
  #worker: Promise<ConnectorWorker> | undefined;
  /** Calls fail with this error until that time. */
  #down:
    | { readonly error: ConveyorError; readonly untilMs: number }
    | undefined;
  #crashes = 0;

  constructor(stage: ConnectorStage, host: ConnectorHost) {
    this.#stage = stage;
    this.#host = host;
  }

  async call<Name extends keyof WorkerCalls>(
    name: Name,
    request: Parameters<WorkerCalls[Name]>[0],
    { timeoutMs, signal }: {
      readonly timeoutMs: number | undefined;
      readonly signal?: AbortSignal;
    },
  ): Promise<Awaited<ReturnType<WorkerCalls[Name]>>> {
    const worker = await this.#started();
    const call = new AbortController();
    const abort = (): void => call.abort();
    const cancel = timeoutMs &&
      systemScheduler.after(timeoutMs, () => {
        void worker.endIfBlocked();
        call.abort(
          new ConveyorError(
            Code.DeadlineExceeded,
            `Connector ${this.#stage.name} did not answer within ${timeoutMs} ms`,
          ),
        );
      });
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
    try {
      return await worker.call(name, request, call.signal);
    } catch (error) {
      await this.#followSecrets(worker, error);
      throw error;
    } finally {
      signal?.removeEventListener("abort", abort);
      if (cancel) cancel();
    }
  }

  /** The serialized batches of a pull. */
  async *pull(
    request: Uint8Array,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, void> {
    const worker = await this.#started();
    const pull = await worker.call("pull", request, signal);
    try {
      for (let batch; (batch = await worker.call("next", pull, signal));) {
        yield batch;
      }
    } catch (error) {
      await this.#followSecrets(worker, error);
      throw error;
    } finally {
      worker.call("endPull", pull).catch(() => {});
    }
  }

  /** Idempotent. */
  async close(): Promise<void> {
    const error = new ConveyorError(
      Code.Unavailable,
      "The connector was stopped",
    );
    this.#down = { error, untilMs: Infinity };
    await this.#worker?.then((worker) => worker.close(), () => {});
  }

  #started(): Promise<ConnectorWorker> {
    if (this.#down && systemClock.monotonicMs() < this.#down.untilMs) {
      return Promise.reject(this.#down.error);
    }
    return this.#worker ??= this.#start();
  }

  async #start(): Promise<ConnectorWorker> {
    try {
      const secrets = await readSecrets(this.#stage.options, this.#host.grants);
      return new ConnectorWorker(
        this.#stage,
        secrets,
        this.#host,
        (error) => this.#crashed(error),
      );
    } catch (error) {
      this.#worker = undefined;
      throw error;
    }
  }

  #crashed(error: ConveyorError): void {
    const sinceMs = this.#down?.untilMs ?? -Infinity;
    if (sinceMs === Infinity) return;
    const nowMs = systemClock.monotonicMs();
    this.#crashes = nowMs - sinceMs > connectorBackoffMsMax
      ? 1
      : this.#crashes + 1;
    const pauseMs = Math.round(backoffMs(policy, this.#crashes, systemRandom));
    this.#down = { error, untilMs: nowMs + pauseMs };
    this.#worker = undefined;
    const stage = hostedName(this.#stage.pipelineId, this.#stage.stageId);
    log.error("Connector restarts", { stage, pauseMs, reason: error.message });
  }

  /** If a call failed and a secret has changed, the next call gets a Worker with the new secret. */
  async #followSecrets(worker: ConnectorWorker, error: unknown): Promise<void> {
    if (asConveyorError(error).code === Code.Canceled) return;
    const started = this.#worker;
    const now = await readSecrets(this.#stage.options, this.#host.grants).catch(
      () => worker.secrets,
    );
    if ([...now].every(([name, value]) => worker.secrets.get(name) === value)) {
      return;
    }
    await worker.close();
    const isCurrent = await started?.catch(() => {}) === worker;
    if (isCurrent && this.#worker === started) this.#worker = undefined;
  }
}
