/** Writes records as lines of the format JSONEachRow. */
import { cachedText } from "../../../proto/text_cache.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import type { ByteWriter } from "../../core/records/byte_writer.ts";
import { fieldJson, payloadJson } from "../../core/records/field.ts";
import {
  JsonFlag,
  JsonParts,
  scanJson,
} from "../../core/records/json/json_scan.ts";
import { objectLine, scanObject } from "../shared/formats/row_writer.ts";
import { blockKeyUpdate } from "../shared/sink/key_updates.ts";
import {
  deleteRefusal,
  hidesDeletes,
  refuseTombstone,
  requireShown,
  reshapedRemoval,
} from "../shared/sink/removals.ts";
import { meansNull } from "../shared/sink/unknown_fields.ts";
import type { Encode } from "../shared/sink/write_encoded.ts";
import type { ClickHouseOptions } from "./definition.ts";
import type { WarningCounts } from "./warning_counts.ts";
import { Fits } from "./fits.ts";
import type { Column, Table } from "./table.ts";
import type { Dialect } from "./value_checks.ts";

export function rowEncoder(
  options: ClickHouseOptions,
  { engine, columns: tableColumns }: Pick<Table, "engine" | "columns">,
  dialect: Dialect,
  warningCounts: WarningCounts,
): Encode {
  const encode = plainEncoder(options, tableColumns, dialect, warningCounts);
  const fields = [...options.columns?.values() ?? [payloadJson]];
  const key = engine.includes("Replacing")
    ? tableColumns.filter(({ isKey }) => isKey)
    : [];
  const keyAt = (batch: BatchView, i: number) =>
    key.map(({ name }) => ({
      names: [name],
      value: options.columns
        ? options.columns.get(name)?.(batch, i)
        : Object(payloadJson(batch, i))[name],
    }));
  return (batch, i, out) => {
    if (key.length > 0) blockKeyUpdate(batch, i, options.table, keyAt);
    const removal = reshapedRemoval(batch, i);
    if (removal) {
      const written = fields.map((field) => field(batch, i));
      requireShown(removal, written, options.table);
    }
    return encode(batch, i, out);
  };
}

function plainEncoder(
  options: ClickHouseOptions,
  tableColumns: readonly Column[],
  dialect: Dialect,
  warningCounts: WarningCounts,
): Encode {
  const { columns, id_column: idColumn } = options;
  const fits = new Fits(options, tableColumns, dialect, warningCounts);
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
      name,
      label: `${JSON.stringify(name)}:`,
      field,
      requireFit: fits.checks.get(name),
    }),
  );
  const { emptyColumns } = warningCounts;
  if (options.unknown_fields !== "ignore") {
    for (const name of columns.keys()) emptyColumns.add(name);
  }
  const parts = [...columns.values()];
  const mayHideDelete = hidesDeletes(parts);
  return (batch, i, out) => {
    if (batch.payloads.starts[i] === batch.payloads.ends[i]) {
      refuseTombstone(batch, i, parts);
    }
    if (mayHideDelete && !Object(payloadJson(batch, i)).after) {
      const refusal = deleteRefusal(batch, i, options.table);
      if (refusal) throw refusal;
    }
    const start = out.byte(0x7b).length;
    for (const { name, label, field, requireFit } of cells) {
      const value = field(batch, i);
      if (value === undefined) continue;
      if (emptyColumns.size > 0) emptyColumns.delete(name);
      if (value === null) fits.requireNullable(name);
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

/** Returns the members that must change, if there are any. Undefined removes a member. */
function requireMembersFit(
  batch: BatchView,
  i: number,
  { count, nameStarts, nameEnds, valueStarts, valueEnds }: JsonParts,
  flags: number,
  fits: Fits,
): Record<string, unknown> | undefined {
  let changes: Record<string, unknown> | undefined;
  for (let at = 0; at < count; at++) {
    let name = cachedText(batch.bytes, nameStarts[at]!, nameEnds[at]!);
    if (flags & JsonFlag.Escapes && name.includes("\\")) {
      name = JSON.parse(`"${name}"`);
    }
    const start = valueStarts[at]!, end = valueEnds[at]!;
    let requireFit = fits.checks.get(name);
    if (requireFit === undefined) {
      const twin = fits.twinOf(name);
      if (twin === undefined || hasRival(batch, i, name, twin, fits)) {
        const isEmpty = meansNull(batch, i, { name, start, end });
        if (!isEmpty) fits.requireIgnored(name);
        // Some servers ignore case, and would take the field for a repeated one.
        if (twin !== undefined || !fits.ignoresFields) {
          (changes ??= {})[name] = undefined;
        }
        continue;
      }
      (changes ??= {})[name] = undefined;
      changes[twin] = fieldJson(batch, start, end);
      requireFit = fits.checks.get(name = twin);
    }
    if (batch.bytes[start] === 0x6e) fits.requireNullable(name);
    else if (requireFit?.(batch, start, end)) (changes ??= {})[name] = null;
  }
  return changes;
}

/** True if another field of the record could be meant for the column too. */
function hasRival(
  batch: BatchView,
  i: number,
  field: string,
  column: string,
  fits: Fits,
): boolean {
  return Object.keys(payloadJson(batch, i) as object).some((other) =>
    other !== field && fits.twinOf(other) === column
  );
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

function wholePayload(fits: Fits): Encode {
  const members = new JsonParts();
  return (batch, i, out) => {
    const flags = scanObject(batch, i, members);
    const changes = requireMembersFit(batch, i, members, flags, fits);
    if (changes) return writeChanged(batch, i, changes, out);
    if (flags & JsonFlag.LineEnds) return objectLine(batch, i, out);
    const { starts, ends } = batch.payloads;
    out.range(batch.view, starts[i]!, ends[i]!).byte(10);
  };
}

/** Copies the members of the payload, and adds the id. The id replaces a member with its name. */
function payloadWithId(
  idColumn: string,
  fits: Fits,
): Encode {
  const label = `${JSON.stringify(idColumn)}:"`;
  const members = new JsonParts();
  const areDistinct = distinctNames(idColumn);
  return (batch, i, out) => {
    const flags = scanObject(batch, i, members);
    const changes = requireMembersFit(batch, i, members, flags, fits);
    const id = idOf(batch, i);
    if (changes || !areDistinct(batch, members)) {
      return writeChanged(batch, i, { ...changes, [idColumn]: id }, out);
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
