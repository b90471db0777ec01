// Pure: no I/O, no clock, no randomness.
/**
 * The leader's account of the rates of all stages. Each router and sidecar reserves its next call here, so an idle or
 * dead process holds no share. With a rate of 5, and without the margin:
 *
 *   at  0 ms, router 1 asks, and may send a record at once
 *   at 10 ms, router 2 asks, and may send one in 190 ms
 *   at 20 ms, router 3 asks, and may send one in 380 ms
 *
 * Nothing is stored. A new account begins after a second, because an earlier leader may have used that second.
 */
import { rateAccountsMax, rateMargin } from "../limits.ts";
import { RateWindow, type Spent } from "./rate_window.ts";

export interface RateRequest {
  readonly pipelineId: string;
  readonly stageId: string;
  readonly rate: number;
  readonly records: number;
  readonly late?: readonly LateReservation[];
}

/** Its records may have reached their service late, so they count for longer. */
export interface LateReservation extends Spent {
  readonly lateMs: number;
}

export interface Reservation extends Spent {
  readonly waitMs: number;
}

interface Account {
  readonly window: RateWindow;
  /** The time of the latest reservation. It can be in the future. */
  atMs: number;
}

export class RateLedger {
  /** In the order of their last use. */
  readonly #accounts: Map<string, Account> = new Map();

  /** Reserves at least one record, at the earliest time after all other reservations. */
  reserve(request: RateRequest, nowMs: number): Reservation {
    const account = this.#accountOf(request, nowMs), { window } = account;
    for (const late of request.late ?? []) {
      // A time of another leader's clock must not fill the window for long.
      if (late.atMs > nowMs || Number.isNaN(late.atMs)) continue;
      window.correct(late, Math.min(late.lateMs, nowMs - late.atMs), 0);
    }
    window.savedMsMax = (request.records - 1) * window.recordMs;
    const fromMs = Math.max(nowMs, account.atMs);
    const atMs = account.atMs = fromMs + window.waitMs(fromMs);
    const records = Math.min(request.records, window.allowed(atMs));
    window.spend(records, atMs);
    return { records, atMs, waitMs: Math.ceil(atMs - nowMs) };
  }

  /** A changed rate gets a new account, so that it waits for no reservation of the old rate. */
  #accountOf(
    { pipelineId, stageId, rate }: RateRequest,
    nowMs: number,
  ): Account {
    const name = JSON.stringify([pipelineId, stageId, rate]);
    const account = this.#accounts.get(name) ??
      { window: new RateWindow(rate), atMs: nowMs + 1_000 * rateMargin };
    this.#accounts.delete(name);
    this.#accounts.set(name, account);
    if (this.#accounts.size > rateAccountsMax) {
      const [oldest] = this.#accounts.keys();
      this.#accounts.delete(oldest!);
    }
    return account;
  }
}
