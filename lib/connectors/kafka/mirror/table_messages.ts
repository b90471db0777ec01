/** Makes the keys and values for the changes of one table in one batch, in the envelope of the stage. */
import { textIn } from "../../../../proto/text_cache.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import {
  append,
  type ByteWriter,
  constant,
  viewOf,
} from "../../../core/records/byte_writer.ts";
import {
  JsonFlag,
  JsonParts,
  scanJson,
} from "../../../core/records/json/json_scan.ts";
import type {
  RowSet,
  SourceTable,
} from "../../../core/records/table_change.ts";
import {
  type Cells,
  omitted,
  RowReader,
  sqlNull,
} from "../../shared/mirror/changes/rows.ts";
import { hasRow, mapValues } from "../../shared/mirror/migrations/row_sets.ts";
import type { SinkOptions } from "../definition.ts";
import type { AvroMessages } from "./avro_messages.ts";
import { envelopeEnd, type Occasion, schemasOf } from "./debezium_envelope.ts";
import type { Convert } from "./debezium_times.ts";
import { debeziumType } from "./debezium_types.ts";
import type { StoredMessage } from "./partition_log.ts";

export interface MessageSettings {
  readonly envelope: SinkOptions["envelope"];
  readonly pipelineId: string;
  readonly topic: string;
  /** Set if the JSON is turned into Avro afterwards. */
  readonly avro?: AvroMessages | undefined;
}

/** The values of an earlier message of a row. */
export interface StoredRow {
  /** The JSON of each column. */
  readonly values: ReadonlyMap<string, Uint8Array>;
  readonly exact: ReadonlyMap<string, string>;
}

const quote = 0x22, backslash = 0x5c;
const encoder = new TextEncoder();
const nullJson = encoder.encode("null");

export class TableMessages {
  readonly reader: RowReader;
  /** The source's text of each column that the last value does not hold exactly. */
  readonly inexact: Map<string, string> = new Map();
  readonly #batch: BatchView;
  readonly #table: SourceTable;
  readonly #labels: readonly DataView[];
  readonly #keyColumns: readonly number[];
  readonly #debezium:
    | { readonly end: (occasion: Occasion) => string }
    | undefined;
  /** Undefined if the values stay as the source wrote them. */
  readonly #converts: readonly Convert[] | undefined;
  readonly #hasAvroKeys: boolean;
  /** The starts of keys and values, up to their payload. Empty without schemas. */
  readonly #keyHead: DataView;
  readonly #valueHead: DataView;
  #hasLost = false;

  constructor(
    batch: BatchView,
    table: SourceTable,
    { envelope, pipelineId, topic, avro }: MessageSettings,
    firstField?: number,
  ) {
    const { key } = this.reader = new RowReader(batch, table, firstField);
    this.#batch = batch;
    this.#table = table;
    this.#labels = table.columns.map(([name]) =>
      constant(`${JSON.stringify(name)}:`)
    );
    // Debezium has the order of the index, and the keys of records have that of the table.
    this.#keyColumns = envelope === "none"
      ? key.toSorted((a, b) => a - b)
      : key;
    this.#debezium = envelope === "none"
      ? undefined
      : { end: envelopeEnd(pipelineId, table) };
    this.#converts = this.#debezium
      ? table.columns.map((column) => debeziumType(column).convert)
      : avro && table.columns.map(avro.convertOf);
    this.#hasAvroKeys = avro?.hasKeys ?? false;
    const schemas = envelope === "debezium_with_schema"
      ? schemasOf(topic, table)
      : undefined;
    const headOf = (schema?: object) =>
      constant(schema ? `{"schema":${JSON.stringify(schema)},"payload":` : "");
    this.#keyHead = headOf(schemas?.key);
    this.#valueHead = headOf(schemas?.value);
  }

  /** True if a delete has a message before its tombstone. */
  get hasEnvelope(): boolean {
    return this.#debezium !== undefined;
  }

  /** A row has the same key in all its messages, however a function has written its payload. */
  writeKey(out: ByteWriter, cells: Cells): ByteWriter {
    const { bytes, view } = this.#batch, columns = this.#keyColumns;
    out.length = 0;
    append(out, this.#keyHead);
    for (let k = 0; k < columns.length; k++) {
      const n = columns[k]!, start = cells[2 * n]!, end = cells[2 * n + 1]!;
      append(out.text(k === 0 ? "{" : ","), this.#labels[n]!);
      if (this.#hasAvroKeys) {
        out.text(JSON.stringify(this.reader.textAt(cells, n)!));
      } else if (this.#debezium) {
        const text = this.reader.textAt(cells, n)!,
          json = this.#converted(text, n);
        // Two rows could share a value that is not exact.
        out.text(this.#hasLost ? JSON.stringify(text) : json);
      } else if (bytes[start] === quote && hasEscape(bytes, start, end)) {
        out.text(JSON.stringify(JSON.parse(textIn(bytes, start, end))));
      } else out.range(view, start, end);
    }
    return out.text(this.#keyHead.byteLength > 0 ? "}}" : "}");
  }

  /** Returns a test whether the JSON of a key is among these rows. Its columns may have had other names. */
  keyTest(sets: readonly RowSet[]): (key: Uint8Array) => boolean {
    const { names } = this.reader;
    const places = this.#keyColumns.map((n) => names[n]!);
    const plain = (json: string): string =>
      json[0] === '"' ? JSON.parse(json) : json;
    const inKeys = sets
      .filter((rows) => rows.every(({ column }) => places.includes(column)))
      .map((rows) =>
        !this.#debezium || this.#hasAvroKeys
          ? rows
          : mapValues(rows, this.#table, ([name], text) => {
            const json = this.#converted(text, names.indexOf(name));
            return this.#hasLost ? text : plain(json);
          })
      );
    return (key) => {
      const payload = this.#payloadOf(key);
      const texts = [...(payload && membersOf(payload))?.values() ?? []]
        .map((json) => plain(textIn(json, 0, json.length).trim()));
      return texts.length === places.length &&
        inKeys.some((rows) =>
          hasRow(rows, (name) => texts[places.indexOf(name)]!)
        );
    };
  }

  /** `before` can be the key of a message. `stored` has the values that `after` omits. */
  writeValue(
    out: ByteWriter,
    occasion: Occasion,
    before: Cells | Uint8Array | undefined,
    after?: Cells,
    stored?: StoredRow,
  ): ByteWriter {
    out.length = 0;
    if (this.inexact.size > 0) this.inexact.clear();
    if (!this.#debezium) return this.#writeRow(out, after!, stored);
    append(out, this.#valueHead).text('{"before":');
    if (before instanceof Int32Array) this.#writeRow(out, before);
    else out.raw(before && this.#payloadOf(before) || nullJson);
    out.text(',"after":');
    if (after) {
      this.inexact.clear();
      this.#writeRow(out, after, stored);
    } else out.text("null");
    out.text(this.#debezium.end(occasion));
    return this.#valueHead.byteLength > 0 ? out.text("}") : out;
  }

  /** Undefined unless the message has each column that the last change omits. It may lack a field. */
  storedRow({ value, exact }: StoredMessage): StoredRow | undefined {
    const payload = value && this.#payloadOf(value);
    const row = payload && this.#debezium
      ? membersOf(payload)?.get("after")
      : payload;
    const values = row && membersOf(row),
      { names, after, firstField } = this.reader;
    if (
      !values ||
      names.some((name, n) =>
        n < firstField && after[2 * n] === omitted && !values.has(name)
      )
    ) return undefined;
    return {
      values,
      exact: new Map(Object.entries<string>(JSON.parse(exact ?? "{}"))),
    };
  }

  /** Undefined if the message is no JSON object. */
  #payloadOf(message: Uint8Array): Uint8Array | undefined {
    const members = membersOf(message);
    return this.#keyHead.byteLength > 0
      ? members?.get("payload")
      : members && message;
  }

  #writeRow(out: ByteWriter, cells: Cells, stored?: StoredRow): ByteWriter {
    const labels = this.#labels, { names, isJson } = this.reader;
    for (let n = 0; n < labels.length; n++) {
      const start = cells[2 * n]!;
      append(out.byte(n === 0 ? 0x7b : 0x2c), labels[n]!);
      if (start === sqlNull) out.text("null");
      else if (start === omitted) {
        out.raw(stored!.values.get(names[n]!) ?? nullJson);
        const exact = stored!.exact.get(names[n]!);
        if (exact !== undefined) this.inexact.set(names[n]!, exact);
      } else if (this.#converts) {
        const text = this.reader.textAt(cells, n)!;
        out.text(this.#converted(text, n));
        if (this.#hasLost) this.inexact.set(names[n]!, text);
      } else {
        out.range(this.#batch.view, start, cells[2 * n + 1]!);
        // In a row, the JSON value null looks like SQL's NULL.
        if (isJson[n] && isJsonNull(this.#batch.bytes, start)) {
          this.inexact.set(names[n]!, this.reader.textAt(cells, n)!);
        }
      }
    }
    return out.byte(0x7d);
  }

  /** Sets `#hasLost`. */
  #converted(text: string, n: number): string {
    this.#hasLost = false;
    const json = this.#converts![n]!(text, this.#loses);
    if (json === undefined) this.#hasLost = true;
    return json ?? "null";
  }

  readonly #loses = (): void => void (this.#hasLost = true);
}

/** No other JSON value starts with `n`. */
function isJsonNull(bytes: Uint8Array, start: number): boolean {
  let at = start;
  while (bytes[at]! <= 0x20) at++;
  return bytes[at] === 0x6e;
}

function hasEscape(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at] === backslash) return true;
  return false;
}

/** Each value has the white space around it, which belongs to a value of the type `json`. */
function membersOf(json: Uint8Array): Map<string, Uint8Array> | undefined {
  const parts = new JsonParts();
  if (!(scanJson(viewOf(json), 0, json.length, parts) & JsonFlag.Object)) {
    return undefined;
  }
  const members = new Map<string, Uint8Array>();
  for (let m = 0; m < parts.count; m++) {
    let start = parts.valueStarts[m]!, end = parts.valueEnds[m]!;
    while (json[start - 1]! <= 0x20) start--;
    while (json[end]! <= 0x20) end++;
    const name = textIn(json, parts.nameStarts[m]! - 1, parts.nameEnds[m]! + 1);
    members.set(JSON.parse(name), json.subarray(start, end));
  }
  return members;
}
