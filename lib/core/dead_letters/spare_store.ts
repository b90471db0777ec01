/**
 * The spares that this router holds for other routers. They lie in the file of its own dead letters:
 *
 *     ["s", lot, id, generation, part]     a part of a spare
 *     ["l", lot]                           the lot has a spare of each dead letter below this generation
 *
 * A lot is the set of spares of one store. A new generation of a spare is written before the old one is deleted.
 * So after a crash, the newest complete generation counts.
 */
import { kvValueBytesMax } from "../cluster/limits.ts";
import type { KvEntry } from "../cluster/store/kv.ts";
import {
  bytesOf,
  joinBytes,
  openRecord,
  readInteger,
  RecordError,
  recordKind,
  seal,
  unseal,
} from "../cluster/store/record.ts";
import type { ErasingKv, LetterWrite } from "./erasing_kv.ts";
import type { LetterWriter } from "./letter_writer.ts";

/** The copy of a dead letter. */
export interface Spare {
  readonly id: string;
  /** The generation that the dead letter has in its owner's store. */
  readonly generation: number;
  readonly bytes: Uint8Array;
}

export interface StoredSpare {
  readonly generation: number;
  readonly bytes: number;
}

export interface Lot {
  readonly spares: Map<string, StoredSpare>;
  /** The lot has a spare of each dead letter with a lower generation. */
  below: number;
}

export interface LotChange {
  readonly kept?: readonly Spare[];
  readonly deleted?: readonly string[];
  readonly below?: number;
}

const sparePrefix = "s", lotPrefix = "l";
/** The rest of a value has the size of the whole spare, and the seal. */
const partBytesMax = kvValueBytesMax - 128;

/** The caller makes one change of a lot at a time. */
export class SpareStore {
  readonly #kv: Pick<ErasingKv, "get">;
  readonly #writer: LetterWriter;
  readonly #lots: Map<string, Lot> = new Map();

  constructor(kv: Pick<ErasingKv, "get">, writer: LetterWriter) {
    this.#kv = kv;
    this.#writer = writer;
  }

  get lots(): ReadonlyMap<string, Readonly<Lot>> {
    return this.#lots;
  }

  /** Reads all spares. Resolves with the writes that delete damaged and unfinished ones, which their owners send again. */
  async load(
    list: (prefix: Deno.KvKey) => AsyncIterable<KvEntry>,
  ): Promise<LetterWrite[]> {
    for await (const { key, value } of list([lotPrefix])) {
      this.#lot(String(key[1])).below = decodeBelow(value);
    }
    const leftovers: LetterWrite[] = [];
    let run: Deno.KvKey[] = [];
    for await (const { key, value } of list([sparePrefix])) {
      const [, name, id, generation, part] = key as SpareKey;
      const lot = this.#lot(name), bytes = sizeIn(value);
      if (bytes === 0) {
        lot.below = 0;
        leftovers.push(belowWrite(name, 0), removal(key));
        continue;
      }
      const follows = run.length === part && isSameSpare(run[0] ?? key, key);
      if (!follows) leftovers.push(...run.splice(0).map(removal));
      run.push(key);
      if (run.length !== part + 1 || run.length !== partsOf(bytes)) continue;
      leftovers.push(...removals(name, id, lot.spares.get(id)));
      lot.spares.set(id, { generation, bytes });
      run = [];
    }
    return [...leftovers, ...run.map(removal)];
  }

  /** Resolves when the change is on the disk. A lot ends when it is empty and has a `below` of 0. */
  async change(name: string, change: LotChange): Promise<void> {
    const { kept = [], deleted = [], below } = change, lot = this.#lot(name);
    const writes: LetterWrite[] = [];
    for (const id of deleted) {
      writes.push(...removals(name, id, lot.spares.get(id)));
    }
    for (const spare of kept) {
      const old = lot.spares.get(spare.id);
      if (old?.generation === spare.generation) continue;
      writes.push(...partWrites(name, spare), ...removals(name, spare.id, old));
    }
    if (below !== undefined) writes.push(belowWrite(name, below));
    if (writes.length > 0) await this.#writer.write(writes);
    for (const id of deleted) lot.spares.delete(id);
    for (const { id, generation, bytes } of kept) {
      lot.spares.set(id, { generation, bytes: bytes.length });
    }
    lot.below = below ?? lot.below;
    if (lot.below === 0 && lot.spares.size === 0) this.#lots.delete(name);
  }

  /** RecordError if the spare is damaged. */
  async read(name: string, id: string): Promise<Uint8Array> {
    const { generation, bytes } = this.#lots.get(name)!.spares.get(id)!;
    const read: Uint8Array[] = [];
    for (let part = 0; part < partsOf(bytes); part++) {
      const key = [sparePrefix, name, id, generation, part];
      read.push(decodePart((await this.#kv.get(key)).value).data);
    }
    return joinBytes(read);
  }

  #lot(name: string): Lot {
    const lot = this.#lots.get(name) ?? { spares: new Map(), below: 0 };
    this.#lots.set(name, lot);
    return lot;
  }
}

type SpareKey = readonly [string, string, string, number, number];

function isSameSpare(one: Deno.KvKey, other: Deno.KvKey): boolean {
  return one.slice(0, -1).every((part, at) => part === other[at]);
}

function partsOf(bytes: number): number {
  return Math.ceil(bytes / partBytesMax);
}

function partWrites(
  name: string,
  { id, generation, bytes }: Spare,
): LetterWrite[] {
  return Array.from({ length: partsOf(bytes.length) }, (_, part) => {
    const own = bytes.subarray(part * partBytesMax, (part + 1) * partBytesMax);
    const record = openRecord(recordKind.sparePart, own.length + 16);
    return {
      key: [sparePrefix, name, id, generation, part],
      value: seal(record.uint64(bytes.length).bytes(own)),
    };
  });
}

function removals(
  name: string,
  id: string,
  spare: StoredSpare | undefined,
): LetterWrite[] {
  if (spare === undefined) return [];
  return Array.from(
    { length: partsOf(spare.bytes) },
    (_, part) => removal([sparePrefix, name, id, spare.generation, part]),
  );
}

function removal(key: Deno.KvKey): LetterWrite {
  return { key, value: undefined, erases: true };
}

function belowWrite(name: string, below: number): LetterWrite {
  const value = seal(openRecord(recordKind.spareLot).uint64(below));
  return { key: [lotPrefix, name], value: below > 0 ? value : undefined };
}

function decodePart(value: unknown): { bytes: number; data: Uint8Array } {
  return unseal(recordKind.sparePart, bytesOf(value), (read) => ({
    bytes: readInteger(read),
    data: read.bytes(),
  }));
}

function sizeIn(value: unknown): number {
  return zeroIfDamaged(() => decodePart(value).bytes);
}

function decodeBelow(value: unknown): number {
  return zeroIfDamaged(() =>
    unseal(recordKind.spareLot, bytesOf(value), readInteger)
  );
}

function zeroIfDamaged(decode: () => number): number {
  try {
    return decode();
  } catch (error) {
    if (error instanceof RecordError) return 0;
    throw error;
  }
}
