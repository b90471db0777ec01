/** Webhooks that keep the pods of `model.py` busy, and the count at the model and in the table "scores". */
import { createServer, type Server } from "node:net";
import { createInterface } from "node:readline";
import type postgres from "postgres";
import { until } from "../../fixtures/time/until.ts";
import { hooksPort, post } from "./traffic.ts";

/** Each sender has one webhook in flight. */
export const senderCount = 150;
const reportsPort = 7_000;

export interface ModelCount {
  /** The status or the error of each webhook that did not get 200. */
  readonly failed: readonly string[];
  readonly missing: number;
  readonly repeatedRows: number;
  readonly repeatedAtModel: number;
}

export class ModelLoad implements Disposable {
  readonly #sql: postgres.Sql;
  readonly #address: string;
  readonly #reports: Server;
  /** The records on which a model has begun to work, since the last count. */
  readonly #seen: string[] = [];

  /** `node` is the address of this process, and `address` that of the routers. */
  constructor(sql: postgres.Sql, node: string, address: string) {
    this.#sql = sql;
    this.#address = address;
    this.#reports = createServer((input) =>
      createInterface({ input }).on("line", (n) => this.#seen.push(n))
        .on("error", () => {})
    ).listen(reportsPort, node);
  }

  /** Runs `work` under a backlog, and counts when all is answered. No webhook is sent twice. */
  async during(work: () => Promise<void>): Promise<ModelCount> {
    const failed: string[] = [];
    let sent = 0, isDone = false;
    const senders = Array.from({ length: senderCount }, async () => {
      while (!isDone && failed.length === 0) {
        const body = `{"n":${++sent}}`;
        const answer = await post(this.#address, hooksPort, body, 90_000);
        if (answer !== "200") failed.push(answer);
      }
    });
    try {
      await work();
    } catch (cause) {
      throw new Error(`Step failed; failed webhooks: [${failed}]`, { cause });
    } finally {
      isDone = true;
    }
    await Promise.all(senders);
    return { ...await this.count(sent), failed };
  }

  /** Counts the records 1 to `sent`, and then forgets them. */
  async count(sent: number): Promise<ModelCount> {
    const rows = await this.#sql`delete from scores returning n`;
    const stored = new Set(rows.map(({ n }) => n)), seen = this.#seen.splice(0);
    const wanted = new Set(Array.from({ length: sent }, (_, at) => at + 1));
    return {
      failed: [],
      missing: wanted.difference(stored).size,
      repeatedRows: rows.length - stored.size,
      repeatedAtModel: seen.length - new Set(seen).size,
    };
  }

  /** Records a second, over the next `records`. Rows arrive in batches, so the models' reports are more exact. */
  async rate(records: number): Promise<number> {
    const before = this.#seen.length, startMs = performance.now();
    await until(() => this.#seen.length >= before + records, 50);
    return (this.#seen.length - before) / (performance.now() - startMs) * 1e3;
  }

  [Symbol.dispose](): void {
    this.#reports.close();
  }
}
