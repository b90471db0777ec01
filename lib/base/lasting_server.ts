/**
 * An HTTP server that outlasts a failed accept. `Deno.serve` closes its port for good after one.
 *
 *   0 s    a caller finds no free file   the runtime closes the port; open connections still get answers
 *   1 s    still no file is free         the port stays closed, and the process is not ready
 *   2 s    the callers have left         a new server opens the port
 *   5 min                                the failed server cuts the connections that it still has
 */
import type { RuntimeServer } from "./bounded_http.ts";
import { messageOf } from "./errors.ts";
import { portLookMs } from "./limits.ts";
import type { Log } from "./log.ts";
import { pause } from "./pause.ts";
import { PortStatus } from "./port_outages.ts";

/** An HTTP server whose port has failed still answers on its open connections for this time. */
const failedServerMs = 300_000;

/** One server of the runtime. */
export interface ServerRun {
  /** Stops that server, and cuts its connections. */
  readonly signal: AbortSignal;
  /** The port of the server before it. */
  readonly lastPort: number | undefined;
  /** True once its answers should ask the callers to connect again. */
  hasFailed: boolean;
}

interface Started {
  readonly server: RuntimeServer;
  readonly run: ServerRun;
  readonly cut: () => void;
}

export interface LastingServerParts {
  /** The address for messages. */
  readonly address: string;
  readonly log: Log;
  /** Stops all servers, and cuts their connections. */
  readonly signal: AbortSignal;
  readonly serve: (run: Readonly<ServerRun>) => Started["server"];
}

export class LastingServer {
  /** Resolves after `shutdown`, or after the signal has aborted. */
  readonly finished: Promise<void>;
  readonly #parts: LastingServerParts;
  #latest: Started;
  #isShutDown = false;
  #restarts = false;

  /** Throws if the first server cannot listen. */
  constructor(parts: LastingServerParts) {
    this.#parts = parts;
    this.#latest = this.#start(undefined);
    this.finished = this.#keepServing();
  }

  get addr(): Deno.NetAddr {
    return this.#latest.server.addr;
  }

  /** Closes the port, and lets open requests finish. The signal must not abort afterwards. */
  async shutdown(): Promise<void> {
    this.#isShutDown = true;
    if (!this.#latest.run.hasFailed) await this.#latest.server.shutdown();
  }

  /** Cuts the open connections, and opens the port again at once, with a new server. */
  restart(): void {
    this.#restarts = true;
    this.#latest.cut();
  }

  #start(lastPort: number | undefined): Started {
    const { serve, signal } = this.#parts;
    const own = new AbortController();
    const run = { signal: own.signal, lastPort, hasFailed: false };
    const server = serve(run);
    const cut = (): void => {
      signal.removeEventListener("abort", cut);
      own.abort();
    };
    signal.addEventListener("abort", cut);
    return { server, run, cut };
  }

  async #keepServing(): Promise<void> {
    const { address, log, signal } = this.#parts;
    using status = new PortStatus(address, log);
    do {
      const { server, run, cut } = this.#latest;
      try {
        await server.finished;
        if (!this.#restarts) return;
      } catch (error) {
        status.failed(messageOf(error));
        run.hasFailed = true;
        void pause(failedServerMs, signal).then(cut);
      }
    } while (await this.#reopen(status));
  }

  /** Resolves with false if the server was stopped meanwhile. */
  async #reopen(status: PortStatus): Promise<boolean> {
    const { signal } = this.#parts;
    for (;;) {
      if (!this.#restarts) await pause(portLookMs, signal);
      this.#restarts = false;
      if (signal.aborted) return false;
      try {
        // After `shutdown`, the port belongs to a successor.
        if (!this.#isShutDown) this.#latest = this.#start(this.addr.port);
        status.works();
        return !this.#isShutDown;
      } catch (error) {
        status.failed(messageOf(error));
      }
    }
  }
}
