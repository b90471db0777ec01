/** The sinks of a line, which keep each repeat, and its transform. */
import { setTimeout } from "node:timers/promises";
import {
  Code,
  ConveyorError,
  serveSink,
  serveTransform,
} from "@conveyor/grpc/connector";
import type { Ledger, Row } from "./ledger.ts";
import type { Trouble } from "./plan.ts";

export const slowRecordMs = 100;
export const onFreePort = { address: "127.0.0.1:0", signals: false } as const;

interface Call {
  readonly sink: string;
  readonly rows: readonly Row[];
  endMs: number;
}

export class Services {
  /** The URL of each sink, and of `split`. */
  readonly urls = new Map<string, string>();
  /** The present state of the last sink. */
  trouble: Trouble = "quick";
  /** The last sink fails each call that has the first part of this row. */
  poison: Row | undefined;
  /** Calls wait for it before they do anything. */
  gate: Promise<void> | undefined;
  readonly #ledger: Ledger;
  readonly #calls: Call[] = [];

  constructor(ledger: Ledger) {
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
        [0, 1].map((part) => ({ ...record, json: { ...rowOf(record), part } })),
      options,
    );
    this.urls.set("split", stack.use(split).url);
  }

  /** A process or a connection has ended, and the router may have missed the answers after this time. */
  unansweredSince(sinceMs: number): void {
    for (const { sink, rows, endMs } of this.#calls) {
      if (endMs < sinceMs) continue;
      for (const row of rows) this.#ledger.unanswered(sink, row);
    }
  }

  /** A call that fails writes nothing, so the router has no reason to repeat a row. */
  async #write(sink: string, rows: readonly Row[]): Promise<void> {
    await this.gate;
    const isLast = sink === this.#ledger.lastSink;
    if (isLast && this.trouble === "down") {
      throw new ConveyorError(Code.Unavailable, "the sink is down");
    }
    if (isLast && rows.some(({ n, part }) => n === this.poison?.n && !part)) {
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
