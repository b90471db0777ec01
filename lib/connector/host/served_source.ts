/** An open source that takes serialized requests. */
import type { Log } from "../../base/log.ts";
import { CursorPulls } from "../kit/cursor_pulls.ts";
import type { CursorStore } from "../cursor/cursor_store.ts";
import { sourceHandlers, sourceService } from "../kit/source_service.ts";
import type { Listener } from "../contract.ts";
import type { Reader } from "../record_contract.ts";
import { Deliveries } from "./deliveries.ts";
import type { Sharing } from "./worker_calls.ts";

const { pullRecords, acknowledge } = sourceService.methods;

export class ServedSource {
  readonly #open: Reader | Listener;
  readonly #numbered: CursorPulls | Deliveries;
  readonly #handlers: ReturnType<typeof sourceHandlers>;

  constructor(open: Reader | Listener, cursors: CursorStore, log: Log) {
    this.#open = open;
    this.#numbered = "listen" in open ? new Deliveries(open) : new CursorPulls(
      {
        sharesCursors: false,
        read: (start) => open.read(start),
        stored: (partition, cursor) => open.stored?.(partition, cursor),
      },
      cursors,
      (reason) => log.warn("Cannot save the cursor of a source", { reason }),
    );
    this.#handlers = sourceHandlers({
      id: "",
      source: this.#numbered,
      // The request of the router has the limit.
      messageBytesMax: Infinity,
      report: (_where, reason) => log.error("Record rejected", { reason }),
    });
  }

  async sharing(): Promise<Sharing> {
    return "listen" in this.#open
      ? "local"
      : await this.#open.partitions?.() ?? 1;
  }

  async *pull(
    bytes: Uint8Array,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const request = pullRecords.request.decode(bytes);
    const call = { signal, metadata: {}, peer: "" };
    for await (const batch of this.#handlers.pullRecords!(request, call)) {
      yield pullRecords.response.encode(batch);
    }
  }

  async acknowledge(
    bytes: Uint8Array,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const request = acknowledge.request.decode(bytes);
    const call = { signal, metadata: {}, peer: "" };
    return acknowledge.response.encode(
      await this.#handlers.acknowledge!(request, call),
    );
  }

  async close(): Promise<void> {
    await this.#numbered.close();
    await this.#open.close?.();
  }
}
