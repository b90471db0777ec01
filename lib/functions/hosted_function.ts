/**
 * The function of a stage, as a transform. It runs in child processes that can reach only its `hosts`. If it throws or
 * exceeds a limit, `haltsAtError` says whether the record may run again. If no process can load it, the call is
 * unsent, so the records wait.
 */
import { abortable } from "../base/abortable.ts";
import { systemClock } from "../base/clock.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  messageOf,
  UnansweredError,
} from "../base/errors.ts";
import { graverCause, type LateCause } from "../base/gateway.ts";
import { log } from "../base/log.ts";
import { forbiddenAddress } from "../base/permissions.ts";
import { systemRandom } from "../base/random.ts";
import { backoffMs } from "../base/retry.ts";
import { resolveRetryPolicy } from "../base/retry_option.ts";
import { systemScheduler } from "../base/scheduler.ts";
import type {
  CallLimits,
  ReadConfig,
  TransformPort,
} from "../core/flow/ports.ts";
import type { Effect, FunctionSettings } from "../core/topology/types.ts";
import { functionIdleMsMax } from "./limits.ts";
import { FunctionConsole } from "./function_console.ts";
import { FunctionProcess } from "./function_process.ts";
import type { NetworkSetup } from "./network_protocol.ts";
import type { FunctionSecrets } from "./sandbox/protocol.ts";
import { runOneByOne } from "./crash_search.ts";
import { callOrder } from "./call_order.ts";

/** Processes of one function, if the machine has that many cores. Further lanes share them. */
const functionProcessesMax = 8;

const restarts = resolveRetryPolicy();

/** Runs batches one after the other. Its process is replaced after a crash or an idle time. */
interface Runner {
  /** Batches that run or wait. */
  pending: number;
  /** Resolves when they have ended. */
  last: Promise<void>;
  process?: FunctionProcess;
  cancelIdle?: () => void;
  /** True if the next call may crash again. It then runs one by one, so that the crash costs no other record its result. */
  expectsCrash?: boolean;
}

export interface FunctionHost {
  /** Throws PermissionDenied for a `host:port` that the operator does not grant. @default grants none */
  readonly grants?: { requireHost(address: string): void };
  /** Resolves the references of `secrets`, for each new process. @default they stay as they are written */
  readonly readSecrets?:
    | ((written: Readonly<Record<string, string>>) => Promise<FunctionSecrets>)
    | undefined;
  /** The same for a `config` with references. */
  readonly readConfig?: ReadConfig | undefined;
  /** A process without records for this long ends. @default 30 s */
  readonly idleMs?: number | undefined;
}

/** Without a router, a function may reach the hosts that this process may reach. */
export const ownGrants: NonNullable<FunctionHost["grants"]> = {
  requireHost: (address) => {
    const reason = forbiddenAddress(address);
    if (reason) throw new ConveyorError(Code.PermissionDenied, reason);
  },
};

export class HostedFunction implements TransformPort {
  readonly #name: string;
  readonly #settings: FunctionSettings;
  readonly #console: FunctionConsole;
  readonly #runners: readonly Runner[];
  readonly #idleMs: number;
  readonly #grants: FunctionHost["grants"];
  readonly #readSecrets: FunctionHost["readSecrets"];
  readonly #readConfig: FunctionHost["readConfig"];
  #processes: FunctionProcess[] = [];
  /** Starts that failed in a row. Until `untilMs`, calls get `error` without a new start. */
  #failed: { count: number; untilMs: number; error: Error } | undefined;
  /** The calls that run or wait. A write without an answer can belong to any of them, as requests outlive calls. */
  readonly #calls: Set<CallLimits> = new Set();
  /** Defined if such a write was seen between two calls. */
  #lateCause: LateCause | undefined;
  /** The longest pause before the retry of a failed record. */
  #retryPauseMs = 0;
  #isClosed = false;

  /** `name` is `pipeline/stage`. No process starts before the first call. */
  constructor(
    name: string,
    settings: FunctionSettings,
    { grants, readSecrets, readConfig, idleMs = functionIdleMsMax }:
      FunctionHost = {},
  ) {
    this.#grants = grants;
    this.#readSecrets = readSecrets;
    this.#readConfig = readConfig;
    this.#idleMs = idleMs;
    this.#name = name;
    this.#settings = settings;
    this.#console = new FunctionConsole(name);
    // The rate and the concurrency of requests hold for the whole stage.
    const processesMax = settings.network ? 1 : functionProcessesMax;
    this.#runners = Array.from(
      { length: Math.min(navigator.hardwareConcurrency, processesMax) },
      () => ({ pending: 0, last: Promise.resolve() }),
    );
  }

  /** What its requests have done so far. */
  get effect(): Effect {
    return this.#console.effect;
  }

  /**
   * Answers a serialized ProcessBatchRequest with a serialized FunctionAnswer.
   *
   * Calls at the same time get a process each. A call has no timeout: each record has one, and a
   * slow batch is answered in part.
   */
  async call(request: Uint8Array, limits: CallLimits): Promise<Uint8Array> {
    const runner = this.#runners.reduce((least, other) =>
      other.pending < least.pending ? other : least
    );
    if (this.#lateCause) limits.lostAnswer?.(this.#lateCause);
    this.#lateCause = undefined;
    this.#calls.add(limits);
    const answer = this.#enqueue(runner, request, limits).finally(() =>
      this.#calls.delete(limits)
    );
    const response = await abortable(answer, limits.signal).catch((error) => {
      const goesOn = limits.signal.aborted && this.effect !== "reads";
      if (goesOn) limits.lostAnswer?.();
      throw error;
    });
    // No record is at fault for a process that `close` has killed.
    if (this.#isClosed) throw unsent(`Function "${this.#name}" is stopped`);
    return response;
  }

  /**
   * Loads the code, and leaves no process running. Rejects with InvalidArgument for a fault in the
   * code, and with FailedPrecondition if no process can be started.
   */
  async check(): Promise<void> {
    await (await this.#start()).close();
  }

  /** Like `check`, but keeps the process for the first call. It must come before that call. */
  async prepare(): Promise<void> {
    const runner = this.#runners[0]!;
    runner.process = await this.#start();
    this.#endWhenIdle(runner);
  }

  /** Kills the processes. Open calls reject as unsent. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { cancelIdle } of this.#runners) cancelIdle?.();
    await Promise.all(this.#processes.map((process) => process.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #enqueue(
    runner: Runner,
    request: Uint8Array,
    limits: CallLimits,
  ): Promise<Uint8Array> {
    runner.pending++;
    runner.cancelIdle?.();
    if (limits.feed) this.#retryPauseMs = limits.feed.retry.maxBackoffMs;
    const answer = runner.last.then(() => this.#run(runner, request, limits));
    const end = (pauseMs = 0): void => {
      if (--runner.pending > 0 || this.#isClosed) return;
      const { process } = runner;
      if (process?.hasOpenRecords && !process.isClosed) {
        this.#finishSoon(runner, limits);
      } else this.#endWhenIdle(runner, pauseMs);
    };
    runner.last = answer.then(() => end(), (error) => end(error?.retryDelayMs));
    return answer;
  }

  /** If the stage makes no next call after all, an empty call lets the open records end. Their results are kept. */
  #finishSoon(runner: Runner, { lease }: CallLimits): void {
    const { signal } = new AbortController();
    const limits = {
      timeoutMs: undefined,
      records: 0,
      signal,
      ...lease && { lease },
    };
    runner.cancelIdle = systemScheduler.after(0, () => {
      this.#enqueue(runner, new Uint8Array(0), limits).catch(() =>
        runner.process?.close()
      );
    });
  }

  #loseAnswer(cause: LateCause): void {
    if (this.#calls.size === 0) {
      this.#lateCause = graverCause(this.#lateCause, cause);
    }
    for (const { lostAnswer } of this.#calls) lostAnswer?.(cause);
  }

  /** A process is not idle during a pause before a retry, as it has results to keep. */
  #endWhenIdle(runner: Runner, pauseMs = 0): void {
    if (this.#isClosed) return;
    runner.cancelIdle = systemScheduler.after(
      this.#idleMs + Math.max(pauseMs, this.#retryPauseMs),
      () => runner.process?.close(),
    );
  }

  async #run(
    runner: Runner,
    request: Uint8Array,
    { signal, lease, feed }: CallLimits,
  ): Promise<Uint8Array> {
    const requireLease = (): void => {
      if (!lease || lease.leftMs() > 0) return;
      throw unsent(
        `Function "${this.#name}" is stopped: the lease of this router has ended`,
      );
    };
    const running = async (): Promise<FunctionProcess> => {
      signal.throwIfAborted();
      if (runner.process?.isClosed !== false) {
        await runner.process?.close();
        requireLease();
        runner.process = await this.#startWithBackoff();
      }
      requireLease();
      return runner.process;
    };
    // Only the end of its process stops a function from making further requests.
    using _watch = lease && this.#settings.network &&
      atLeaseEnd(lease, () => void runner.process?.close());
    const search = async (): Promise<Uint8Array> => {
      const halts = haltsAtError(this.#settings);
      const found = await runOneByOne(request, running, halts);
      runner.expectsCrash = found.hasHalted;
      return found.answer;
    };
    if (runner.expectsCrash && request.length > 0) return await search();
    const answer = await (await running()).run(
      request,
      (state) => {
        if (signal.aborted) return { kind: "finish" };
        const hasWaitingCalls = runner.pending > 1;
        // An empty call only fills the time until the next one.
        if (request.length === 0 && hasWaitingCalls) return { kind: "answer" };
        return callOrder(state, feed, hasWaitingCalls);
      },
    );
    if (answer instanceof Uint8Array) return answer;
    await running();
    log.warn("Function restarted", {
      function: this.#name,
      reason: answer.message,
    });
    return await search();
  }

  async #startWithBackoff(): Promise<FunctionProcess> {
    const failed = this.#failed;
    if (failed && systemClock.monotonicMs() < failed.untilMs) {
      throw failed.error;
    }
    try {
      const process = await this.#start();
      this.#failed = undefined;
      return process;
    } catch (cause) {
      const count = (failed?.count ?? 0) + 1;
      const untilMs = systemClock.monotonicMs() +
        backoffMs(restarts, count, systemRandom);
      this.#failed = { count, untilMs, error: unsent(messageOf(cause)) };
      throw this.#failed.error;
    }
  }

  async #start(): Promise<FunctionProcess> {
    const { NetworkProcess } = this.#settings.network
      ? await import("./network_process.ts")
      : {};
    const settings = {
      ...this.#settings,
      haltsAtError: haltsAtError(this.#settings),
      ...await this.#values(),
    };
    if (this.#isClosed) throw unsent(`Function "${this.#name}" is stopped`);
    try {
      const process = NetworkProcess
        ? new NetworkProcess(
          settings,
          this.#granted(),
          this.#console,
          (cause) => this.#loseAnswer(cause),
        )
        : new FunctionProcess(settings, this.#console);
      this.#processes = this.#processes.filter(({ isClosed }) => !isClosed);
      this.#processes.push(process);
      await process.load();
      return process;
    } catch (cause) {
      const { code, message } = asConveyorError(cause);
      throw new ConveyorError(
        code,
        `Cannot load function "${this.#name}": ${message}`,
        { cause },
      );
    }
  }

  async #values(): Promise<FunctionSecrets> {
    const { secrets, config } = this.#settings;
    const read = secrets && await this.#readSecrets?.(secrets);
    const values = config && await this.#readConfig?.(config);
    const hidden = [...read?.hidden ?? [], ...values?.hidden ?? []];
    return { ...read, resolvedConfig: values?.config, hidden };
  }

  #granted(): NetworkSetup {
    const { network, standIns } = this.#settings;
    for (const host of standIns ? [] : network!.hosts) {
      if (!this.#grants) {
        throw new ConveyorError(
          Code.PermissionDenied,
          `${host} is not granted`,
        );
      }
      this.#grants.requireHost(host);
    }
    return { ...network!, standIns, isSource: false };
  }
}

/** A function without `hosts` has no outage, so its errors blame their records, unless its stage states `block`. */
function haltsAtError({ network, onError }: FunctionSettings): boolean {
  return network !== undefined || onError === "block";
}

function atLeaseEnd(
  lease: NonNullable<CallLimits["lease"]>,
  end: () => void,
): Disposable {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const look = (): void => {
    const leftMs = lease.leftMs();
    if (leftMs <= 0) end();
    else if (leftMs < Infinity) timer = setTimeout(look, leftMs);
  };
  look();
  return { [Symbol.dispose]: () => clearTimeout(timer) };
}

function unsent(message: string): UnansweredError {
  return new UnansweredError("unsent", Code.Unavailable, message);
}
