/**
 * Gives each call a session of its own: a connection with its state. A session that fails is closed and
 * never used again, so a call that timed out cannot disturb its retry. There are at most as many
 * sessions as the stage has lanes.
 */
export class Sessions<Session extends { close(): void | Promise<void> }> {
  readonly #open: () => Session;
  readonly #idle: Session[] = [];
  readonly #all = new Set<Session>();

  constructor(open: () => Session) {
    this.#open = open;
  }

  async use<T>(work: (session: Session) => Promise<T>): Promise<T> {
    const session = this.#idle.pop() ?? this.#open();
    this.#all.add(session);
    try {
      const result = await work(session);
      this.#idle.push(session);
      return result;
    } catch (error) {
      this.#all.delete(session);
      await session.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    await Promise.all(Array.from(this.#all, (session) => session.close()));
  }
}
