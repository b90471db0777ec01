/** Knows whether the callers of a source client push no more until they get acks. Its stream then tells the router. */

export class AckWaits {
  /** Called when a caller begins to wait. */
  onWait: () => void = () => {};
  readonly #callers: Set<object> = new Set();

  get isWaiting(): boolean {
    return this.#callers.size > 0;
  }

  set(caller: object, waits: boolean): void {
    if (!waits) return void this.#callers.delete(caller);
    this.#callers.add(caller);
    this.onWait();
  }
}

const byClient = new WeakMap<object, AckWaits>();

/** The waits of a `SourceClient`, which are no part of its public type. */
export function ackWaitsOf(client: object): AckWaits {
  if (!byClient.has(client)) byClient.set(client, new AckWaits());
  return byClient.get(client)!;
}
