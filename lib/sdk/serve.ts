/**
 * The server that the kit starts: one gRPC service with health checks and reflection, which drains
 * when the process gets a signal. To close, it deregisters, sets health to NOT_SERVING, refuses new
 * calls, waits for calls in flight until a deadline, and then cancels the rest. All steps share that
 * deadline, and each can take all of the time.
 */
import type { MethodTypes, Service } from "../../proto/service.ts";
import { listenerUrl } from "../base/address_forms.ts";
import { systemClock } from "../base/clock.ts";
import { withIpv6Loopback } from "../base/ipv6_loopback.ts";
import { messageOf } from "../base/errors.ts";
import { log } from "../base/log.ts";
import {
  booleanOption,
  integerOption,
  requiredFunction,
  requiredObject,
  requiredString,
  timeOption,
} from "../base/options.ts";
import { inTime } from "../base/pause.ts";
import { onEndSignal } from "../base/platform.ts";
import { drainTimeoutMs } from "../core/net/limits.ts";
import type { Handlers, ServiceHost } from "../core/net/rpc/handler.ts";
import { Health } from "../core/net/rpc/health.ts";
import {
  reflectionHandlers,
  reflectionServices,
} from "../core/net/rpc/reflection.ts";
import { RpcServer } from "../core/net/rpc/server.ts";
import type { RpcServerOptions } from "../core/net/rpc/server_options.ts";
import { requireReachable } from "./default_address.ts";
import { drainable } from "./drainable.ts";
import { recordsAtOnceMax } from "./limits.ts";
import { OwnCalls } from "./own_calls.ts";
import { orderOption, type RecordOrder } from "./record_order.ts";
import type { RegisterOptions } from "./register_options.ts";
import { Registration } from "./registration.ts";
import {
  requiredTokenOption,
  tokenGate,
  type ValidTokens,
} from "./required_token.ts";
import { RunningWork } from "./running_work.ts";
import { callerGate } from "./service_folder.ts";
import { servingOf, withTls } from "./serving.ts";

/** Time after the drain timeout in which `close()` still waits for cancelled functions and the router. */
const closeGraceMs = 500;
/** Further time in which `finished` waits for functions that ignore their signal. Then it logs a warning. */
const finishGraceMs = 5_000;

/** Options of every service. */
export interface ConnectorOptions extends RpcServerOptions {
  /**
   * Address to listen on: `host:port`, `[ipv6]:port` or `unix:/path`. Port 0 takes a free one.
   * @default "127.0.0.1:50051" with IPv6, or "0.0.0.0:50051" with `requiredToken`, `tls.clientCa` or the certificate of ./access
   */
  readonly address?: string;
  /** Name of the service in its capabilities. @default "connector" */
  readonly id?: string;
  /**
   * Largest number of records of one batch or stream that are processed at the same time. Answers
   * keep the order of the records. With 1 the function gets them one after the other.
   * @default 16
   */
  readonly concurrency?: number;
  /**
   * The order in which a function gets single records. With "key", records with the same key run
   * one after the other, and records without a key do so within their partition. If a record fails,
   * later ones of its key wait until it has been sent again. With "none", all run in parallel:
   * faster, for functions to which the order does not matter. A caller that does not accept "not
   * tried" as a result, unlike a router, always gets "none".
   * @default "key"; "none" for lookups
   */
  readonly order?: RecordOrder;
  /** Time for calls in flight to finish when the server closes, in ms. @default 10000 */
  readonly drainTimeoutMs?: number;
  /** Closes the server on SIGTERM and SIGINT; a second signal ends the process. @default true */
  readonly signals?: boolean;
  /**
   * Called with errors that are not reported to a caller. `where` is the path of a method,
   * "registration" or "cursor".
   * @default writes to the log
   */
  readonly onError?: (where: string, error: unknown) => void;
  /**
   * Registers the server with a router while it runs. If the router has `https://`, the services' folder of
   * `conveyor access init` in ./access gives the token, and TLS beyond loopback.
   * @default none
   */
  readonly register?: RegisterOptions;
  /**
   * The token that callers must send as `authorization: Bearer …`, as a stage with `url` and `token`
   * does. Other calls fail with `Unauthenticated`, but health checks need no token. Each token of a
   * list is valid. A function is called for each call, so tokens can change. Open streams go on.
   * Calls by a registration or a sidecar have no token, so `register` is refused. The value
   * `undefined` is refused too, so that an unset variable does not open the service.
   * @default no token is required
   */
  readonly requiredToken?:
    | string
    | readonly string[]
    | (() => string | readonly string[]);
}

/** A service that can be closed. A program can implement it, so new fields go to {@link RunningService}. */
export interface Connector extends AsyncDisposable {
  /** The address to dial, with the actual port. */
  readonly address: string;
  /**
   * Resolves when the server has closed and the last call of its functions has ended. A function that
   * ignores its signal gets 5 s beyond `drainTimeoutMs`.
   */
  readonly finished: Promise<void>;
  /** Refuses new calls, and waits up to `drainTimeoutMs` for those in flight. Idempotent. */
  close(): Promise<void>;
}

/** A service that `serveTransform`, `serveSink`, `serveLookup` or `serveSource` has started. */
export interface RunningService extends Connector {
  /** The URL for a client on this machine, such as `http://127.0.0.1:50051`. With TLS it has `https`. */
  readonly url: string;
}

/** Options with defaults filled in, before the server exists. */
export interface ResolvedConnectorOptions {
  readonly id: string;
  readonly concurrency: number;
  readonly order: RecordOrder;
  readonly drainTimeoutMs: number;
  readonly signals: boolean;
  /** Undefined if the service requires no token. */
  readonly validTokens?: ValidTokens | undefined;
  /** Reports an error that no caller gets. Never throws. */
  readonly report: (where: string, error: unknown) => void;
}

/** Checks `options` and fills in the defaults. */
export function resolveConnectorOptions(
  options: ConnectorOptions = {},
): ResolvedConnectorOptions {
  requiredObject("options", options);
  if (options.address !== undefined) requiredString("address", options.address);
  return {
    id: requiredString("id", options.id ?? "connector"),
    concurrency: integerOption(
      "concurrency",
      options.concurrency,
      16,
      1,
      recordsAtOnceMax,
    ),
    order: orderOption(options.order),
    drainTimeoutMs: timeOption(
      "drainTimeoutMs",
      options.drainTimeoutMs,
      drainTimeoutMs,
    ),
    signals: booleanOption("signals", options.signals, true),
    validTokens: requiredTokenOption(options),
    report: reporter(options),
  };
}

/** The steps that a kind of service adds to its drain. */
export interface DrainSteps {
  /** Work that outlives its handler. Unary handlers are added to it. */
  readonly running?: RunningWork;
  /** Runs first, while the service is registered and takes calls. */
  readonly leave?: () => Promise<void>;
  /** Runs when the server has closed. It counts as running work. */
  readonly finish?: () => Promise<void>;
  /** Runs last, without a deadline. */
  readonly closed?: (() => Promise<void>) | undefined;
}

/**
 * Starts the server. Rejects if an option is invalid, the address is in use, or the router refuses
 * the registration.
 */
export async function serveHandlers<
  M extends { readonly [P in keyof M]: MethodTypes },
>(
  service: Service<M>,
  handlers: Handlers<M>,
  options: ConnectorOptions = {},
  { running = new RunningWork(), leave, finish, closed }: DrainSteps = {},
): Promise<RunningService> {
  const { drainTimeoutMs, signals, validTokens, report } =
    resolveConnectorOptions(options);
  const { address, register, tls, isOfFolder } = servingOf(
    options,
    service.name,
  );
  const isDefault = options.address === undefined;
  if (isDefault && register) requireReachable(address, register);
  const draining = new AbortController();
  const health = new Health([service.name]);
  const server = new RpcServer(
    withTls(options, tls),
    report,
    isOfFolder ? callerGate() : validTokens && tokenGate(validTokens, report),
  );
  let registration: Registration | undefined;
  const ownCalls = register && new OwnCalls(server, register.service.name);
  const host: ServiceHost = ownCalls ?? server;
  host.add(service, drainable(service, handlers, draining.signal, running));
  health.addTo(host);
  ownCalls?.addOtherRoles(service.name);
  const names = [
    service.name,
    "grpc.health.v1.Health",
    ...reflectionServices.map(({ name }) => name),
  ];
  for (const reflection of reflectionServices) {
    server.add(
      reflection,
      drainable(
        reflection,
        reflectionHandlers(names),
        draining.signal,
      ),
    );
  }
  const sockets = isDefault ? await withIpv6Loopback(address) : [address];
  const bound = await server.listen(address, "address", sockets);
  const stop = async (): Promise<void> => {
    const endMs = systemClock.monotonicMs() + drainTimeoutMs;
    const leftMs = (): number => Math.max(0, endMs - systemClock.monotonicMs());
    if (leave) await inTime(leftMs(), leave());
    // The router must know first, so that it sends nothing new. It answers when its calls have ended.
    const left = registration?.leave(leftMs()).then(() => true);
    // An idle service does not wait longer for a router that is frozen.
    if (left && !await inTime(leftMs() / 2, left)) await running.idle(leftMs());
    health.drain();
    draining.abort();
    await server.close(leftMs());
    if (finish) void running.during(finish());
    await Promise.all([
      running.idle(leftMs() + closeGraceMs),
      registration?.close(closeGraceMs),
    ]);
    await closed?.();
  };
  try {
    registration = register && new Registration(
      register,
      bound,
      (serving) => health.set(service.name, serving),
      report,
    );
    await registration?.start();
  } catch (error) {
    await stop();
    throw error;
  }
  const url = listenerUrl(bound, tls !== undefined);
  return connectorOf(bound, url, stop, running, signals);
}

function connectorOf(
  address: string,
  url: string,
  stop: () => Promise<void>,
  running: RunningWork,
  signals: boolean,
): RunningService {
  const { promise: finished, resolve } = Promise.withResolvers<void>();
  const lastCall = async (): Promise<void> => {
    if (await running.idle(finishGraceMs)) return;
    log.warn(
      "Drain timeout reached: a function ignores its signal and still runs",
      { address },
    );
  };
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => {
    if (!closing) {
      stopListening?.();
      closing = stop();
      resolve(closing.then(lastCall));
      // The caller of `close()` gets the error too.
      finished.catch(() => {});
    }
    return closing;
  };
  const stopListening = signals ? onEndSignal(() => void close()) : undefined;
  return { address, url, finished, close, [Symbol.asyncDispose]: close };
}

/** Calls `onError`, and ignores what that throws. */
function reporter(
  options: ConnectorOptions,
): (where: string, error: unknown) => void {
  const { onError, register } = options;
  const service = register?.service?.serviceId;
  if (onError === undefined) {
    return (where, error) => {
      if (where !== "registration") {
        return log.error("Call failed", { where, error });
      }
      const reason = messageOf(error);
      log.warn("Service not registered, trying again", { service, reason });
    };
  }
  requiredFunction("onError", onError);
  return async (where, error) => {
    try {
      await onError.call(options, where, error);
    } catch (cause) {
      log.error("onError itself failed", { where, error, cause });
    }
  };
}
