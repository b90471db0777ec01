/** Writes JSON objects as rows of CSV or TSV. A value that needs no change is copied as bytes. */
import { cachedText } from "../../proto/text_cache.ts";
import { Code, ConveyorError } from "../base/errors.ts";
import type { Log } from "../base/log.ts";
import type { BatchView } from "../data/batch_view.ts";
import type { ByteWriter } from "../data/byte_writer.ts";
import {
  fieldJson,
  fieldNamed,
  fieldText,
  type RecordField,
} from "../data/field.ts";
import { JsonFlag, type JsonParts, scanJson } from "../data/json_scan.ts";
import type { WriteOptions } from "./format.ts";
import { trimmedStart } from "./white_space.ts";

interface Column {
  /** The index of the member with this name in the present record, or -1. */
  member: number;
  /** A name with dots is a path, unless a member has that name. */
  readonly nested: RecordField | undefined;
}

/** A text that a spreadsheet would run. A signed number is harmless. */
const formula = /^(?![+-]\d[\d.,]*(e[+-]?\d+)?$)(\s*[=+\-@]|[\t\r])/i;

/** What a byte of a JSON value asks for. */
const needsQuotes = 1;
const needsParsing = 2;

export class CsvWriter {
  readonly #options: WriteOptions & { readonly delimiter: string };
  readonly #special: RegExp;
  readonly #byName: ReadonlyMap<string, Column>;
  readonly #columns: readonly Column[];
  readonly #needs: Uint8Array = new Uint8Array(256);
  readonly #log: Pick<Log, "warn"> | undefined;
  /** The columns that no record has had. Undefined after the first batch. */
  #unseen: Set<string> | undefined;

  constructor(
    format: "csv" | "tsv",
    given: WriteOptions,
    log?: Pick<Log, "warn">,
  ) {
    this.#log = log;
    this.#unseen = new Set(given.columns);
    const options = this.#options = {
      ...given,
      delimiter: given.delimiter ?? (format === "csv" ? "," : "\t"),
    };
    // A spreadsheet may split CSV at another delimiter than ours, so all usual ones are quoted.
    this.#special = format === "csv" ? /[",;\t\r\n]/ : /["\t\r\n]/;
    this.#byName = new Map(options.columns!.map((name) => [name, {
      member: -1,
      nested: name.includes(".") ? fieldNamed(`json.${name}`) : undefined,
    }]));
    this.#columns = options.columns!.map((name) => this.#byName.get(name)!);
    const needs = this.#needs;
    const delimiter = new TextEncoder().encode(options.delimiter);
    needs[delimiter[0]!] = delimiter.length > 1 ? needsParsing : needsQuotes;
    if (format === "csv") needs[0x2c] = needs[0x3b] = needsQuotes;
    needs[0x5c] = needsParsing;
  }

  get header(): string {
    const { columns, delimiter } = this.#options;
    return `${columns!.map((name) => this.#cell(name)).join(delimiter)}\n`;
  }

  /** `flags` and `members` are from the scan of the payload of record `i`. */
  row(
    batch: BatchView,
    i: number,
    flags: number,
    members: JsonParts,
    out: ByteWriter,
  ): void {
    const rowStart = out.length;
    let hasValue = this.#findMembers(batch, flags, members);
    for (let at = 0; at < this.#columns.length; at++) {
      const { member, nested } = this.#columns[at]!;
      if (at > 0) out.text(this.#options.delimiter);
      if (member >= 0) {
        const start = members.valueStarts[member]!;
        const end = members.valueEnds[member]!;
        if (this.#copy(batch.view, start, end, out)) continue;
        out.text(this.#cell(fieldJson(batch, start, end)));
      } else if (nested) {
        const value = nested(batch, i);
        hasValue ||= value !== undefined;
        out.text(this.#cell(value));
      }
    }
    if (!hasValue) {
      const names = this.#options.columns!.join(", ");
      throw new ConveyorError(
        Code.InvalidArgument,
        `The payload has none of the columns ${names}`,
      );
    }
    // Readers skip an empty line.
    out.text(out.length === rowStart ? '""\n' : "\n");
    if (this.#unseen) this.#noteColumns(this.#unseen, batch, i);
  }

  /** Warns once of the columns that the whole first batch lacks, as they may be misspelt. */
  #noteColumns(unseen: Set<string>, batch: BatchView, i: number): void {
    for (const name of unseen) {
      const { member, nested } = this.#byName.get(name)!;
      if (member >= 0 || nested?.(batch, i) !== undefined) unseen.delete(name);
    }
    if (i < batch.count - 1) return;
    this.#unseen = undefined;
    for (const column of unseen) {
      this.#log?.warn(
        'No record has this column, so its cells are empty. Check "columns"',
        { column, records: batch.count },
      );
    }
  }

  /** Returns false if no column has a member. */
  #findMembers(
    { bytes }: BatchView,
    flags: number,
    { count, nameStarts, nameEnds }: JsonParts,
  ): boolean {
    for (const column of this.#columns) column.member = -1;
    let isFound = false;
    for (let member = 0; member < count; member++) {
      const name = cachedText(bytes, nameStarts[member]!, nameEnds[member]!);
      const isEscaped = flags & JsonFlag.Escapes && name.includes("\\");
      const column = this.#byName.get(
        isEscaped ? JSON.parse(`"${name}"`) : name,
      );
      if (column === undefined) continue;
      column.member = member;
      isFound = true;
    }
    return isFound;
  }

  /** Writes a JSON value as `#cell` would. Returns false if the value must be parsed for that. */
  #copy(view: DataView, start: number, end: number, out: ByteWriter): boolean {
    const first = view.getUint8(start);
    const isNull = first === 0x6e;
    if (isNull) return true;
    if (first === 0x22) {
      const sign = view.getUint8(trimmedStart(view, ++start, --end));
      if (this.#options.escape_formulas && startsFormula(sign)) return false;
    } else if (scanJson(view, start, end) !== JsonFlag.Valid) return false;
    const table = this.#needs;
    let needs = 0;
    for (let at = start; at < end; at++) needs |= table[view.getUint8(at)]!;
    if (needs & needsParsing) return false;
    if (needs === 0) out.range(view, start, end);
    else out.byte(0x22).range(view, start, end).byte(0x22);
    return true;
  }

  #cell(value: unknown): string {
    const options = this.#options;
    let text = fieldText(value) ?? "";
    if (options.escape_formulas && formula.test(text)) text = `'${text}`;
    return this.#special.test(text) || text.includes(options.delimiter)
      ? `"${text.replaceAll('"', '""')}"`
      : text;
  }
}

/** True for `=`, `+`, `-` and `@`. */
function startsFormula(byte: number): boolean {
  return byte === 0x3d || byte === 0x2b || byte === 0x2d || byte === 0x40;
}
