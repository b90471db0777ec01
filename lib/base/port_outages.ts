/** Knows the ports that were open, and accept no connections now. A process with such a port is not ready. */
import type { Log } from "./log.ts";

const outages = new Map<object, string>();
const listeners = new Set<() => void>();

/** Why the process is not ready. Undefined if all its ports accept connections. */
export function portOutage(): string | undefined {
  return outages.values().next().value;
}

/** Without a text, the outage of this owner's port ends. */
export function setPortOutage(owner: object, text?: string): void {
  if (outages.get(owner) === text) return;
  if (text === undefined) outages.delete(owner);
  else outages.set(owner, text);
  for (const listener of listeners) listener();
}

/** Calls `listener` at each change, until the returned function is called. */
export function onPortOutage(listener: () => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** Reports the outages of one port. The log lines of a Worker carry them to the router. */
export class PortStatus implements Disposable {
  readonly #address: string;
  readonly #log: Log;
  #reason: string | undefined;

  constructor(address: string, log: Log) {
    this.#address = address;
    this.#log = log;
  }

  failed(reason: string): void {
    if (reason === this.#reason) return;
    this.#reason = reason;
    const address = this.#address;
    const outage = `${address} accepts no connections: ${reason}`;
    setPortOutage(this, outage);
    this.#log.error(
      "Port accepts no connections",
      { address, reason },
      { port: { outage } },
    );
  }

  works(): void {
    if (this.#reason === undefined) return;
    this.#reason = undefined;
    setPortOutage(this);
    this.#log.info(
      "Port accepts connections again",
      { address: this.#address },
      { port: {} },
    );
  }

  [Symbol.dispose](): void {
    setPortOutage(this);
  }
}
