/** Arranges the paths of a table's columns as a tree, which finds a field by the bytes of its name. */
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { warnedNameCharsMax, warnedNamesMax } from "../limits.ts";
import type { Column, Table } from "./table.ts";

/** The paths of a table are arranged once. */
const payloads = new WeakMap<Table, Member>();

export function payloadOf(table: Table): Member {
  let payload = payloads.get(table);
  if (payload) return payload;
  payloads.set(table, payload = new Member(""));
  for (const column of table.columns) {
    if (column.jsonPath) payload.add(column, column.jsonPath);
  }
  return payload;
}

/** The payload, or a member of it. */
export class Member {
  readonly name: string;
  readonly nameBytes: ByteWriter;
  /** The position that the name means in an array, or -1. */
  readonly position: number;
  /** The columns that get this value, and those that get a part of it. */
  readonly columns: Column[] = [];
  readonly innerColumns: Column[] = [];
  /** The members that are on the path of a column. */
  readonly members: Member[] = [];
  /** True if each of them can be an element of an array. */
  hasOnlyPositions = true;
  /** A stray is on no path. Its twin is the member with its alias, or the only one whose name differs just in case. */
  isStray = false;
  twin: Member | undefined = undefined;
  /** The stray of the current record that has this member as its twin. Null if there are several. */
  claimant: Member | null | undefined = undefined;
  /** The range of the value in the current record. The end is 0 if the value is missing. */
  start = 0;
  end = 0;
  /** Members and strays, by name and by `bucketOf` the name. */
  readonly #names = new Map<string, Member>();
  readonly #buckets: (Member[] | undefined)[] = [];
  /** The members by their names in lower case. Null if several have the name. */
  readonly #folded = new Map<string, Member | null>();

  constructor(name: string) {
    this.name = name;
    this.nameBytes = new ByteWriter().text(name);
    this.position = /^(0|[1-9]\d{0,8})$/.test(name) ? Number(name) : -1;
  }

  /** The name of the field that has given the current value. */
  get field(): string {
    const { claimant } = this;
    return claimant?.start === this.start ? claimant.name : this.name;
  }

  add(column: Column, [name, ...rest]: readonly string[]): void {
    if (name === undefined) return void this.columns.push(column);
    this.innerColumns.push(column);
    let member = this.named(name);
    if (!member) {
      this.members.push(member = new Member(name));
      this.hasOnlyPositions &&= member.position >= 0;
      this.#keep(member);
      const folded = name.toLowerCase();
      this.#folded.set(folded, this.#folded.has(folded) ? null : member);
    }
    member.add(column, rest);
  }

  /** Makes the member for a name that `named` does not know. It is kept for the next records. */
  stray(name: string, aliases: readonly string[] = []): Member {
    const stray = new Member(name);
    stray.isStray = true;
    const aliased = aliases.map((alias) => this.named(alias))
      .find((member) => member && !member.isStray);
    stray.twin = aliased ?? this.#folded.get(name.toLowerCase()) ?? undefined;
    const hasRoom = this.#names.size < this.members.length + warnedNamesMax;
    if (aliased || hasRoom && name.length <= warnedNameCharsMax) {
      this.#keep(stray);
    }
    return stray;
  }

  named(name: string): Member | undefined {
    return this.#names.get(name);
  }

  /** As `named`, for a name without escapes. */
  namedAt(view: DataView, start: number, end: number): Member | undefined {
    const bucket = this.#buckets[bucketOf(view, start, end)];
    for (let k = 0; bucket && k < bucket.length; k++) {
      if (equals(bucket[k]!.nameBytes, view, start, end)) return bucket[k];
    }
  }

  #keep(member: Member): void {
    const { view, length } = member.nameBytes;
    this.#names.set(member.name, member);
    (this.#buckets[bucketOf(view, 0, length)] ??= []).push(member);
  }
}

/**
 * Each of the first `count` strays gives its value to its twin, unless another field of the record could
 * also be meant. `onUnknown` gets the other strays.
 */
export function placeStrays(
  strays: readonly Member[],
  count: number,
  onUnknown: (stray: Member) => void,
): void {
  for (let k = 0; k < count; k++) {
    const { twin } = strays[k]!;
    if (twin) twin.claimant = twin.end === 0 ? undefined : null;
  }
  for (let k = 0; k < count; k++) {
    const stray = strays[k]!, { twin } = stray;
    if (!twin || twin.claimant === stray) continue;
    twin.claimant = twin.claimant === undefined ? stray : null;
  }
  for (let k = 0; k < count; k++) {
    const stray = strays[k]!, { twin } = stray;
    if (twin?.claimant === stray) {
      twin.start = stray.start;
      twin.end = stray.end;
    } else onUnknown(stray);
  }
}

/** A number below 256 from the length and the last two bytes of a name. */
function bucketOf(view: DataView, start: number, end: number): number {
  const size = end - start;
  return size < 2
    ? size
    : Math.imul(view.getUint16(end - 2) + (size << 16), 0x61c88647) >>> 24;
}

function equals(
  { view: name, length }: ByteWriter,
  view: DataView,
  start: number,
  end: number,
): boolean {
  if (length !== end - start) return false;
  let k = 0;
  while (k + 4 <= length && name.getInt32(k) === view.getInt32(start + k)) {
    k += 4;
  }
  while (k < length && name.getUint8(k) === view.getUint8(start + k)) k++;
  return k === length;
}
