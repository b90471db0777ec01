/**
 * What a partition knows of the session that pushes to it. A partition outlives its producer, and a session holds its
 * whole connection. So partitions refer only to this link, which lets go of the session when that closes.
 */
import type { Producer } from "../flow_context.ts";
import type { SourceSession } from "./source_session.ts";

export class SessionLink implements Producer {
  #session: SourceSession | undefined;
  #lastProducerId = "";

  constructor(session: SourceSession) {
    this.#session = session;
  }

  get producerId(): string {
    return this.#session?.producerId ?? this.#lastProducerId;
  }

  get isThere(): boolean {
    return this.#session?.isThere ?? false;
  }

  /** As in `SourceSession`, while that is open. */
  get hasPushed(): boolean {
    return this.#session?.hasPushed ?? false;
  }

  ping(): Promise<void> {
    return this.#session?.ping() ?? Promise.resolve();
  }

  close(): void {
    this.#lastProducerId = this.producerId;
    this.#session = undefined;
  }
}
