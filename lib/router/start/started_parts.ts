/** The parts of a router that have started. They stop in reverse order, also after a failed start. */
import { log } from "../../base/log.ts";

interface Part {
  close(): Promise<void> | void;
}

export class StartedParts {
  readonly #parts: Part[] = [];

  add<T extends Part>(part: T): T {
    this.#parts.push(part);
    return part;
  }

  /** Stops all parts, even if one of them fails. Idempotent. */
  async close(): Promise<void> {
    for (let part = this.#parts.pop(); part; part = this.#parts.pop()) {
      try {
        await part.close();
      } catch (error) {
        log.error("A part of the router failed to stop", { error });
      }
    }
  }
}
