/**
 * A gRPC server for handlers. When it closes, it refuses new calls at once, waits for the calls in
 * flight until a deadline, and then cancels them.
 */
import { once } from "node:events";
import { stat, unlink } from "node:fs/promises";
import { connect } from "node:net";
import { formOption, listenForm } from "../../../base/address_forms.ts";
import { bindError } from "../../../base/bind_error.ts";
import { type Log, log as processLog } from "../../../base/log.ts";
import { systemCodeOf } from "../../../base/platform.ts";
import { dismissClientsAt, type PortBounds } from "../http2/server.ts";
import { drainTimeoutMs } from "../limits.ts";
import { decompressingInTurn } from "../runtime/compressed_calls.ts";
import { grpc } from "../runtime/grpc.ts";
import { warnAboutRelease } from "../runtime/deno_release.ts";
import { keepAccepting } from "../runtime/keep_accepting.ts";
import { onListener } from "../runtime/listeners.ts";
import { bufferOf, bytesOf } from "../runtime/message_stream.ts";
import { logRefusedHandshakes } from "../tls/refused_handshakes.ts";
import type {
  Method,
  MethodTypes,
  Service,
} from "../../../../proto/service.ts";
import { type FaultReport, handleCalls } from "./call.ts";
import type { Handlers } from "./handler.ts";
import { OpenCalls } from "./open_calls.ts";
import { credentialsFor, renewCredentials } from "./server_credentials.ts";
import {
  resolveRpcServerOptions,
  type RpcServerOptions,
  type ServerTlsOptions,
} from "./server_options.ts";

/** A gRPC server. Add services, then listen. */
export class RpcServer implements AsyncDisposable {
  readonly #server: grpc.Server;
  readonly #credentials: grpc.ServerCredentials;
  readonly #report: FaultReport;
  readonly #open = new OpenCalls();
  readonly #accepting = new AbortController();
  #cert: string;
  #port = 0;
  #closing: Promise<void> | undefined;

  /** `gate` sees each call before its handler, and can refuse it. */
  constructor(
    options: RpcServerOptions | undefined,
    report: FaultReport,
    gate?: grpc.ServerInterceptor,
    bounds: PortBounds = {},
    log: Log = processLog,
  ) {
    const limits = resolveRpcServerOptions(options);
    this.#credentials = credentialsFor(options?.tls);
    this.#report = report;
    this.#server = new grpc.Server({
      ...limits,
      ...bounds,
      interceptors: [...gate ? [gate] : [], decompressingInTurn()],
    });
    this.#cert = options?.tls?.cert ?? "";
    if (options?.tls !== undefined) {
      logRefusedHandshakes(this.#server, () => this.#cert);
    }
    const { signal } = this.#accepting;
    onListener(this.#server, (listener) => {
      listener.once("listening", () => keepAccepting(listener, log, signal));
    });
  }

  /** Uses `tls` for new connections. Open connections stay. */
  renewTls(tls: ServerTlsOptions): void {
    renewCredentials(this.#credentials, tls);
    this.#cert = tls.cert;
  }

  /** Serves `service` with `handlers`. Methods without a handler answer Unimplemented. */
  add<M extends { readonly [P in keyof M]: MethodTypes }>(
    service: Service<M>,
    handlers: Handlers<M>,
  ): this {
    const definition: Record<
      string,
      grpc.MethodDefinition<Uint8Array, Uint8Array>
    > = {};
    const implementation: Record<string, grpc.UntypedHandleCall> = {};
    for (const [name, method] of Object.entries<Method>(service.methods)) {
      definition[name] = {
        path: method.path,
        requestStream: method.kind !== "unary",
        responseStream: method.kind !== "unary",
        requestSerialize: bufferOf,
        requestDeserialize: bytesOf,
        responseSerialize: bufferOf,
        responseDeserialize: bytesOf,
      };
      const handler = (handlers as Record<string, unknown>)[name];
      if (typeof handler !== "function") continue;
      implementation[name] = handleCalls(
        method,
        handler.bind(handlers),
        this.#open,
        this.#report,
      );
    }
    this.#server.addService(definition, implementation);
    return this;
  }

  /**
   * Listens on `address`, in the form `host:port`, `[ipv6]:port` or `unix:/path`. Port 0 selects a
   * free port. `option` is the name of the option with this address, for errors. Resolves with the
   * address to dial. Rejects with Unavailable if the address is in use, and with InvalidArgument if
   * it is malformed. `sockets` are bound in place of `address`, and must include it.
   */
  async listen(
    address: string,
    option = "address",
    sockets: readonly string[] = [address],
  ): Promise<string> {
    warnAboutRelease();
    formOption(option, address, listenForm);
    if (address.startsWith("unix:")) {
      await removeStaleSocket(address.slice("unix:".length));
    }
    for (const socket of sockets) {
      this.#port = await new Promise<number>((resolve, reject) => {
        this.#server.bindAsync(socket, this.#credentials, (error, bound) => {
          if (error === null) resolve(bound);
          else reject(bindError(option, address, error));
        });
      });
    }
    return address.startsWith("unix:")
      ? address
      : address.replace(/\d+$/, String(this.#port));
  }

  /** Asks the present clients to connect again, so that a balancer can move them. No call is refused or ended. */
  dismissClients(): void {
    dismissClientsAt(this.#port);
  }

  /** Closes the server. Calls in flight are cancelled after `drainMs`. Idempotent. */
  close(drainMs: number = drainTimeoutMs): Promise<void> {
    this.#accepting.abort();
    this.#closing ??= new Promise((resolve) => {
      const timer = setTimeout(() => {
        this.#open.stop();
        this.#server.forceShutdown();
        resolve();
      }, drainMs);
      this.#server.tryShutdown(() => {
        clearTimeout(timer);
        resolve();
      });
    });
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/**
 * Removes the socket file of a process that has died, because it would prevent listening. The file
 * of a running server stays.
 */
async function removeStaleSocket(path: string): Promise<void> {
  try {
    if (!(await stat(path)).isSocket()) return;
    const socket = connect({ path });
    await once(socket, "connect");
    await once(socket.destroy(), "close");
  } catch (error) {
    if (systemCodeOf(error) === "ENOENT") return;
    if (systemCodeOf(error) !== "ECONNREFUSED") throw error;
    await unlink(path);
  }
}
