/** Follows the requests of a function that can change something, also if the function catches their errors. */
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { graverCause, type LateCause } from "../../../base/gateway.ts";
import type { Effect } from "../../../core/topology/types.ts";
import type { Note } from "../../network_protocol.ts";
import { effectStart } from "../protocol.ts";

const print = Deno.stderr.writeSync.bind(Deno.stderr);

export class Writes {
  /** True once the function has used a connection whose requests cannot be seen. */
  hasSockets = false;
  #effect: Effect = "reads";
  #hasPosted = false;
  #lateCause: LateCause | undefined;
  /** The open writes of the record that runs. */
  readonly #open = new AsyncLocalStorage<Set<object>>();

  constructor() {
    const opened = (): void => {
      this.hasSockets = true;
      this.#raise("writes");
    };
    subscribe("net.client.socket", (event) => {
      const { socket } = event as { socket: Socket };
      socket.once("connect", () => Object(socket)._httpMessage || opened());
    });
    for (const name of ["connect", "connectTls"] as const) {
      const connect = Deno[name] as (options: unknown) => unknown;
      Object(Deno)[name] = (options: unknown) => (opened(), connect(options));
    }
    globalThis.WebSocket = new Proxy(WebSocket, {
      construct: (...call) => (opened(), Reflect.construct(...call)),
    });
  }

  /** Returns the function that ends the request. Its first call counts, and has a cause if the outcome is unknown. */
  began(method: string): (cause?: LateCause) => void {
    if (/^(GET|HEAD|OPTIONS)$/.test(method)) return () => {};
    this.#hasPosted ||= method === "POST";
    this.#raise(method === "POST" ? "writes" : "replaces");
    const open = this.#open.getStore() ?? new Set();
    const end = (cause?: LateCause): void => {
      if (!open.delete(end) || cause === undefined) return;
      // A repair runs the whole function again, so it is surely harmless only if each write replaces.
      this.lose(this.#hasPosted || this.hasSockets ? cause : "lost");
    };
    open.add(end);
    return end;
  }

  /** A write that outlives its record can arrive after those of the next one. */
  async ofRecord<T>(work: () => Promise<T>): Promise<T> {
    const open = new Set<object>(), result = await this.#open.run(open, work);
    if (open.size > 0) this.lose();
    open.clear();
    return result;
  }

  get effect(): Effect {
    return this.#effect;
  }

  lose(cause?: LateCause): void {
    this.#lateCause = graverCause(this.#lateCause, cause);
  }

  /** What the next reply says about the requests. */
  take(): Pick<Note, "effect" | "lateCause"> {
    const lateCause = this.#lateCause;
    this.#lateCause = undefined;
    return { effect: this.#effect, lateCause };
  }

  /** The router learns of it before the request leaves, because the process can be killed before it replies. */
  #raise(effect: Effect): void {
    if (this.#effect === effect || this.#effect === "replaces") return;
    this.#effect = effect;
    print(new TextEncoder().encode(`\n${effectStart}${effect}\n`));
  }
}
