/** The sinks of a line, which keep each repeat, its transform and its lookup. */
import { setTimeout } from "node:timers/promises";
import {
  Code,
  ConveyorError,
  serveLookup,
  serveSink,
  serveTransform,
} from "@conveyor/grpc/connector";
import type { Ledger } from "./ledger.ts";
import type { Row } from "./orders.ts";
import type { Features, Trouble } from "./plan.ts";

export const slowRecordMs = 100;
export const onFreePort = { address: "127.0.0.1:0", signals: false } as const;

interface Call {
  readonly sink: string;
  readonly rows: readonly Row[];
  endMs: number;
}

export class Services {
  /** The URL of each sink, of `split` and of `lookup`. */
  readonly urls = new Map<string, string>();
  /** The present state of the last sink. */
  trouble: Trouble = "quick";
  /** The last sink fails each call that has this row. */
  poison: Row | undefined;
  /** Calls wait for it before they do anything. */
  gate: Promise<void> | undefined;
  /** The highest `n` that has reached a sink, also if its call waits at the gate. */
  reached = 0;
  readonly #ledger: Ledger;
  readonly #varies: boolean;
  /** How often each order has been split. */
  readonly #splits = new Map<number, number>();
  /** The parts that the lookup has missed. */
  readonly #missed = new Set<string>();
  readonly #calls: Call[] = [];

  constructor(ledger: Ledger, { ways }: Features) {
    this.#varies = ways.includes("vary");
    this.#ledger = ledger;
  }

  async start(stack: AsyncDisposableStack): Promise<void> {
    const options = { ...onFreePort, drainTimeoutMs: 1 };
    for (const sink of this.#ledger.sinks) {
      const server = await serveSink({
        writeBatch: (records) => this.#write(sink, records.map(rowOf)),
      }, options);
      this.urls.set(sink, stack.use(server).url);
    }
    const split = await serveTransform(
      (record) =>
        this.#split(rowOf(record)).map((json) => ({ ...record, json })),
      options,
    );
    this.urls.set("split", stack.use(split).url);
    const lookup = await serveLookup((it) => this.#find(rowOf(it)), options);
    this.urls.set("lookup", stack.use(lookup).url);
  }

  /** A process or a connection has ended, and the router may have missed the answers after this time. */
  unansweredSince(sinceMs: number): void {
    for (const { sink, rows, endMs } of this.#calls) {
      if (endMs >= sinceMs) this.#ledger.unanswered(sink, rows);
    }
  }

  /** If the parts vary, each call begins with the next one. Some orders then have one more at every second call. */
  #split(row: Row): Row[] {
    const calls = this.#varies ? this.#splits.get(row.n) ?? 0 : 0;
    this.#splits.set(row.n, calls + 1);
    const parts = Array
      .from({ length: row.parts }, (_, at) => (at + calls) % row.parts);
    if (this.#varies && row.n % 3 === 0 && (row.n + calls) % 2 === 0) {
      parts.unshift(row.parts);
    }
    return parts.map((part) => ({ ...row, part }));
  }

  #find({ n, part, isUnknown }: Row): Record<string, string> | null {
    const name = `${n}.${part ?? 0}`;
    if (!isUnknown || this.#missed.has(name)) return { customer: "known" };
    this.#missed.add(name);
    this.#ledger.diary.note("missed", name);
    return null;
  }

  /** A call that fails writes nothing, so the router has no reason to repeat a row. */
  async #write(sink: string, rows: readonly Row[]): Promise<void> {
    this.reached = Math.max(this.reached, ...rows.map(({ n }) => n));
    await this.gate;
    const isLast = sink === this.#ledger.lastSink;
    if (isLast && this.trouble === "down") {
      throw new ConveyorError(Code.Unavailable, "the sink is down");
    }
    const { poison } = this;
    const isPoison = ({ n, part }: Row) =>
      n === poison?.n && part === poison.part;
    if (isLast && rows.some(isPoison)) {
      throw new Error("the sink cannot take this record");
    }
    const call = { sink, rows, endMs: Infinity };
    this.#calls.push(call);
    for (const row of rows) this.#ledger.arrived(sink, row);
    if (isLast && this.trouble === "slow") {
      await setTimeout(slowRecordMs * rows.length);
    }
    call.endMs = performance.now();
  }
}

function rowOf({ json }: { readonly json: unknown }): Row {
  return json as Row;
}
