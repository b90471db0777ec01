/**
 * Closes the connections to a server that shuts down. It refuses all logins from then on, but it waits: a smart
 * shutdown for each session, and a fast one until each slot has confirmed all changes. An open connection gets no
 * notice of that, so this asks as `pg_isready` does.
 */
import { once } from "node:events";
import type { Duplex } from "node:stream";
import postgres from "postgres";
import { pause, withTimeout } from "../../../base/pause.ts";
import { pollMs } from "../../../base/poll.ts";
import { Shared } from "../../shared/connection/shared.ts";
import { postgresLeaveMs, postgresShutdownLookMs } from "../limits.ts";
import { greet, type Login, nodeTransport } from "./greeting.ts";
import { addressOf, type Server } from "./login_plan.ts";

export const cannotConnectNow = "57P03";

type State = "open" | "shutting down" | "unreachable";

const watches = new Shared<ServerWatch>();

/** Watches the server until the socket closes. The connections of a Worker share one watch for each server. */
export function leaveAtShutdown(
  socket: Duplex,
  login: Login,
  server: Server,
): void {
  if (socket.destroyed) return;
  const { value: { sockets }, release } = watches.take(
    addressOf(server),
    () => new ServerWatch(login, server),
  );
  sockets.set(socket, login);
  socket.once("close", () => {
    sockets.delete(socket);
    void release();
  });
}

class ServerWatch {
  readonly sockets = new Map<Duplex, Login>();
  readonly #closing = new AbortController();
  readonly #login: Login;
  readonly #server: Server;

  constructor({ plan, tls }: Login, server: Server) {
    const transport = nodeTransport;
    this.#login = { plan: { ...plan, settings: {} }, tls, transport };
    this.#server = server;
    void this.#run();
  }

  close(): void {
    this.#closing.abort();
  }

  async #run(): Promise<void> {
    while (!this.#closing.signal.aborted) {
      if (await this.#stateAfter(postgresShutdownLookMs) === "open") continue;
      // Meanwhile a healthy source confirms its last changes, and the server ends its stream.
      const state = await this.#stateAfter(postgresLeaveMs);
      for (const [socket, { isStuck }] of this.sockets) {
        // A balancer leads no new connection to a server that shuts down.
        if (
          state === "shutting down" || state === "unreachable" && isStuck?.()
        ) {
          socket.destroy(new Error(`the server is ${state}`));
        }
      }
    }
  }

  async #stateAfter(ms: number): Promise<State> {
    const { signal } = this.#closing;
    await pause(pollMs(ms), signal);
    if (signal.aborted) return "open";
    try {
      await withTimeout(
        this.#login.plan.timeoutMs,
        (late) => this.#ask(AbortSignal.any([signal, late])),
      );
      return "open";
    } catch (error) {
      if (!(error instanceof postgres.PostgresError)) return "unreachable";
      return error.code === cannotConnectNow ? "shutting down" : "open";
    }
  }

  /** It sends no password. After an orderly close, the server logs no failed login. */
  async #ask(signal: AbortSignal): Promise<void> {
    const { socket } = await greet(this.#login, this.#server, signal);
    await once(socket.end().resume(), "close", { signal }).catch(() => {});
    socket.destroy();
  }
}
