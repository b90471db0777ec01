/**
 * Keeps a service registered with a router: registers, sends heartbeats, and deregisters on
 * close. If a router is lost, another one gets the heartbeats. While all are away, the service
 * keeps serving, as callers may know its address.
 */
import { JoinedSignal } from "../base/joined_signal.ts";
import { inTime, pause } from "../base/pause.ts";
import type { ConnectOptions } from "../core/net/channel_options.ts";
import { RegistryClient } from "../../clients/registry_client.ts";
import { RouterNotice, waitForRouter } from "../../clients/wait_for_router.ts";
import { bareHost } from "../base/address_forms.ts";
import { mayReopen, Reopening } from "../core/net/reopening.ts";
import { serviceDrainMsMax } from "../../clients/limits.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  invalidArgument,
} from "../base/errors.ts";
import { leaseTtlMsMin } from "../core/cluster/limits.ts";
import { log } from "../base/log.ts";
import { HealthStatus } from "../../proto/messages/common.ts";
import type {
  HeartbeatRequest,
  RouterCommand,
} from "../../proto/messages/registry.ts";
import type { MessageInit } from "../../proto/codec.ts";
import {
  type RegisterOptions,
  type ResolvedRegisterOptions,
  routersOf,
} from "./register_options.ts";

/** Called with errors between heartbeats. */
type Report = (where: string, error: unknown) => void;

export class Registration {
  readonly #options: ResolvedRegisterOptions;
  readonly #endpoint: { readonly host: string; readonly port: number };
  readonly #serving: (serving: boolean) => void;
  readonly #report: Report;
  readonly #notice: RouterNotice;
  /** Aborts when the service begins to leave. Its heartbeats go on, so that the lease outlasts the drain. */
  readonly #leaving = new AbortController();
  readonly #closing = new AbortController();
  #left: Promise<void> = Promise.resolve();
  #registry: RegistryClient | undefined;
  #registrationId = "";
  /** Address of the service that took the id; empty if none did. */
  #replacedBy = "";
  #beating: Promise<void> = Promise.resolve();

  /**
   * `bound` is the address that the service listens on. `serving` is called when the router
   * drains or resumes it.
   */
  constructor(
    options: ResolvedRegisterOptions,
    bound: string,
    serving: (serving: boolean) => void,
    report: Report,
  ) {
    this.#options = options;
    this.#endpoint = endpointOf(options, bound);
    this.#serving = serving;
    this.#report = report;
    const { serviceId } = options.service;
    this.#notice = new RouterNotice(
      (error) => report("registration", error),
      () => log.info("Service registered", { service: serviceId }),
    );
  }

  /** Waits for the router and registers, then sends heartbeats. Rejects if the router refuses. */
  async start(): Promise<void> {
    const registry = await waitForRouter(
      this.#options.connect ?? {},
      this.#notice,
      (connect) => this.#connect(connect),
    );
    this.#registry = registry;
    this.#beating = this.#keepAlive(registry);
  }

  /** Deregisters. The router first waits up to `drainMs` for its calls in flight. Never rejects. */
  leave(drainMs: number): Promise<void> {
    this.#leaving.abort();
    if (this.#registry && this.#registrationId !== "") {
      this.#left = this.#deregister(this.#registry, drainMs);
    }
    return this.#left;
  }

  /** Waits at most `graceMs` for the end of `leave`, and stops the heartbeats. */
  async close(graceMs: number): Promise<void> {
    await inTime(graceMs, this.#left);
    this.#closing.abort();
    await Promise.all([this.#beating, this.#left]);
    await this.#registry?.close();
  }

  async #connect(options: ConnectOptions): Promise<RegistryClient> {
    const registry = await RegistryClient.connect(
      this.#options.router,
      options,
    );
    try {
      await this.#register(registry);
      return registry;
    } catch (error) {
      await registry.close();
      throw error;
    }
  }

  async #register(registry: RegistryClient): Promise<void> {
    const { service, serviceType, metadata, useTls, heartbeatIntervalMs } =
      this.#options;
    const { registrationId } = await registry.register(
      {
        identity: { ...service, serviceType },
        endpoint: { ...this.#endpoint, useTls: useTls ?? false },
        metadata,
        heartbeatInterval: durationOf(heartbeatIntervalMs),
      },
      { signal: this.#leaving.signal },
    );
    const { group } = this.#options;
    if (group) {
      await registry.joinGroup(
        { ...group, serviceId: service.serviceId },
        { signal: this.#leaving.signal },
      );
    }
    this.#registrationId = registrationId;
  }

  async #deregister(
    registry: RegistryClient,
    drainMs: number,
  ): Promise<void> {
    const { signal } = this.#closing;
    try {
      await registry.deregister(
        this.#options.service.serviceId,
        this.#registrationId,
        {
          graceful: true,
          drainTimeoutMs: Math.min(drainMs, serviceDrainMsMax),
          signal,
          // Tries each router once, and the leader that one of them names.
          retry: { maxAttempts: routersOf(this.#options).length + 1 },
        },
      );
    } catch (error) {
      // No error if all routers are away: the lease expires by itself.
      if (!mayReopen(asConveyorError(error))) {
        this.#report("registration", error);
      }
    }
  }

  /** Sends heartbeats until closing. Registers again if the router has lost the service. */
  async #keepAlive(registry: RegistryClient): Promise<void> {
    const { signal } = this.#closing;
    const { signal: leaving } = this.#leaving;
    const reopening = new Reopening();
    while (!signal.aborted) {
      let answered = false;
      let error: unknown;
      try {
        if (this.#registrationId === "") {
          if (leaving.aborted) return;
          if (!await this.#isReplaced(registry)) await this.#register(registry);
        }
        if (this.#registrationId !== "") {
          for await (const _ of this.#beat(registry)) {
            answered = true;
            this.#notice.answered();
          }
        }
      } catch (thrown) {
        error = thrown;
      }
      const pauseMs = reopening.ended({ progressed: answered, answered });
      if (error && !leaving.aborted && reopening.isWorthSaying(error)) {
        this.#notice.failed(error);
      }
      const { heartbeatIntervalMs } = this.#options;
      await pause(Math.min(pauseMs, heartbeatIntervalMs), signal);
    }
  }

  /**
   * Whether a live service has taken the id. The newer one keeps it, or they would swap for ever.
   */
  async #isReplaced(registry: RegistryClient): Promise<boolean> {
    const { service: { serviceId, name } } = this.#options;
    const { signal } = this.#leaving;
    const found = await registry.endpoints({ serviceName: name }, { signal });
    const holder = found.find((each) => each.serviceId === serviceId)?.endpoint;
    const { host, port } = this.#endpoint;
    const before = this.#replacedBy;
    this.#replacedBy = holder && (holder.host !== host || holder.port !== port)
      ? `${holder.host}:${holder.port}`
      : "";
    if (this.#replacedBy !== "" && this.#replacedBy !== before) {
      this.#report("registration", replaced(serviceId, this.#replacedBy));
    }
    return this.#replacedBy !== "";
  }

  /** Yields at each acknowledged heartbeat. Ends with the stream. */
  async *#beat(registry: RegistryClient): AsyncGenerator<void, void, void> {
    const silent = new JoinedSignal(this.#closing.signal);
    const { signal } = silent;
    const answers = registry.heartbeats(this.#heartbeats(), { signal });
    // A dead connection may look alive for longer than the lease lasts.
    const watch = () =>
      setTimeout(() => silent.abort(silence(this.#silenceMs)), this.#silenceMs);
    let first = true;
    let timer = watch();
    try {
      for await (const { acknowledged, commands } of answers) {
        clearTimeout(timer);
        if (!acknowledged) {
          this.#registrationId = "";
          return;
        }
        // Commands of an earlier stream apply only if this stream repeats them.
        if (first && !commands.some(({ drain }) => drain)) this.#serving(true);
        first = false;
        for (const command of commands) await this.#obey(command);
        yield;
        timer = watch();
      }
    } finally {
      silent.close();
      clearTimeout(timer);
    }
  }

  /** Time without an answer after which another router is used. The lease still lasts then. */
  get #silenceMs(): number {
    const { heartbeatIntervalMs } = this.#options;
    return Math.max(2 * heartbeatIntervalMs, leaseTtlMsMin);
  }

  async #obey(command: RouterCommand): Promise<void> {
    const { signal } = this.#leaving;
    if (signal.aborted) return;
    if (command.drain) this.#serving(false);
    if (command.resume) this.#serving(true);
    const closed = Promise.withResolvers<void>();
    const onAbort = (): void => closed.resolve();
    signal.addEventListener("abort", onAbort, { once: true });
    try {
      // The function may ignore its signal, so closing does not wait for it.
      const done = this.#options.onCommand?.(command, signal);
      await Promise.race([done, closed.promise]);
    } catch (error) {
      this.#report("registration", error);
    } finally {
      signal.removeEventListener("abort", onAbort);
    }
  }

  async *#heartbeats(): AsyncGenerator<MessageInit<HeartbeatRequest>> {
    while (!this.#closing.signal.aborted) {
      yield {
        serviceId: this.#options.service.serviceId,
        registrationId: this.#registrationId,
        health: { status: HealthStatus.Healthy },
      };
      await pause(this.#options.heartbeatIntervalMs, this.#closing.signal);
    }
  }
}

function silence(ms: number): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `Cannot renew the lease: the router has not answered for ${ms} ms`,
  );
}

function replaced(serviceId: string, holder: string): ConveyorError {
  return new ConveyorError(
    Code.AlreadyExists,
    `Service "${serviceId}" replaced: ${holder} has registered under the same id; this ` +
      "service registers again when that one is gone",
  );
}

function endpointOf(
  options: RegisterOptions,
  bound: string,
): { readonly host: string; readonly port: number } {
  const colon = bound.lastIndexOf(":");
  const host = bareHost(options.host ?? bound.slice(0, colon));
  if (["", "0.0.0.0", "::", "unix"].includes(host)) {
    throw invalidArgument(
      "register.host",
      `must be set to a host that the router can dial, because "address" is "${bound}"`,
      options.host,
    );
  }
  return { host, port: options.port ?? Number(bound.slice(colon + 1)) };
}

function durationOf(ms: number): { seconds: bigint; nanos: number } {
  return {
    seconds: BigInt(Math.floor(ms / 1_000)),
    nanos: Math.round((ms % 1_000) * 1e6),
  };
}
