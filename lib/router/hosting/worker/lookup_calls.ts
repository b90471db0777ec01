/**
 * Answers the calls of a lookup stage with a driver. The driver gets each key of a batch once, unless its
 * answer is in the cache. The cache is here, because the router does not read payloads for it.
 */
import { LookupStatus } from "../../../../proto/messages/lookup.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { fieldNamed, type RecordField } from "../../../core/records/field.ts";
import { LookupCache } from "../../../core/flow/calls/lookup_cache.ts";
import type { LookupSettings } from "../../../core/topology/types.ts";
import type { WriteCall } from "../../../connectors/shared/contract/contract.ts";
import type {
  Finder,
  Found,
} from "../../../connectors/shared/lookup/lookup_contract.ts";
import { encodingFault } from "../../../connectors/shared/sink/write_encoded.ts";
import { lookupRowBytesMax } from "./limits.ts";

/** The fields of a LookupResponse after its id. */
type Outcome = Uint8Array;

const missed = new WireWriter().uint32(0x10).uint32(LookupStatus.NotFound)
  .finish();

export class LookupCalls {
  readonly #finder: Finder;
  readonly #settings: LookupSettings;
  readonly #fields: readonly RecordField[];
  readonly #cache: LookupCache | undefined;
  readonly #hide: (message: string) => string;

  /** `hide` takes secrets out of errors, because dead letters keep them. */
  constructor(
    finder: Finder,
    settings: LookupSettings,
    hide: (message: string) => string,
  ) {
    const { keyFields, cache } = this.#settings = settings;
    this.#finder = finder;
    this.#fields = keyFields.map((name) => fieldNamed(name)!);
    this.#cache = cache && new LookupCache(cache.entriesMax, cache.ttlMs);
    this.#hide = hide;
  }

  /** Resolves with a serialized BatchLookupResponse. */
  async answer(batch: BatchView, call: WriteCall): Promise<Uint8Array> {
    const nowMs = systemClock.monotonicMs();
    const outcomes = new Array<Outcome>(batch.count);
    const asked = new Map<string, { key: unknown[]; records: number[] }>();
    for (let i = 0; i < batch.count; i++) {
      try {
        const key = this.#fields.map((field) => field(batch, i) ?? null);
        const id = JSON.stringify(key), known = this.#cache?.get(id, nowMs);
        if (known) outcomes[i] = known === "miss" ? missed : known;
        else if (asked.has(id)) asked.get(id)!.records.push(i);
        else asked.set(id, { key, records: [i] });
      } catch (error) {
        outcomes[i] = this.#failed(encodingFault(error));
      }
    }
    const keys = Array.from(asked.values(), ({ key }) => key);
    const found = keys.length > 0 ? await this.#finder.find(keys, call) : [];
    let k = 0;
    for (const [id, { records }] of asked) {
      const outcome = this.#learn(id, found[k++], nowMs);
      for (const i of records) outcomes[i] = outcome;
    }
    const response = new WireWriter(64 * batch.count);
    outcomes.forEach((outcome, i) => {
      const { sourceId, partition, sequenceNumber } = batch.id(i);
      response.uint32(0x12).fork().uint32(0x0a).fork()
        .uint32(0x0a).string(sourceId).uint32(0x10).uint32(partition)
        .uint32(0x18).uint64(sequenceNumber).ldelim().raw(outcome).ldelim();
    });
    // cached_records: only the keys that the driver got count against a rate.
    return response.uint32(0xa0).uint32(batch.count - keys.length).finish();
  }

  close(): void | Promise<void> {
    return this.#finder.close();
  }

  #learn(id: string, found: Found, nowMs: number): Outcome {
    if (found instanceof Error) return this.#failed(found);
    if (found === undefined) {
      // If a miss is a failure, the retry must ask the database again.
      if (this.#settings.onMiss !== "error") {
        this.#cache?.set(id, "miss", nowMs);
      }
      return missed;
    }
    const row = new WireWriter().uint32(0x10).uint32(LookupStatus.Found);
    for (const [name, text] of found) {
      if (text === null) continue;
      row.uint32(0x1a).fork().uint32(0x0a).string(name).uint32(0x12)
        .string(text).ldelim();
    }
    const outcome = row.finish();
    if (outcome.length > lookupRowBytesMax) {
      return this.#failed(
        new ConveyorError(
          Code.InvalidArgument,
          `The row of a lookup must have at most ${lookupRowBytesMax} bytes, found ${outcome.length}. Select fewer columns`,
        ),
      );
    }
    this.#cache?.set(id, outcome, nowMs);
    return outcome;
  }

  #failed(error: Error): Outcome {
    return new WireWriter().uint32(0x10).uint32(LookupStatus.Error)
      .uint32(0x22).string(this.#hide(messageOf(error))).finish();
  }
}
