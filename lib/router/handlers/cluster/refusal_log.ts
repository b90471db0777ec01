/**
 * Logs why peers are refused, once for each peer and reason: a refused peer tries again every
 * second.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { type Log, log } from "../../../base/log.ts";

/** Remembered reasons of refusals, which are logged once. The oldest is removed first. */
export const refusalsRememberedMax = 1_000;

/** Normal ends of streams, which are not logged. */
const ordinary: readonly Code[] = [
  Code.Canceled,
  Code.Aborted,
  Code.Unavailable,
];

export class RefusalLog {
  /** By peer: reasons without their numbers. */
  readonly #logged = new Map<string, Set<string>>();
  readonly #warn: Log["warn"];
  #count = 0;

  constructor(warn: Log["warn"] = log.warn) {
    this.#warn = warn;
  }

  /** Logs the error if it is a refusal, and returns it. */
  note(peer: string, error: unknown): unknown {
    if (!(error instanceof ConveyorError) || ordinary.includes(error.code)) {
      return error;
    }
    const reason = error.message.replace(/\d+/g, "");
    let reasons = this.#logged.get(peer);
    if (reasons?.has(reason)) return error;
    if (this.#count >= refusalsRememberedMax) this.#forgetOldest();
    reasons = this.#logged.get(peer);
    if (!reasons) this.#logged.set(peer, reasons = new Set());
    reasons.add(reason);
    this.#count++;
    this.#warn("Peer refused", {
      peer,
      code: Code[error.code],
      reason: error.message,
    });
    return error;
  }

  /** The peer was accepted, so later refusals are logged again. */
  forget(peer: string): void {
    this.#count -= this.#logged.get(peer)?.size ?? 0;
    this.#logged.delete(peer);
  }

  #forgetOldest(): void {
    const { value: oldest } = this.#logged.keys().next();
    if (oldest !== undefined) this.forget(oldest);
  }
}
