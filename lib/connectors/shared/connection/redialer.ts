/**
 * Holds one connection to a server, and dials again when it is needed after a loss. Libraries that
 * reconnect by themselves queue and repeat commands, which hides an outage and can reorder writes.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";

export interface Dialer<Connection> {
  dial(): Promise<Connection>;
  isOpen(connection: Connection): boolean;
  close(connection: Connection): Promise<void>;
  /** True if the error leaves the connection open but useless, as a timeout does. It is then replaced. */
  isUseless?(error: unknown): boolean;
  /** Translates an error of the library. */
  explain(error: unknown): ConveyorError;
}

export class Redialer<Connection> implements AsyncDisposable {
  readonly #dialer: Dialer<Connection>;
  #connection: Connection | undefined;
  #dialing: Promise<Connection> | undefined;
  #isClosed = false;

  constructor(dialer: Dialer<Connection>) {
    this.#dialer = dialer;
  }

  /** Runs `work` with the connection. Rejects only with a ConveyorError. */
  async use<T>(work: (connection: Connection) => T | Promise<T>): Promise<T> {
    let connection: Connection | undefined;
    try {
      return await work(connection = await this.#connected());
    } catch (error) {
      if (
        connection && connection === this.#connection &&
        this.#dialer.isUseless?.(error)
      ) {
        this.#connection = undefined;
        await this.#dialer.close(connection);
      }
      throw error instanceof ConveyorError
        ? error
        : this.#dialer.explain(error);
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled([this.#dialing]);
    if (this.#connection) await this.#dialer.close(this.#connection);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #connected(): Connection | Promise<Connection> {
    if (this.#isClosed) {
      throw new ConveyorError(Code.Unavailable, "The connector is closed");
    }
    const connection = this.#connection;
    if (connection && this.#dialer.isOpen(connection)) return connection;
    return this.#dialing ??= this.#dialer.dial()
      .then((dialed) => this.#connection = dialed)
      .finally(() => this.#dialing = undefined);
  }
}
