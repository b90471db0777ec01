/**
 * Turns the records of a table into a block, for a database whose rows arrive as JSON. That happens after `types`, so
 * this file has no rule about values. If a block could not bring back each payload byte for byte, the records stay.
 *
 *   values of a column     cells
 *   7, null, 1e+21         7, \N, 1e+21
 *   "say \"hi\"\n"         say "hi"\n
 *   7, "n/a"               none, because the column of a block has one form
 *   "\u0000", {"a":1}      none
 */
import { isUtf8 } from "node:buffer";
import type { BatchBuilder } from "../../../../core/records/batch_builder.ts";
import type {
  Block,
  BlockBuilder,
} from "../../../../core/records/blocks/block.ts";
import {
  type ByteWriter,
  constant,
} from "../../../../core/records/byte_writer.ts";
import type { CellForm } from "../../../../core/records/cell_json.ts";
import { isPlainWord } from "../../../../core/records/json/json_string.ts";
import type {
  TypedColumn,
  TypedShape,
} from "../../column_types/block_types.ts";
import {
  type ByType,
  type DataType,
  entryFor,
  type ObjectType,
  unknownType,
} from "../../column_types/data_type.ts";

const tab = 9, lf = 10, quote = 0x22, comma = 0x2c, backslash = 0x5c;
const letterN = 0x6e, letterT = 0x74, objectEnd = 0x7d;
const doubtful = -1;

/** The form of a JSON value by its first byte. */
const formByStart = Array.from(
  { length: 256 },
  (_, byte): CellForm | undefined => {
    const start = String.fromCharCode(byte);
    if (start === '"') return "text";
    if (/[tf]/.test(start)) return "boolean";
    return /[-\d]/.test(start) ? "number" : undefined;
  },
);

/** The letters of the escapes that JSON and a block have in common. */
const commonEscapes = [..."\\nrtbf"].map((it) => it.charCodeAt(0));

/** Each of these types holds all values of its column that have this form. */
const certainForms: ByType<CellForm> = {
  long: "number",
  double: "number",
  boolean: "boolean",
  string: "text",
  bytes: "text",
};

export class RecordLines {
  readonly #fields: ObjectType["fields"];
  readonly #builder: BlockBuilder;
  /** The bytes of `,"id":` for each column. */
  readonly #labelSizes: readonly number[];
  /** Undefined for a column that has had only NULL in this batch. */
  readonly #forms: (CellForm | undefined)[];
  #shape: TypedShape;
  /** The `forms` for which `shape` was made. */
  #shapeForms: string | undefined;

  /** Each payload has just these `fields` in this order, and no white space. */
  constructor(
    fields: ObjectType["fields"],
    common: Omit<TypedShape, "columns">,
    builder: BlockBuilder,
  ) {
    this.#fields = fields;
    this.#builder = builder;
    this.#labelSizes = fields.map(([name]) =>
      constant(`,${JSON.stringify(name)}:`).byteLength
    );
    this.#forms = fields.map(() => undefined);
    this.#shape = { ...common, columns: [] };
  }

  /** `first` is the number of the first row. The block is valid until the builder's next use. */
  blockOf(
    { payload, borders, count }: BatchBuilder,
    first: number,
  ): Block | undefined {
    const builder = this.#builder, { lines } = builder;
    if (!isUtf8(payload.written)) return undefined;
    this.#forms.fill(undefined);
    // Texts are read in words of four bytes, and no line is longer than its payload.
    payload.reserve(4);
    lines.reserve(payload.length);
    for (let i = 0; i < count; i++) {
      const end = this.#addLine(lines, payload.view, borders[4 * i + 2]!);
      if (end !== borders[4 * i + 6]) break;
      builder.end(first + i);
    }
    const block = builder.take(this.#presentShape());
    return block.count === count ? block : undefined;
  }

  /** Returns the end of the payload, or `doubtful`. */
  #addLine(out: ByteWriter, json: DataView, start: number): number {
    const forms = this.#forms, labelSizes = this.#labelSizes, { view } = out;
    let at = start;
    for (let n = 0; n < forms.length; n++) {
      at += labelSizes[n]!;
      const first = json.getUint8(at), form = formByStart[first];
      if (first === letterN) {
        view.setUint8(out.length++, backslash);
        view.setUint8(out.length++, 0x4e);
        at += "null".length;
      } else if (!form || form !== (forms[n] ??= form)) return doubtful;
      else if (form === "text") at = copyText(out, json, at + 1);
      else if (form === "number") at = copyNumber(out, json, at);
      else {
        view.setUint8(out.length++, first);
        at += (first === letterT ? "true" : "false").length;
      }
      if (at === doubtful) return doubtful;
      view.setUint8(out.length++, tab);
    }
    view.setUint8(out.length - 1, lf);
    return at + 1;
  }

  #presentShape(): TypedShape {
    const forms = this.#forms;
    if (forms.join() === this.#shapeForms) return this.#shape;
    this.#shapeForms = forms.join();
    const columns = this.#fields.map(([name, type], n) =>
      columnOf(name, type, forms[n])
    );
    return this.#shape = { ...this.#shape, columns };
  }
}

/** With the type "mixed", a sink reads the cells. */
function columnOf(
  name: string,
  type: DataType,
  form: CellForm | undefined,
): TypedColumn {
  const certain = entryFor(certainForms, type);
  if (certain && certain === (form ?? certain)) {
    return { name, form: certain, type };
  }
  return form
    ? { name, form, type: { kind: "mixed" } }
    : { name, form: "text", type: unknownType };
}

/** Returns the end of the number. */
function copyNumber(out: ByteWriter, json: DataView, start: number): number {
  const { view } = out;
  for (let at = start, to = out.length;; at++) {
    const byte = json.getUint8(at);
    if (byte === comma || byte === objectEnd) {
      out.length = to;
      return at;
    }
    view.setUint8(to++, byte);
  }
}

/** `start` follows the opening quote. Returns the end of the string, or `doubtful`. */
function copyText(out: ByteWriter, json: DataView, start: number): number {
  const { view } = out;
  let at = start, to = out.length;
  for (;;) {
    for (let word; isPlainWord(word = json.getInt32(at, true)); at += 4) {
      view.setInt32(to, word, true);
      to += 4;
    }
    let byte;
    while ((byte = json.getUint8(at++)) !== quote && byte !== backslash) {
      view.setUint8(to++, byte);
    }
    if (byte === quote) break;
    const letter = json.getUint8(at++);
    if (letter !== quote) {
      if (!commonEscapes.includes(letter)) return doubtful;
      view.setUint8(to++, backslash);
    }
    view.setUint8(to++, letter);
  }
  out.length = to;
  return at;
}
