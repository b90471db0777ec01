/**
 * Sends the keys that arrive at this router to one other router, so that a crash costs only the latest ones.
 *
 *   Orders 1 to 900 arrive within 100 ms.   Their keys wait in the backlog.
 *   The pause ends.                         One call takes all 900 to the other router.
 *   That router is cut off for a minute.    The backlog grows, and is sent when the router answers again.
 *   It is cut off for a day.                The backlog is dropped. When the router answers, it fetches all keys.
 */
import { Buffer } from "node:buffer";
import type { GetKeysRequest } from "../../../../proto/messages/placement.ts";
import { pause } from "../../../base/pause.ts";
import { entryBytes } from "../../../core/dedupe/key_table.ts";
import { dedupeChunkKeys } from "../../../core/limits.ts";

/** New keys wait this long for further ones. */
const keyFeedPauseMs = 200;
/** The pause after a call has failed. */
const keyFeedRetryMs = 1_000;
/** Keys that wait for one router. Above this, that router must fetch all keys. */
export const keyBacklogBytesMax = 16 * 1024 * 1024;
/** The memory that a part of the backlog takes beside its entries. */
const partOverheadBytes = 200;

/** The calls to the other router. */
export interface FedRouter {
  /** Rejects if the keys must be sent again. */
  send(stage: GetKeysRequest, entries: Uint8Array): Promise<void>;
  /** Makes the router fetch all keys. Resolves with false if that has failed. */
  offerAll(): Promise<boolean>;
}

export class KeyFeed {
  readonly #router: FedRouter;
  readonly #closing = new AbortController();
  /** Each stage has one object as its name. */
  readonly #backlog: Map<GetKeysRequest, Uint8Array[]> = new Map();
  #bytes = 0;
  /** Whether the router lacks keys that are not in the backlog. A copy of all keys is costly, so it is offered once. */
  #gap: "none" | "open" | "offered" = "none";
  /** True if the latest call has failed. */
  #hasFailed = false;
  #feeding: Promise<void> | undefined;
  #offering: Promise<void> | undefined;

  constructor(router: FedRouter) {
    this.#router = router;
  }

  /** A part has at most `dedupeChunkKeys` entries. */
  add(stage: GetKeysRequest, part: Uint8Array): void {
    if (this.#bytes > keyBacklogBytesMax) {
      this.#backlog.clear();
      this.#bytes = 0;
      this.#gap = "open";
    }
    this.#backlog.getOrInsert(stage, []).push(part);
    this.#bytes += sizeOf([part]);
    this.#feeding ??= this.#feed();
  }

  /** Sends the backlog at once. The router fetches all keys only if it then lacks some. Never rejects. */
  async finish(): Promise<void> {
    await this.close();
    await this.#sendBacklog();
    if (this.#gap === "none" && this.#backlog.size === 0) return;
    await this.#router.offerAll();
  }

  /** Waits for the open calls. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#feeding;
    await this.#offering;
  }

  async #feed(): Promise<void> {
    const { signal } = this.#closing;
    do {
      await pause(this.#hasFailed ? keyFeedRetryMs : keyFeedPauseMs, signal);
      if (signal.aborted) return;
      await this.#sendBacklog();
      if (this.#gap === "open" && !this.#hasFailed) {
        this.#offering ??= this.#fillGap();
      }
    } while (this.#backlog.size > 0);
    this.#feeding = undefined;
  }

  async #fillGap(): Promise<void> {
    this.#gap = "offered";
    const isFetched = await this.#router.offerAll();
    if (isFetched && this.#gap === "offered") this.#gap = "none";
    this.#offering = undefined;
  }

  async #sendBacklog(): Promise<void> {
    await Promise.all(
      Array.from(
        this.#backlog,
        ([stage, parts]) =>
          this.#sendStage(stage, parts).catch(() => this.#hasFailed = true),
      ),
    );
  }

  /** A part leaves the backlog only after the answer. Parts that come meanwhile wait for the next pause. */
  async #sendStage(stage: GetKeysRequest, parts: Uint8Array[]): Promise<void> {
    for (let left = parts.length; left > 0;) {
      const { entries, count } = nextChunk(parts);
      await this.#router.send(stage, entries);
      this.#hasFailed = false;
      // The backlog was dropped meanwhile.
      if (this.#backlog.get(stage) !== parts) return;
      this.#bytes -= sizeOf(parts.splice(0, count));
      left -= count;
    }
    if (parts.length === 0) this.#backlog.delete(stage);
  }
}

function sizeOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length + partOverheadBytes, 0);
}

/** Joins the first `count` parts, which fit into one call. */
function nextChunk(
  parts: readonly Uint8Array[],
): { readonly entries: Uint8Array; readonly count: number } {
  let length = 0;
  let count = 0;
  for (const part of parts) {
    if (length + part.length > dedupeChunkKeys * entryBytes) break;
    length += part.length;
    count++;
  }
  return { entries: Buffer.concat(parts.slice(0, count), length), count };
}
