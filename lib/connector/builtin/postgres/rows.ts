/**
 * Finds the value of each column in the records of a batch, and copies the values of a column into
 * one parameter. A value is a range of JSON text, usually in the payload itself.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { BatchView } from "../../../data/batch_view.ts";
import { ByteWriter } from "../../../data/byte_writer.ts";
import { fieldJson, scanPayload } from "../../../data/field.ts";
import { JsonFlag, JsonParts, scanJson } from "../../../data/json_scan.ts";
import { encodingFault } from "../../parts/write_encoded.ts";
import { nullMark, type Parameter, separator } from "./inserts.ts";
import type { Column, Table } from "./table.ts";

/** The payload, or a member of it that is on the path of a column. */
class Member {
  readonly name: string;
  readonly nameBytes: ByteWriter;
  /** The columns that get this value, and those that get a part of it. */
  readonly columns: Column[] = [];
  readonly innerColumns: Column[] = [];
  readonly members: Member[] = [];
  /** The same members, by `bucketOf` their names. */
  readonly buckets: (Member[] | undefined)[] = [];
  /** The range of the value in the current record. The end is 0 if the value is missing. */
  start = 0;
  end = 0;

  constructor(name: string) {
    this.name = name;
    this.nameBytes = new ByteWriter().text(name);
  }

  add(column: Column, [name, ...rest]: readonly string[]): void {
    if (name === undefined) return void this.columns.push(column);
    this.innerColumns.push(column);
    let member = this.named(name);
    if (!member) {
      this.members.push(member = new Member(name));
      const { view, length } = member.nameBytes;
      (this.buckets[bucketOf(view, 0, length)] ??= []).push(member);
    }
    member.add(column, rest);
  }

  named(name: unknown): Member | undefined {
    return this.members.find((member) => member.name === name);
  }

  /** As `named`, for a name without escapes. */
  namedAt(view: DataView, start: number, end: number): Member | undefined {
    const bucket = this.buckets[bucketOf(view, start, end)];
    for (let k = 0; bucket && k < bucket.length; k++) {
      if (equals(bucket[k]!.nameBytes, view, start, end)) return bucket[k];
    }
  }
}

/** The paths of a table are arranged once. */
const payloads = new WeakMap<Table, Member>();

function payloadOf(table: Table): Member {
  const payload = new Member("");
  for (const column of table.columns) {
    if (column.jsonPath) payload.add(column, column.jsonPath);
  }
  return payload;
}

const char = { quote: 34, array: 91, backslash: 92, n: 110, object: 123 };

export class Rows {
  readonly table: Table;
  /** The indexes of the records that are rows, and the reasons why the others are not. */
  readonly accepted: number[] = [];
  readonly refusals: Map<number, Error> = new Map();
  readonly #batch: BatchView;
  readonly #parts = new JsonParts();
  /** The JSON of values that are not copied from a payload. */
  readonly #made = new ByteWriter();
  /**
   * For each column and record, the start and the end of the value. The end is 0 for a missing
   * value, and negative for a value in `#made`.
   */
  readonly #cells: Int32Array;
  /** For each record, the bits of `JsonFlag`. */
  readonly #flags: Uint8Array;
  #hasValue = false;

  constructor(batch: BatchView, table: Table) {
    this.table = table;
    this.#batch = batch;
    this.#cells = new Int32Array(2 * batch.count * table.columns.length);
    this.#flags = new Uint8Array(batch.count);
    const payload = payloads.get(table) ?? payloadOf(table);
    payloads.set(table, payload);
    const others = table.columns.filter(({ jsonPath }) => !jsonPath);
    for (let i = 0; i < batch.count; i++) {
      try {
        this.#read(i, payload, others);
        this.accepted.push(i);
      } catch (error) {
        this.refusals.set(i, encodingFault(error));
      }
    }
  }

  /** The parameters of each statement for these records, in order. Their bytes are in `out`. */
  statements(indexes: readonly number[], out: ByteWriter): Parameter[][] {
    return this.#runs(indexes).map((run) =>
      this.table.columns
        .filter((column) => run.some((i) => this.#has(column, i)))
        .map((column) =>
          this.#parameter(column, run, column.input, out) ??
            this.#parameter(column, run, "member", out)!
        )
    );
  }

  #read(i: number, payload: Member, others: readonly Column[]): void {
    const batch = this.#batch;
    const { name, columns } = this.table;
    this.#hasValue = false;
    if (others.length < columns.length) {
      const flags = this.#flags[i] = scanPayload(batch, i, this.#parts);
      payload.start = batch.payloads.starts[i]!;
      payload.end = batch.payloads.ends[i]!;
      while (batch.bytes[payload.start]! <= 32) payload.start++;
      while (batch.bytes[payload.end - 1]! <= 32) payload.end--;
      this.#take(payload, i);
      if (payload.members.length > 0) this.#enter(payload, i, flags);
    }
    this.#readFields(others, i);
    if (this.#hasValue) return;
    throw new ConveyorError(
      Code.InvalidArgument,
      `The record must have a value for a column of ${name}: ${
        columns.map(({ name }) => name).join(", ")
      }`,
    );
  }

  /** Reads the members of a value that was just scanned. Of a repeated name, the last one counts. */
  #enter(outer: Member, i: number, flags: number): void {
    if (flags & JsonFlag.Array) return this.#readFields(outer.innerColumns, i);
    const { view } = this.#batch;
    const parts = this.#parts;
    const { members } = outer;
    for (let k = 0; k < members.length; k++) members[k]!.end = 0;
    for (let k = 0; k < parts.count; k++) {
      const start = parts.nameStarts[k]!, end = parts.nameEnds[k]!;
      const member = flags & JsonFlag.Escapes && hasEscape(view, start, end)
        ? outer.named(fieldJson(this.#batch, start - 1, end + 1))
        : outer.namedAt(view, start, end);
      if (!member) continue;
      member.start = parts.valueStarts[k]!;
      member.end = parts.valueEnds[k]!;
    }
    for (let k = 0; k < members.length; k++) {
      const member = members[k]!;
      if (member.end === 0) continue;
      this.#take(member, i);
      if (member.members.length === 0) continue;
      this.#enter(member, i, scanJson(view, member.start, member.end, parts));
    }
  }

  #take({ columns, start, end }: Member, i: number): void {
    for (let k = 0; k < columns.length; k++) {
      const column = columns[k]!;
      if (this.#fits(column, i, start, end)) this.#set(column, i, start, end);
      else this.#make(column, i, fieldJson(this.#batch, start, end));
    }
  }

  /** An integer column takes 7.0 only as 7, and a text column gets JSON without white space. */
  #fits(column: Column, i: number, start: number, end: number): boolean {
    const { view } = this.#batch;
    const first = view.getUint8(start);
    if (first === char.quote || column.keepsSpelling) return true;
    const isNested = first === char.object || first === char.array;
    if (isNested && !(column.isArray && isFlat(view, start, end))) return false;
    return !(this.#flags[i]! & JsonFlag.OddNumbers) ||
      isInteger(view, start, end) ||
      !(scanJson(view, start, end) & JsonFlag.OddNumbers);
  }

  #readFields(columns: readonly Column[], i: number): void {
    for (const column of columns) {
      this.#make(column, i, column.field?.(this.#batch, i));
    }
  }

  #make(column: Column, i: number, value: unknown): void {
    if (value === undefined) return;
    const start = this.#made.length;
    const json = JSON.stringify(value);
    if (json.includes("\\")) this.#flags[i]! |= JsonFlag.Escapes;
    this.#set(column, i, start, -this.#made.text(json).length);
  }

  #set(column: Column, i: number, start: number, end: number): void {
    const cell = this.#cell(column, i);
    this.#cells[cell] = start;
    this.#cells[cell + 1] = end;
    this.#hasValue = true;
  }

  #cell({ index }: Column, i: number): number {
    return 2 * (index * this.#batch.count + i);
  }

  #has(column: Column, i: number): boolean {
    return this.#cells[this.#cell(column, i) + 1] !== 0;
  }

  /** Splits rows into statements. A statement has one list of columns, and updates no row twice. */
  #runs(indexes: readonly number[]): number[][] {
    const { columns, key, onConflict } = this.table;
    const updates = onConflict === "update";
    // In other columns a missing value is the same as null.
    const shape = columns.filter(({ hasDefault }) => updates || hasDefault);
    const keyColumns = columns.filter(({ name }) => key.includes(name));
    const hashes = new Set<number>();
    const runs: number[][] = [];
    let run: number[] | undefined;
    for (const i of indexes) {
      const hash = updates ? this.#hash(keyColumns, i) : 0;
      if (!run || hashes.has(hash) || !this.#areAlike(shape, run[0]!, i)) {
        runs.push(run = []);
        hashes.clear();
      }
      run.push(i);
      if (updates) hashes.add(hash);
    }
    return runs;
  }

  #areAlike(columns: readonly Column[], a: number, b: number): boolean {
    for (const column of columns) {
      if (this.#has(column, a) !== this.#has(column, b)) return false;
    }
    return true;
  }

  /** If two keys have the same hash, they only cost one more statement. */
  #hash(columns: readonly Column[], i: number): number {
    let hash = 0;
    for (const column of columns) {
      const cell = this.#cell(column, i);
      const end = this.#cells[cell + 1]!;
      const { view } = end < 0 ? this.#made : this.#batch;
      hash = hashOf(view, this.#cells[cell]!, Math.abs(end), hash + 1);
    }
    return hash;
  }

  /** Undefined if the values cannot be sent as text. JSON escapes the marks, so it always fits. */
  #parameter(
    column: Column,
    run: readonly number[],
    input: Column["input"],
    out: ByteWriter,
  ): Parameter | undefined {
    const from = out.length;
    const cells = this.#cells;
    for (let k = 0; k < run.length; k++) {
      const i = run[k]!;
      const cell = this.#cell(column, i);
      const source = cells[cell + 1]! < 0 ? this.#made : this.#batch;
      const { view } = source;
      const start = cells[cell]!, end = Math.abs(cells[cell + 1]!);
      const first = end === 0 ? char.n : view.getUint8(start);
      if (k > 0) out.byte(separator);
      if (first === char.n) out.byte(nullMark);
      else if (first !== char.quote || input !== "text") {
        out.range(view, start, end);
      } else if (
        this.#flags[i]! & JsonFlag.Escapes && hasEscape(view, start, end)
      ) {
        const text = fieldJson(source, start, end) as string;
        if (marks.test(text) || !text.isWellFormed()) return undefined;
        out.text(text);
      } else out.range(view, start + 1, end - 1);
    }
    return {
      column,
      input,
      count: run.length,
      bytes: out.bytes.subarray(from, out.length),
    };
  }
}

const marks = new RegExp(`[${String.fromCharCode(0, separator, nullMark)}]`);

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

function hashOf(
  view: DataView,
  start: number,
  end: number,
  hash: number,
): number {
  for (let at = start; at < end; at++) {
    hash = Math.imul(hash ^ view.getUint8(at), 0x01000193);
  }
  return hash;
}

function hasEscape(view: DataView, at: number, end: number): boolean {
  while (at < end && view.getUint8(at) !== char.backslash) at++;
  return at < end;
}

/** True if the JSON certainly has no object. */
function isFlat(view: DataView, at: number, end: number): boolean {
  while (at < end && view.getUint8(at) !== char.object) at++;
  return at === end;
}

/** True for only digits after the first byte, except for -0. */
function isInteger(view: DataView, start: number, end: number): boolean {
  let at = start + 1;
  while (at < end && view.getUint8(at) - 48 >>> 0 <= 9) at++;
  return at === end && (end - start !== 2 || view.getUint16(start) !== 0x2d30);
}
