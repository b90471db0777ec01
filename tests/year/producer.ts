/** A program of the team that pushes records. The name of its source says how it numbers them. */
import { AckStatus, type RecordInit, type SourceClient } from "@conveyor/grpc";
import type { Books } from "./books.ts";
import type { Source } from "./verdict.ts";
import { outcomesIn } from "../../clients/push_error.ts";
import { usedNumber } from "../../clients/sent_records.ts";

export class Producer implements AsyncDisposable {
  readonly #client: SourceClient;
  readonly #books: Books;
  /** Undefined for fresh events. */
  #next: bigint | undefined;

  private constructor(client: SourceClient, books: Books) {
    this.#client = client;
    this.#books = books;
  }

  static async start(client: SourceClient, books: Books): Promise<Producer> {
    const producer = new Producer(client, books);
    if (!client.sourceId.endsWith("fresh")) {
      producer.#next = (await client.resumePositions()).get(0) ?? 1n;
    }
    return producer;
  }

  /** Pushes new events. */
  sell(count: number): Promise<void> {
    return this.#push(this.#books.draw(this.#client.sourceId as Source, count));
  }

  /** Pushes the rest of a log, whose first entry has the number 1. */
  replay(log: readonly string[]): Promise<void> {
    return this.#push(log.slice(Number(this.#next) - 1));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#client.close();
  }

  async #push(payloads: readonly string[]): Promise<void> {
    const records = payloads.map((payload): RecordInit => ({
      json: { payload },
      ...this.#next !== undefined && { id: { sequenceNumber: this.#next++ } },
    }));
    const outcomes = await this.#client.push(records).catch(outcomesIn);
    for (const [at, { id, status, error }] of outcomes.entries()) {
      if (status !== AckStatus.Rejected) this.#books.acked.push(payloads[at]!);
      // The push has failed for this record, so the team knows that it was not taken.
      else if (error === usedNumber) continue;
      else if (this.#next === undefined || !/another producer/.test(error)) {
        throw new Error(`A record was rejected: ${error}`);
      } else if (id.sequenceNumber! < this.#next) {
        // Only one producer at a time may use numbers. The other one tries them again later.
        this.#next = id.sequenceNumber;
      }
    }
  }
}
