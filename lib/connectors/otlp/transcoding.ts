/**
 * Converts OTLP between protobuf and its JSON, which has ids as hex, int64 as text and enums as
 * numbers. Both directions skip unknown fields, as OTLP demands, and throw a Misfit or a WireError.
 */
import { WireReader } from "../../../proto/wire.ts";
import { ByteWriter } from "../../core/records/byte_writer.ts";
import { valueDepthMax } from "../shared/formats/limits.ts";
import { Misfit } from "../shared/formats/misfit.ts";
import {
  booleanOf,
  bytesOf,
  floatOf,
  integerOf,
  listOf,
  membersOf,
  writeIeee,
  writeVarint,
  writeZigzag,
} from "../shared/formats/typed_values.ts";
import type { NoteBroken } from "./broken_text.ts";
import { anyValue, type Field, type Message } from "./messages.ts";

/** Values of a message that is decoded at once. A message with more is refused. */
const otlpValuesMax = 4_000_000;

/** A message as the JSON of OTLP has it. */
export type Tree = { [jsonName: string]: unknown };

/** With `keepsItems`, each span, log record and data point stays a view of its bytes. */
export function decode(
  message: Message,
  bytes: Uint8Array,
  keepsItems = false,
): Tree {
  return new Decoder(bytes, keepsItems).message(message, {}, 0);
}

class Decoder extends WireReader {
  readonly #keepsItems: boolean;
  #values = 0;

  constructor(bytes: Uint8Array, keepsItems: boolean) {
    super(bytes);
    this.#keepsItems = keepsItems;
  }

  /** Merges the fields up to `end` into the tree. */
  message(message: Message, tree: Tree, depth: number): Tree {
    if (message === anyValue && ++depth > valueDepthMax) throw tooDeep();
    let chosen = false;
    while (this.pos < this.end) {
      const tag = this.tag(), field = message.byNumber[tag >>> 3];
      if (field === undefined) {
        this.skip(tag & 7, tag >>> 3);
        continue;
      }
      if (field.label === "oneof") {
        if (chosen) clearOthers(message, field, tree);
        chosen = true;
      }
      try {
        this.#field(field, tag & 7, tree, depth);
      } catch (error) {
        throw depth > 0 ? error : Misfit.at(field.jsonName, error);
      }
    }
    return tree;
  }

  #field(field: Field, wireType: number, tree: Tree, depth: number): void {
    const name = field.jsonName;
    const list = field.isList && (tree[name] ??= []) as unknown[];
    if (wireType === field.wireType) {
      if (list) list.push(this.#value(field, undefined, depth));
      else tree[name] = this.#value(field, tree[name] as Tree, depth);
    } else if (list && wireType === 2) {
      const { end } = this;
      for (this.end = this.delimited(); this.pos < this.end;) {
        list.push(this.#value(field, undefined, depth));
      }
      this.end = end;
    } else throw Misfit.of(`must have wire type ${field.wireType}`, wireType);
  }

  #value(field: Field, earlier: Tree | undefined, depth: number): unknown {
    if (++this.#values > otlpValuesMax) {
      throw new Misfit(`is beyond the limit of ${otlpValuesMax} values`);
    }
    switch (field.type) {
      case "string":
        return this.string();
      case "message": {
        if (this.#keepsItems && field.label === "items") return this.bytes();
        const { end } = this;
        this.end = this.delimited();
        const tree = this.message(field.message!, earlier ?? {}, depth);
        this.end = end;
        return tree;
      }
      case "bool":
        return this.bool();
      case "enum":
        return this.int32();
      case "uint32":
        return this.uint32();
      case "sint32": {
        const zigzag = this.uint32();
        return zigzag >>> 1 ^ -(zigzag & 1);
      }
      case "fixed32":
        return this.fixed32();
      case "int64":
        return `${this.int64()}`;
      case "uint64":
        return `${this.uint64()}`;
      case "time":
      case "fixed64":
        return `${this.#fixed64()}`;
      case "sfixed64":
        return `${BigInt.asIntN(64, this.#fixed64())}`;
      case "double": {
        const value = this.double();
        if (Object.is(value, -0)) return "-0";
        return Number.isFinite(value) ? value : `${value}`;
      }
      case "bytes":
        return this.bytes().toBase64();
      case "traceId":
      case "spanId":
        return this.bytes().toHex();
    }
  }

  #fixed64(): bigint {
    return BigInt(this.fixed32()) | BigInt(this.fixed32()) << 32n;
  }
}

/** The last member of a oneof wins. */
function clearOthers({ fields }: Message, last: Field, tree: Tree): void {
  for (const field of fields) {
    if (field.label === "oneof" && field !== last) delete tree[field.jsonName];
  }
}

function tooDeep(): Misfit {
  return new Misfit(`has more than ${valueDepthMax} levels`);
}

/**
 * `json` is a result of `exactJson`. As the Collector does, this also reads names in snake_case and
 * the names of enums, which OTLP forbids. To ignore them would lose the data in silence.
 */
export function encode(
  message: Message,
  json: unknown,
  note?: NoteBroken,
): Uint8Array {
  const out = new ByteWriter();
  writeMessage(out, message, json, 0, note);
  return out.written;
}

function writeMessage(
  out: ByteWriter,
  message: Message,
  json: unknown,
  depth: number,
  note: NoteBroken | undefined,
): void {
  if (message === anyValue && ++depth > valueDepthMax) throw tooDeep();
  const members = membersOf(json);
  for (const field of message.fields) {
    const value = members[field.jsonName] ?? members[field.name];
    if (value === undefined || value === null) continue;
    try {
      writeField(out, field, value, depth, note);
    } catch (error) {
      throw depth > 1 ? error : Misfit.at(field.jsonName, error);
    }
  }
}

function writeField(
  out: ByteWriter,
  field: Field,
  value: unknown,
  depth: number,
  note: NoteBroken | undefined,
): void {
  const tag = field.number << 3 | field.wireType;
  if (field.wireType === 2) {
    for (const each of field.isList ? listOf(value) : [value]) {
      const start = out.open(tag);
      writeValue(out, field, each, depth, note);
      out.close(start);
    }
  } else if (field.isList) {
    const start = out.open(field.number << 3 | 2);
    for (const each of listOf(value)) writeValue(out, field, each, depth, note);
    out.close(start);
  } else writeValue(out.varint(tag), field, value, depth, note);
}

function writeValue(
  out: ByteWriter,
  { type, message, names, jsonName }: Field,
  value: unknown,
  depth: number,
  note: NoteBroken | undefined,
): void {
  switch (type) {
    case "message":
      return writeMessage(out, message!, value, depth, note);
    case "string":
      // An SDK that cuts a long text can leave half a character. That must not cost the request.
      if (typeof value !== "string") throw Misfit.of("must be a text", value);
      if (!value.isWellFormed()) note?.(jsonName);
      return void out.text(value);
    case "bool":
      return void out.byte(Number(booleanOf(value)));
    case "enum": {
      const name = String(value).split("_").at(-1)!.toLowerCase();
      const named = names!.indexOf(name);
      return writeVarint(out, named < 0 ? integerOf(value, 32) : named);
    }
    case "uint32":
      return writeVarint(out, integerOf(value, 32, true));
    case "sint32":
      return writeZigzag(out, integerOf(value, 32));
    case "int64":
    case "uint64":
      return writeVarint(out, integerOf(value, 64, type === "uint64"));
    case "fixed32":
      return writeFixed(out, integerOf(value, 32, true), 4);
    case "time":
    case "fixed64":
    case "sfixed64":
      return writeFixed(out, integerOf(value, 64, type !== "sfixed64"), 8);
    case "double":
      return writeIeee(out, floatOf(value, 64), 64);
    case "bytes":
      return void out.raw(bytesOf(
        typeof value === "string"
          ? value.replaceAll("-", "+").replaceAll("_", "/")
          : value,
      ));
    case "traceId":
    case "spanId":
      return void out.raw(idOf(value, type === "traceId" ? 32 : 16));
  }
}

function writeFixed(
  out: ByteWriter,
  value: number | bigint,
  bytes: 4 | 8,
): void {
  out.reserve(8);
  out.view.setBigUint64(out.length, BigInt(value), true);
  out.length += bytes;
}

function idOf(value: unknown, digits: number): Uint8Array {
  const isId = typeof value === "string" &&
    (value === "" || value.length === digits && /^[\da-f]+$/i.test(value));
  if (isId) return Uint8Array.fromHex(value);
  throw Misfit.of(`must be ${digits} hex digits, not Base64`, value);
}
