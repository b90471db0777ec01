/** Customers who send good and bad requests to the shop, and remember the answers. */
import { assert, assertEquals } from "@std/assert";
import type postgres from "postgres";
import { pause } from "../../../lib/base/pause.ts";
import type { Random } from "../../../lib/base/random.ts";
import { until } from "../../fixtures/time/until.ts";
import { below, pick } from "../../fixtures/wire/mutations.ts";

/** The shop's timeout of 2 s, and time for a busy machine. */
const answerMsMax = 6_000;
export const noteBytes = 8_000;

const tea = '{"item": "tea", "count": 1}';
const badRequests: readonly [key: string | undefined, body: string][] = [
  [undefined, tea],
  ["k".repeat(65), tea],
  ["bad", ""],
  ["bad", "{"],
  ["bad", "null"],
  ["bad", `[${tea}]`],
  ["bad", '{"item": "tea", "count": "1"}'],
  ["bad", '{"item": "tea", "count": 1e99}'],
  ["bad", '{"item": "tea", "count": 1, "note": "\\u0000"}'],
];

export class Customers {
  /** The number of answers with the status 503. */
  refusals = 0;
  /** The keys of the orders that got a 200. */
  readonly #confirmed = new Set<string>();
  /** The number of teas in each order, by key. */
  readonly #counts = new Map<string, number>();

  constructor(readonly url: string, readonly random: Random) {}

  get confirmed(): number {
    return this.#confirmed.size;
  }

  /** Sends a new order once, and resolves with its status. */
  order(): Promise<number | undefined> {
    return this.#send(this.#newKey());
  }

  /** Keeps four customers busy during `work`, and until the shop confirms orders again. */
  async during(work: () => Promise<unknown>): Promise<void> {
    let isOver = false;
    const moreOrders = () => {
      const enough = this.confirmed + 10;
      return until(() => this.confirmed >= enough);
    };
    const visits = Array.from({ length: 4 }, async () => {
      while (!isOver) {
        await this.#visit();
        await pause(below(200, this.random));
      }
    });
    const results = await Promise.allSettled([
      moreOrders().then(work).then(moreOrders).finally(() => isOver = true),
      ...visits,
    ]);
    for (const result of results) {
      if (result.status === "rejected") throw result.reason;
    }
  }

  /** Each confirmed order has a row, and each row is a whole order under that order's own key. */
  async check(sql: postgres.Sql): Promise<void> {
    const missing = new Set(this.#confirmed);
    const rows = await sql`select key, cents, rtrim(note) as note from orders`;
    for (const { key, cents, note } of rows) {
      assertEquals([note, cents], [key, 450 * this.#counts.get(key)!]);
      missing.delete(key);
    }
    assertEquals([...missing], [], "these orders got a 200, and have no row");
  }

  async #visit(): Promise<void> {
    const kind = pick(["bad", "hangs up", "twice", "once"], this.random);
    if (kind === "bad") {
      const status = await this.#post(...pick(badRequests, this.random));
      return assertEquals(status ?? 400, 400);
    }
    const key = this.#newKey();
    if (kind === "hangs up") await this.#send(key, below(10, this.random));
    if (kind === "twice") await Promise.all([this.#send(key), this.#send(key)]);
    else if (await this.#send(key) !== 200) await this.#send(key);
  }

  #newKey(): string {
    const key = `order-${this.#counts.size}`;
    this.#counts.set(key, 1 + below(100, this.random));
    return key;
  }

  async #send(key: string, patienceMs?: number): Promise<number | undefined> {
    const count = this.#counts.get(key);
    const order = { item: "tea", count, note: key.padEnd(noteBytes) };
    const status = await this.#post(key, JSON.stringify(order), patienceMs);
    if (status === 200) this.#confirmed.add(key);
    else if (status === 503) this.refusals++;
    else assertEquals(status, undefined);
    return status;
  }

  /** Resolves with the status, or with undefined if the connection has ended. */
  async #post(
    key: string | undefined,
    body: string,
    patienceMs?: number,
  ): Promise<number | undefined> {
    const signal = AbortSignal.timeout(patienceMs ?? answerMsMax);
    const headers = key === undefined ? {} : { "Idempotency-Key": key };
    try {
      const request = { method: "POST", headers, body, signal };
      const response = await fetch(this.url, request);
      await response.text();
      return response.status;
    } catch {
      const isLate = signal.aborted && patienceMs === undefined;
      assert(!isLate, `the request for ${key} outlasted its timeout`);
    }
  }
}
