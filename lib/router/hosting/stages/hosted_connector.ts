/**
 * Keeps the driver of one stage running. The first call starts it. After a crash a later
 * call starts it again, with backoff.
 */
import { systemClock } from "../../../base/clock.ts";
import { asConveyorError, Code, ConveyorError } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { inTime } from "../../../base/pause.ts";
import { systemRandom } from "../../../base/random.ts";
import { backoffMs } from "../../../base/retry.ts";
import { resolveRetryPolicy } from "../../../base/retry_option.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import type {
  DriverCalls,
  SourceState,
  SteadyLag,
} from "../worker/worker_calls.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import type { LocalSource } from "../../../core/pull/local_source.ts";
import {
  connectorStepMs,
  listenerLookMs,
  partitionsLookMs,
} from "../limits.ts";
import { type Crash, groupOf } from "./connector_workers.ts";
import {
  type ConnectorHost,
  type ConnectorStage,
  type OpenWrite,
  RemoteDriver,
} from "./remote_driver.ts";
import { areSameSecrets, resolveConnector } from "./secrets.ts";
import { connectorTimeout } from "../worker/source_watch.ts";
import { callTimeoutMs } from "../../../core/net/limits.ts";
import { requireAllowed } from "./require_allowed.ts";

/** Longest pause before a crashed connector restarts. If it runs this long, pauses start short again. */
const connectorBackoffMsMax = 30_000;

const policy = resolveRetryPolicy({ maxBackoffMs: connectorBackoffMsMax });

export class HostedConnector {
  #stage: ConnectorStage;
  readonly #host: ConnectorHost;
  /** A promise while the driver starts. */
  #driver: RemoteDriver | Promise<RemoteDriver> | undefined;
  /** Calls fail with this error until that time. */
  #down:
    | { readonly error: ConveyorError; readonly untilMs: number }
    | undefined;
  #crashes = 0;
  /** Stages of one group share Workers. */
  #group: string;

  constructor(stage: ConnectorStage, host: ConnectorHost) {
    this.#stage = stage;
    this.#host = host;
    this.#group = groupOf(stage);
  }

  async call<Name extends keyof DriverCalls>(
    name: Name,
    request: Parameters<DriverCalls[Name]>[0],
    { timeoutMs, signal, write }: {
      readonly timeoutMs: number | undefined;
      readonly signal?: AbortSignal;
      readonly write?: OpenWrite & { readonly id: number };
    },
  ): Promise<Awaited<ReturnType<DriverCalls[Name]>>> {
    const started = this.#started();
    // After an `await`, the router would take in new records first, while the driver has no work.
    const driver = started instanceof Promise ? await started : started;
    const call = new AbortController();
    const abort = (): void => call.abort();
    const startTimer = () =>
      timeoutMs &&
      systemScheduler.after(timeoutMs, () => {
        void driver.endIfBlocked();
        call.abort(connectorTimeout(this.#stage.name, timeoutMs));
      });
    let cancel = startTimer();
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
    const progressed = (): void => {
      if (cancel) cancel();
      cancel = startTimer();
      write!.progressed();
    };
    if (write) driver.openWrites.set(write.id, { ...write, progressed });
    try {
      return await driver.call(name, request, call.signal);
    } catch (error) {
      await this.#followSecrets(driver, error);
      throw error;
    } finally {
      if (write) driver.openWrites.delete(write.id);
      signal?.removeEventListener("abort", abort);
      if (cancel) cancel();
    }
  }

  readonly read: LocalSource["read"] = async (...request) => {
    const driver = await this.#started();
    const read = driver.read(...request);
    const ended = read.ended.catch(async (error) => {
      await this.#followSecrets(driver, error);
      throw error;
    });
    return { ...read, ended };
  };

  get steadyLag(): SteadyLag | undefined {
    return this.#running?.steadyLag;
  }

  /** Waits until a source reports another state. Resolves with undefined if its driver ends first. */
  async changedState(
    known: SourceState,
    signal: AbortSignal,
  ): Promise<SourceState | undefined> {
    const driver = this.#running;
    if (driver === undefined) return undefined;
    const silence = new AbortController();
    using _pinged = driver.pings.add({
      pauseMs: known.sharing === "local" ? listenerLookMs : partitionsLookMs,
      ping: () => driver.call("ping", undefined),
      timedOut: () => {
        void driver.endIfBlocked();
        silence.abort(connectorTimeout(this.#stage.name, callTimeoutMs));
      },
    });
    try {
      const ended = AbortSignal.any([signal, silence.signal]);
      return await driver.call("changedState", known, ended);
    } catch (error) {
      if (driver.isEnding) return undefined;
      await this.#followSecrets(driver, error);
      throw error;
    }
  }

  /** Gives a listener the present values of its secrets. Resolves with true if they have changed. */
  async renew(signal: AbortSignal): Promise<boolean> {
    const driver = this.#running;
    if (!driver?.secrets.size) return false;
    return await driver.renew((await this.#resolved()).secrets, signal);
  }

  /** Gives a listener its edited stage. If that fails, or the port is not open, the driver ends, so that no request meets the old options. */
  async edit(edited: ConnectorStage): Promise<void> {
    this.#stage = edited;
    const driver = await Promise.resolve(this.#driver).catch(() => {});
    if (!driver) return;
    // After an error, the next start meets it too, and reports it.
    const isEdited = this.#editOpenPort(driver).catch(() => false);
    if (!await inTime(connectorStepMs, isEdited)) await this.#drop(driver);
  }

  /** Gives a source that fetches its edited stage. Resolves with false if the driver has not taken it. */
  async readOn(edited: ConnectorStage): Promise<boolean> {
    this.#stage = edited;
    const driver = this.#running;
    if (!driver) return false;
    const isEdited = this.#editDriver(driver).catch(() => false);
    return await inTime(connectorStepMs, isEdited) ?? false;
  }

  /** Idempotent. */
  async close(): Promise<void> {
    const error = new ConveyorError(
      Code.Unavailable,
      "The connector was stopped",
    );
    this.#down = { error, untilMs: Infinity };
    await Promise.resolve(this.#driver).then((it) => it?.close(), () => {});
  }

  get #running(): RemoteDriver | undefined {
    return this.#driver instanceof RemoteDriver ? this.#driver : undefined;
  }

  #started(): RemoteDriver | Promise<RemoteDriver> {
    if (this.#down && systemClock.monotonicMs() < this.#down.untilMs) {
      return Promise.reject(this.#down.error);
    }
    return this.#driver ??= this.#start();
  }

  async #start(): Promise<RemoteDriver> {
    try {
      const { stage, secrets } = await this.#resolved();
      return this.#driver = new RemoteDriver(
        stage,
        secrets,
        this.#host,
        this.#group,
        (error, crash) => this.#crashed(error, crash),
      );
    } catch (error) {
      this.#driver = undefined;
      throw error;
    }
  }

  async #editOpenPort(driver: RemoteDriver): Promise<boolean> {
    if (await driver.call("portState", undefined) !== "open") return false;
    return await this.#editDriver(driver);
  }

  async #editDriver(driver: RemoteDriver): Promise<true> {
    const { stage, secrets } = await this.#resolved();
    requireAllowed(stage, secrets, this.#host);
    await driver.edit(stage, secrets);
    return true;
  }

  #resolved(): ReturnType<typeof resolveConnector<ConnectorStage>> {
    return resolveConnector(this.#stage, this.#host.grants);
  }

  #crashed(error: ConveyorError, { group, isShared }: Crash): void {
    const sinceMs = this.#down?.untilMs ?? -Infinity;
    if (sinceMs === Infinity) return;
    const nowMs = systemClock.monotonicMs();
    this.#group = group;
    this.#crashes = isShared || nowMs - sinceMs > connectorBackoffMsMax
      ? 1
      : this.#crashes + 1;
    const pauseMs = Math.round(backoffMs(policy, this.#crashes, systemRandom));
    this.#down = { error, untilMs: nowMs + pauseMs };
    this.#driver = undefined;
    const stage = hostedName(this.#stage.pipelineId, this.#stage.stageId);
    log.error("Connector restarts", { stage, pauseMs, reason: error.message });
  }

  /** If a call failed and a secret has changed, the next call gets a driver with the new secret. */
  async #followSecrets(driver: RemoteDriver, error: unknown): Promise<void> {
    if (asConveyorError(error).code === Code.Canceled) return;
    const { secrets: now } = await this.#resolved().catch(() => driver);
    if (areSameSecrets(now, driver.secrets)) return;
    await this.#drop(driver);
  }

  async #drop(driver: RemoteDriver): Promise<void> {
    await driver.close();
    if (this.#driver === driver) this.#driver = undefined;
  }
}

/** Starts a driver for one step of an operator's command, and closes it afterwards. */
export async function runStep<Name extends keyof DriverCalls>(
  host: ConnectorHost,
  stage: ConnectorStage,
  name: Name,
  request?: Parameters<DriverCalls[Name]>[0],
  timeoutMs = connectorStepMs,
): Promise<Awaited<ReturnType<DriverCalls[Name]>>> {
  const connector = new HostedConnector(stage, host);
  try {
    return await connector.call(name, request, { timeoutMs });
  } finally {
    await connector.close();
  }
}
