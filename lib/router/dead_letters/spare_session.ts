/**
 * Makes the lot at one holder equal to this router's dead letters. The session first compares both, and from then
 * on sends only changes. It ends with its first failure, because the holder may or may not have a failed call.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  KeepSparesRequest,
  SparePart,
} from "../../../proto/messages/dead_letters.ts";
import { sparesService } from "../../../proto/services.ts";
import { withTimeout } from "../../base/pause.ts";
import type { Asking, Peers } from "../hosting/placement/peers.ts";
import { portions } from "../../core/dead_letters/letter_reader.ts";
import type { Spare } from "../../core/dead_letters/spare_store.ts";
import type { StoreSpares } from "../../core/dead_letters/store_spares.ts";
import { lettersAtOnceMax } from "../../core/limits.ts";
import { spareCallMs, spareIdBytes } from "../limits.ts";
import type { Holder } from "./spare_rules.ts";

const { listSpares, keepSpares } = sparesService.methods;

export interface SpareSessionParts {
  readonly spares: StoreSpares;
  readonly peers: Pick<Peers, "call" | "stream">;
  readonly channels: Asking["channels"];
  /** The most bytes of spares or ids in one call. */
  readonly callBytesMax: number;
  readonly signal: AbortSignal;
}

export class SpareSession {
  /** The ids whose dead letters the holder lacks, or must delete. */
  readonly changed: Map<string, Spare | undefined> = new Map();
  readonly nodeId: number;
  /** If set, the next `send` calls the holder even without a change. */
  mustCall = false;
  readonly #parts: SpareSessionParts;
  readonly #id = crypto.randomUUID();
  #storeId = "";
  #below = 0;

  constructor(parts: SpareSessionParts, nodeId: number) {
    this.#parts = parts;
    this.nodeId = nodeId;
  }

  get holder(): Holder {
    return { nodeId: this.nodeId, storeId: this.#storeId, below: this.#below };
  }

  /** Finds the differences. The session must follow the store from before this call. */
  async compare(): Promise<void> {
    const { spares, peers } = this.#parts, there = new Map<string, number>();
    const request = { lot: spares.lot, session: this.#id };
    await withTimeout(spareCallMs, async (late) => {
      const signal = AbortSignal.any([late, this.#parts.signal]);
      const pages = peers.stream(this.nodeId, listSpares, request, signal);
      for await (const { storeId, ids, generations } of pages) {
        this.#storeId = storeId;
        for (const [at, id] of ids.entries()) there.set(id, generations[at]!);
      }
    });
    for await (const letters of spares.slices()) {
      for (const { id, body } of letters) {
        if (there.get(id) !== body.generation) this.changed.set(id, undefined);
        there.delete(id);
      }
    }
    for (const id of there.keys()) this.changed.set(id, undefined);
  }

  /** Resolves when the holder has all changes until now on its disk. */
  async send(): Promise<void> {
    const { spares: { index }, callBytesMax } = this.#parts;
    const changed = new Map(this.changed), { nextGeneration } = index;
    const ids = [...changed.keys()];
    this.changed.clear();
    if (this.mustCall) {
      this.mustCall = false;
      await this.#call({});
    }
    const deleted = ids.filter((id) => !index.get(id));
    // In this order, each call can say up to which generation the lot is whole.
    const kept = ids.flatMap((id) => index.get(id) ?? [])
      .sort((a, b) => a.body.generation - b.body.generation);
    while (deleted.length > 0) {
      const count = Math.ceil(callBytesMax / spareIdBytes);
      await this.#call({ deleted: deleted.splice(-count) });
    }
    let sent = 0;
    for (const some of portions(kept, lettersAtOnceMax)) {
      sent += some.length;
      const read = await Promise.all(
        some.map((each) =>
          changed.get(each.id) ?? this.#parts.spares.spareOf(each)
        ),
      );
      const calls = [
        ...inCalls(read.flatMap((each) => each ?? []), callBytesMax),
      ];
      const end = kept[sent]?.body.generation ?? nextGeneration;
      for (const [at, parts] of calls.entries()) {
        // The holder adopts each whole spare, and an owner that returns drops only those below this generation.
        const below = calls[at + 1]?.[0]?.generation ?? end;
        await this.#call({ parts, below });
      }
    }
    if (this.#below < nextGeneration) {
      await this.#call({ below: nextGeneration });
    }
  }

  async #call(change: MessageInit<KeepSparesRequest>): Promise<void> {
    const { peers, spares: { lot }, channels, signal } = this.#parts;
    await peers.call(
      this.nodeId,
      keepSpares,
      { ...change, lot, session: this.#id },
      { timeoutMs: spareCallMs, signal, ...channels && { channels } },
    );
    this.#below = Math.max(this.#below, change.below ?? 0);
  }
}

/** Cuts the spares into the parts of each call. A dead letter can be larger than a message. */
function* inCalls(
  spares: readonly Spare[],
  bytesMax: number,
): Generator<SparePart[], void, void> {
  let parts: SparePart[] = [];
  let room = bytesMax;
  for (const { id, generation, bytes } of spares) {
    for (let from = 0; from < bytes.length;) {
      const data = bytes.subarray(from, from + room);
      from += data.length;
      parts.push({ id, generation, data, continues: from < bytes.length });
      room -= data.length + spareIdBytes;
      if (room > 0) continue;
      yield parts;
      parts = [];
      room = bytesMax;
    }
  }
  if (parts.length > 0) yield parts;
}
