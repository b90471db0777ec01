/** Writes MySQL's binary JSON as the server prints it, and applies the edits of a partial update. */
import { Buffer } from "node:buffer";
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import { writeJsonString } from "../../../core/records/json/json_string.ts";
import { Bytes, DamagedBinlog, UnknownInBinlog } from "./bytes.ts";
import { decimalSize, Type } from "./table_map.ts";
import {
  doubleText,
  writeClock,
  writeDate,
  writeDecimal,
} from "./value_text.ts";

/** Levels of a JSON value. The server allows 100, so a deeper one is damaged. */
const mysqlJsonDepthMax = 200;

/** A value that is still binary. Containers have the types 0 to 3. */
interface Stored {
  readonly type: number;
  readonly input: Bytes;
}

/** An array, or an object with its keys in the server's order. */
interface Container {
  readonly keys: Bytes[] | undefined;
  readonly items: Node[];
}

type Node = Stored | Container;

const edit = { replace: 0, insert: 1, remove: 2 };
const pathStep =
  /\[(\d+|last(?:\s*-\s*\d+)?)\]|\.("(?:[^"\\]|\\.)*"|[^.[]+)/gsy;
/** No value prints more characters for each of its bytes. Damaged offsets could repeat a value without end. */
const growthMax = 16;

/** `edits` is the value of a partial update, and `document` then the value before it. */
export function writeJson(
  out: ByteWriter,
  document: Bytes,
  edits?: Bytes,
): void {
  const size = document.end - document.at + (edits ? edits.end - edits.at : 0);
  let root: Node = storedIn(document);
  while (edits?.hasMore) root = edited(root, edits);
  writeNode(out, root, 0, out.length + growthMax * (size + 4));
}

/** An empty value is what `insert ignore` stores in a column that refuses NULL. */
function storedIn(input: Bytes): Stored {
  return input.hasMore
    ? { type: input.uint(1), input }
    : { type: 4, input: new Bytes(new DataView(new ArrayBuffer(1))) };
}

function opened(node: Node): Container {
  if ("items" in node) return node;
  const { type, input } = node, { view, at: start, end } = input;
  if (type > 3) throw new DamagedBinlog("a JSON path leads into a scalar");
  const width = type & 1 ? 4 : 2, count = input.uint(width);
  const items: Node[] = [], keys = type < 2 ? [] as Bytes[] : undefined;
  input.skip(width);
  for (let n = 0; keys && n < count; n++) {
    const key = new Bytes(view, start + input.uint(width), end);
    keys.push(key.part(input.uint(2)));
  }
  for (let n = 0; n < count; n++) {
    const type = input.uint(1), isInline = type > 3 && type < width + 5;
    items.push({
      type,
      input: isInline
        ? input.part(width)
        : new Bytes(view, start + input.uint(width), end),
    });
  }
  return { keys, items };
}

function edited(root: Node, edits: Bytes): Container {
  const kind = edits.uint(1), path = edits.text(edits.packed());
  const value = kind === edit.remove
    ? []
    : [storedIn(edits.part(edits.packed()))];
  const steps = [...path.slice(1).matchAll(pathStep)];
  if (kind > edit.remove || `$${steps.map(([all]) => all).join("")}` !== path) {
    throw new UnknownInBinlog(`the edit ${kind} of the JSON path ${path}`);
  }
  const top = opened(root);
  let parent = top;
  for (const [n, [, index, name]] of steps.entries()) {
    const { keys, items } = parent, key = name ? keyOf(name) : undefined;
    const at = key && keys ? placeOf(key, keys) : indexOf(index, items);
    const isThere = at < items.length && (!key || order(keys![at]!, key) === 0);
    const isLast = n === steps.length - 1;
    const inserts = isLast && kind === edit.insert;
    if (!key !== !keys || !isThere && !inserts) {
      throw new DamagedBinlog(`a JSON value lacks the path ${path}`);
    }
    if (isLast) {
      const removed = inserts && !(key && isThere) ? 0 : 1;
      items.splice(at, removed, ...value);
      keys?.splice(at, removed, ...value.map(() => key!));
    } else parent = items[at] = opened(items[at]!);
  }
  if (steps.length === 0) throw new UnknownInBinlog("an edit of the JSON root");
  return top;
}

/** `last-2` counts from the end, and stops at the first item. */
function indexOf(step = "", { length }: readonly Node[]): number {
  if (!step.startsWith("last")) return Number(step);
  return Math.max(0, length - 1 - Number(step.split("-")[1] ?? 0));
}

function keyOf(name: string): Bytes {
  try {
    const key = new TextEncoder().encode(
      name[0] === '"' ? JSON.parse(name) : name,
    );
    return new Bytes(new DataView(key.buffer));
  } catch {
    throw new DamagedBinlog(`a JSON path has the key ${name}`);
  }
}

function placeOf(key: Bytes, keys: readonly Bytes[]): number {
  return keys.findLastIndex((each) => order(each, key) < 0) + 1;
}

/** Shorter keys come first. */
function order(a: Bytes, b: Bytes): number {
  const [x, y] = [a, b].map(({ view, at, end }) =>
    new Bytes(view, at, end).take()
  ) as [Uint8Array, Uint8Array];
  return x.length - y.length || Buffer.compare(x, y);
}

function writeNode(
  out: ByteWriter,
  node: Node,
  depth: number,
  endMax: number,
): void {
  if (depth > mysqlJsonDepthMax || out.length > endMax) {
    throw new DamagedBinlog("a JSON value contains itself");
  }
  if ("type" in node && node.type > 3) return writeScalar(out, node);
  const { keys, items } = opened(node);
  out.text(keys ? "{" : "[");
  for (let n = 0; n < items.length; n++) {
    if (n > 0) out.text(", ");
    if (keys) {
      writeJsonString(out, keys[n]!.view, keys[n]!.at, keys[n]!.end);
      out.text(": ");
    }
    writeNode(out, items[n]!, depth + 1, endMax);
  }
  out.text(keys ? "}" : "]");
}

function writeScalar(out: ByteWriter, { type, input }: Stored): void {
  const { view } = input;
  switch (type) {
    case 4:
      return void out.text(["null", "true", "false"][input.uint(1)] ?? bad());
    case 5:
      return void out.text(`${input.uint(2) << 16 >> 16}`);
    case 6:
      return void out.decimal(input.uint(2));
    case 7:
      return void out.text(`${input.uint(4) | 0}`);
    case 8:
      return void out.decimal(input.uint(4));
    case 9:
      return void out.text(`${BigInt.asIntN(64, input.uint64())}`);
    case 10:
      return void out.text(`${input.uint64()}`);
    case 11:
      return void out.text(jsonDouble(view.getFloat64(input.skip(8), true)));
    case 12:
      return writeJsonString(out, view, input.skip(lengthIn(input)), input.at);
    case 15:
      return writeOpaque(out, input.uint(1), input.part(lengthIn(input)));
  }
  throw new UnknownInBinlog(`the JSON type ${type}`);
}

function bad(): never {
  throw new DamagedBinlog("a JSON literal is not null, true or false");
}

function lengthIn(input: Bytes): number {
  for (let length = 0, unit = 1;; unit *= 128) {
    const byte = input.uint(1);
    length += (byte & 127) * unit;
    if (byte < 128) return length;
  }
}

/** The server uses an exponent below 1e-15, and for whole numbers from 1e15. */
function jsonDouble(value: number): string {
  const text = doubleText(value), size = Math.abs(value);
  if (size >= 1e-6 && size < 1e15 || size === 0 || size > 1 && value % 1) {
    return value % 1 ? text : `${text}.0`;
  }
  const [digits, exponent] = size.toExponential().split("e") as [
    string,
    string,
  ];
  const sign = value < 0 ? "-" : "", power = Number(exponent);
  return power < -15 || power > 0
    ? `${sign}${digits}e${power}`
    : `${sign}0.${"0".repeat(-power - 1)}${digits.replace(".", "")}`;
}

/** A value of SQL. Dates and times have the numbers of their older types. */
function writeOpaque(out: ByteWriter, type: number, input: Bytes): void {
  if (type === Type.Decimal) {
    const precision = input.uint(1), scale = input.uint(1);
    const start = input.skip(decimalSize(precision, scale));
    return writeDecimal(out, input.view, start, precision, scale);
  }
  const time = 11, datetime = 12, timestamp = 7;
  if (![Type.Date, time, datetime, timestamp].includes(type)) {
    const lines = input.take().toBase64().replace(/.{76}(?!$)/g, "$&\\n");
    return void out.text(`"base64:type${type}:${lines}"`);
  }
  const signed = BigInt.asIntN(64, input.uint64());
  const packed = signed < 0 ? -signed : signed, days = Number(packed >> 41n);
  const micros = Number(packed & 0xffffffn);
  out.text(signed < 0 ? '"-' : '"');
  if (type === time) writeClock(out, Number(packed >> 24n), micros, 6);
  else {
    writeDate(out, (days >> 5) / 13 | 0, (days >> 5) % 13, days & 31);
    const clock = Number(packed >> 24n & 0x1ffffn);
    if (type !== Type.Date) writeClock(out.text(" "), clock, micros, 6);
  }
  out.text('"');
}
