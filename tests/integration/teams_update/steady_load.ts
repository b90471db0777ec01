/** Producers that push numbers at a steady rate, and sinks that write them to files. */
import { appendFileSync } from "node:fs";
import { assertEquals } from "@std/assert";
import { AckStatus, type SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { pause } from "../../../lib/base/pause.ts";
import { numberOf, numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

/** Each producer pushes at most 100 records a second. */
const recordsAtOnce = 10, paceMs = 100;

/** A sink that appends a line "SOURCE NUMBER" for each record, before it answers. */
export function fileSink(file: string) {
  return serveSink({
    writeBatch: (records) => {
      const lines = records.map((it) => `${it.id?.sourceId} ${numberOf(it)}\n`);
      return Promise.resolve(appendFileSync(file, lines.join("")));
    },
  }, { address: "127.0.0.1:0", signals: false });
}

export class Producer {
  readonly sourceId: string;
  acked = 0;
  /** The longest time without an ack, since the last `takeStandstillMs`. */
  #standstillMs = 0;
  #ackedAtMs = performance.now();
  #given = 0;
  #isOver = false;
  #failure: unknown;
  readonly #pushing: Promise<unknown>;

  constructor(sourceId: string, source: SourceClient) {
    this.sourceId = sourceId;
    this.#pushing = source.pushAll(this.#records(), {
      onOutcome: ({ status }) => {
        if (status !== AckStatus.Rejected) this.#noteAck();
      },
    }).catch((error) => this.#failure = error);
  }

  async *#records() {
    while (!this.#isOver) {
      for (const record of numbers(recordsAtOnce, this.#given + 1)) {
        this.#given++;
        yield record;
      }
      await pause(paceMs);
    }
  }

  #noteAck(): void {
    const nowMs = performance.now();
    this.#standstillMs = Math.max(this.#standstillMs, nowMs - this.#ackedAtMs);
    this.#ackedAtMs = nowMs;
    this.acked++;
  }

  /** Resolves when records that are pushed after this call have been acked. */
  async flows(): Promise<void> {
    const goal = this.#given + 3 * recordsAtOnce;
    await until(() => {
      if (this.#failure) throw this.#failure;
      return this.acked >= goal;
    }, { progress: () => this.acked }).catch((cause) => {
      throw new Error(`Source ${this.sourceId} stands still`, { cause });
    });
  }

  takeStandstillMs(): number {
    const ms = this.#standstillMs;
    this.#standstillMs = 0;
    return Math.round(ms);
  }

  /** Pushes no more records. */
  stop(): void {
    this.#isOver = true;
  }

  /** Stops, and fails unless each record was acked and is in the file. Returns the number of repeats. */
  async checkArrived(file: string): Promise<number> {
    this.stop();
    await this.#pushing;
    const count = this.#given;
    const written = (await Deno.readTextFile(file)).split("\n")
      .filter((line) => line.startsWith(`${this.sourceId} `))
      .map((line) => Number(line.split(" ")[1]));
    const distinct = new Set(written);
    const sum = distinct.values().reduce((a, b) => a + b, 0);
    assertEquals(
      { acked: this.acked, count: distinct.size, sum },
      { acked: count, count, sum: count * (count + 1) / 2 },
      this.sourceId,
    );
    return written.length - count;
  }
}
