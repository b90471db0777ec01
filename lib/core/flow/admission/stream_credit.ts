/**
 * The credit of one push stream. Credit does not expire while the router does not read the stream. So records that
 * were sent in time keep their reserved room, however late the router reads them.
 */
import type { SourceAccount } from "../acks/budget.ts";
import { Credits, grantNow } from "./credits.ts";
import type { FlowContext } from "../flow_context.ts";
import type { Lack } from "./session_wait.ts";
import type { Source } from "./sources.ts";

export interface CreditGrant {
  readonly records: number;
  /** When the credit expires, in ms since the epoch. */
  readonly untilMs: number;
}

export class StreamCredit {
  readonly #context: FlowContext;
  readonly #credits: Credits;
  /** When the router stopped reading the stream. Undefined while it reads. */
  #unreadSinceMs: number | undefined;

  constructor(context: FlowContext) {
    this.#context = context;
    this.#credits = new Credits(context.budget);
  }

  /** Number of records that the source can still send. */
  get available(): number {
    return this.#credits.unused(this.#context.ports.clock.monotonicMs());
  }

  /** Uses the credit of the stream first, then that of its source. Returns the number of records with credit. */
  spend(records: number, source: Source | undefined): number {
    const nowMs = this.#context.ports.clock.monotonicMs();
    const spent = this.#credits.honor(records, nowMs);
    if (spent === records || source === undefined) return spent;
    return spent + source.credits.honor(records - spent, nowMs);
  }

  /** Grants credit for the free room. Returns undefined if there is none, or too little for a message. */
  grant(
    inFlight: number,
    account: SourceAccount | undefined,
  ): CreditGrant | undefined {
    if (this.#unreadSinceMs !== undefined) return undefined;
    const { options: { creditTtlMs }, ports: { clock } } = this.#context;
    const nowMs = clock.monotonicMs();
    const available = this.#credits.available(nowMs);
    const records = this.#grantable(inFlight, available, account);
    if (records === 0) return undefined;
    this.#credits.grant(records, nowMs + creditTtlMs);
    return { records, untilMs: clock.nowMs() + creditTtlMs };
  }

  /** Why the stream gets no credit for so many records. Undefined if it does. */
  lackFor(
    records: number,
    inFlight: number,
    account: SourceAccount | undefined,
  ): Lack | undefined {
    const { options, budget, ports: { clock } } = this.#context;
    const available = this.#credits.available(clock.monotonicMs());
    const credit = available + this.#grantable(inFlight, available, account);
    if (credit >= (inFlight > 0 ? records : 1)) return undefined;
    const room = budget.creditRoom(account, available);
    return room < options.creditWindowRecords - inFlight ? "room" : "window";
  }

  #grantable(
    inFlight: number,
    available: number,
    account: SourceAccount | undefined,
  ): number {
    const { options, budget } = this.#context;
    return grantNow({
      window: options.creditWindowRecords,
      inFlight,
      available,
      room: budget.creditRoom(account, available),
    });
  }

  /** Removes the unused credit of a closed stream. */
  close(): void {
    this.#credits.clear();
  }

  /** Notes whether the router reads the stream. */
  setRead(isRead: boolean, source: Source | undefined): void {
    const since = this.#unreadSinceMs;
    if (isRead === (since === undefined)) return;
    const nowMs = this.#context.ports.clock.monotonicMs();
    this.#unreadSinceMs = isRead ? undefined : nowMs;
    if (since === undefined) return;
    this.#credits.extend(nowMs - since);
    source?.credits.extend(nowMs - since);
  }
}
