// Pure: no I/O, no clock, no randomness.
/**
 * Counts the open calls of each instance. If a connection is lost, any of its calls can be the cause. So a loss says
 * something about a call only if no other call was open.
 */
import { PassingMap } from "../../base/passing_map.ts";

/** The calls of one instance. */
interface Calls {
  open: number;
  /** The number of the latest call. */
  last: number;
  /** Calls up to this number were open when another call lost its connection. */
  sharedUntil: number;
}

export class CallLedger {
  readonly #calls: PassingMap<string, Calls> = new PassingMap();

  /** Counts a new call and returns its number. */
  begin(instanceId: string): number {
    const calls = this.#calls.get(instanceId);
    if (calls === undefined) {
      this.#calls.set(instanceId, { open: 1, last: 1, sharedUntil: 0 });
      return 1;
    }
    calls.open++;
    return ++calls.last;
  }

  end(instanceId: string): void {
    const calls = this.#calls.get(instanceId)!;
    calls.open--;
    if (calls.open === 0) this.#calls.delete(instanceId);
  }

  /** Notes that an open call lost its connection. Returns true if no other call was open. */
  lostAlone(instanceId: string, call: number): boolean {
    const calls = this.#calls.get(instanceId)!;
    const isAlone = calls.open === 1 && call > calls.sharedUntil;
    if (!isAlone) calls.sharedUntil = calls.last;
    return isAlone;
  }
}
