/** Writes records as lines of the format JSONEachRow. */
import { cachedText, textIn } from "../../../../proto/text_cache.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { fieldJson, payloadJson } from "../../../data/field.ts";
import {
  JsonFlag,
  JsonParts,
  type JsonSource,
  scanJson,
} from "../../../data/json_scan.ts";
import { objectLine, scanObject } from "../../../formats/row_writer.ts";
import type { BatchView } from "../../../data/batch_view.ts";
import type { ByteWriter } from "../../../data/byte_writer.ts";
import type { Encode } from "../../parts/write_encoded.ts";
import type { ClickHouseOptions } from "./definition.ts";
import { checkOfType, type Dialect } from "./value_checks.ts";

/** The type of each column, by its name. */
export type ColumnTypes = ReadonlyMap<string, string>;

/**
 * Throws InvalidArgument if the column would store another value than the one in this range. Returns
 * true for an empty text that must be sent as null, because the server would store 0.
 */
type RequireFit = (json: JsonSource, start: number, end: number) => boolean;

export function rowEncoder(
  { columns, id_column: idColumn }: ClickHouseOptions,
  types: ColumnTypes,
  dialect: Dialect,
): Encode {
  const fits = fitsOf(types, dialect);
  if (columns === undefined) {
    return idColumn === undefined
      ? wholePayload(fits)
      : payloadWithId(idColumn, fits);
  }
  const fields = new Map(columns);
  if (idColumn !== undefined) fields.set(idColumn, idOf);
  const cells = Array.from(
    fields,
    ([name, field]) => ({
      label: `${JSON.stringify(name)}:`,
      field,
      requireFit: fits.get(name),
    }),
  );
  return (batch, i, out) => {
    const start = out.byte(0x7b).length;
    for (const { label, field, requireFit } of cells) {
      const value = field(batch, i);
      if (value === undefined) continue;
      if (out.length > start) out.byte(0x2c);
      const valueStart = out.text(label).length;
      out.text(JSON.stringify(value));
      if (requireFit?.(out, valueStart, out.length)) {
        out.length = valueStart;
        out.text("null");
      }
    }
    out.text("}\n");
  };
}

function fitsOf(
  types: ColumnTypes,
  dialect: Dialect,
): ReadonlyMap<string, RequireFit> {
  const fits = new Map<string, RequireFit>();
  for (const [name, type] of types) {
    const check = checkOfType(type, dialect);
    const isEmptyNull =
      /^(LowCardinality\()?Nullable\((?!String|FixedString|Enum)/.test(type);
    if (check === undefined && !isEmptyNull) continue;
    fits.set(name, (json, start, end) => {
      if (isEmptyNull && end - start === 2 && json.bytes[start] === 0x22) {
        return true;
      }
      const rule = check?.(json, start, end);
      if (rule === undefined) return false;
      const found = quote(textIn(json.bytes, start, end).replace(/^"|"$/g, ""));
      throw new ConveyorError(
        Code.InvalidArgument,
        `The value for the ${type} column "${name}" ${rule}, found ${found}: convert the value, or change the column's type`,
      );
    });
  }
  return fits;
}

/** Returns the members that must become null, if there are any. */
function requireMembersFit(
  batch: BatchView,
  { count, nameStarts, nameEnds, valueStarts, valueEnds }: JsonParts,
  flags: number,
  fits: ReadonlyMap<string, RequireFit>,
): Record<string, null> | undefined {
  let nulls: Record<string, null> | undefined;
  for (let at = 0; at < count; at++) {
    let name = cachedText(batch.bytes, nameStarts[at]!, nameEnds[at]!);
    if (flags & JsonFlag.Escapes && name.includes("\\")) {
      name = JSON.parse(`"${name}"`);
    }
    if (fits.get(name)?.(batch, valueStarts[at]!, valueEnds[at]!)) {
      (nulls ??= {})[name] = null;
    }
  }
  return nulls;
}

function writeChanged(
  batch: BatchView,
  i: number,
  changes: object,
  out: ByteWriter,
): void {
  const row = { ...payloadJson(batch, i) as object, ...changes };
  out.text(JSON.stringify(row)).byte(10);
}

function wholePayload(fits: ReadonlyMap<string, RequireFit>): Encode {
  if (fits.size === 0) return objectLine;
  const members = new JsonParts();
  return (batch, i, out) => {
    const flags = scanObject(batch, i, members);
    const nulls = requireMembersFit(batch, members, flags, fits);
    if (nulls) return writeChanged(batch, i, nulls, out);
    if (flags & JsonFlag.LineEnds) return objectLine(batch, i, out);
    const { starts, ends } = batch.payloads;
    out.range(batch.view, starts[i]!, ends[i]!).byte(10);
  };
}

/** Copies the members of the payload, and adds the id. The id replaces a member with its name. */
function payloadWithId(
  idColumn: string,
  fits: ReadonlyMap<string, RequireFit>,
): Encode {
  const label = `${JSON.stringify(idColumn)}:"`;
  const members = new JsonParts();
  const areDistinct = distinctNames(idColumn);
  return (batch, i, out) => {
    const flags = scanObject(batch, i, members);
    const nulls = requireMembersFit(batch, members, flags, fits);
    const id = idOf(batch, i);
    if (nulls || !areDistinct(batch, members)) {
      return writeChanged(batch, i, { ...nulls, [idColumn]: id }, out);
    }
    const { count, nameStarts, nameEnds, valueStarts, valueEnds } = members;
    out.byte(0x7b);
    for (let at = 0; at < count; at++) {
      out.range(batch.view, nameStarts[at]! - 1, nameEnds[at]! + 1).byte(0x3a);
      writeValue(batch, valueStarts[at]!, valueEnds[at]!, flags, out);
      out.byte(0x2c);
    }
    out.text(label).text(id).text('"}\n');
  };
}

/**
 * The server refuses a repeated name. The returned test is true if the names of the members certainly
 * differ from each other and from `taken`. Most records have the names of the record before them.
 */
function distinctNames(
  taken: string,
): (batch: BatchView, members: JsonParts) => boolean {
  const names: string[] = [];
  let areDistinct = true;
  return ({ bytes }, { count, nameStarts, nameEnds }) => {
    let areSame = names.length === count;
    for (let at = 0; at < count; at++) {
      const name = cachedText(bytes, nameStarts[at]!, nameEnds[at]!);
      areSame &&= name === names[at];
      names[at] = name;
    }
    if (areSame) return areDistinct;
    names.length = count;
    return areDistinct = new Set(names).add(taken).size > count &&
      !names.some((name) => name.includes("\\"));
  };
}

/** Writes a value as `columns` would. So 7.0 becomes 7, which an integer column takes. */
function writeValue(
  batch: BatchView,
  start: number,
  end: number,
  payloadFlags: number,
  out: ByteWriter,
): void {
  const { bytes, view } = batch;
  const odd = JsonFlag.OddNumbers | JsonFlag.Escapes;
  const isNested = bytes[start] === 0x7b || bytes[start] === 0x5b;
  if (isNested || payloadFlags & odd && scanJson(view, start, end) & odd) {
    out.text(JSON.stringify(fieldJson(batch, start, end)));
  } else out.range(view, start, end);
}

function idOf(batch: BatchView, i: number): string {
  return batch.idempotencyKey(i).toHex();
}
