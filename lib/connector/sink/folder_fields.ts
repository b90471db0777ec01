/**
 * The fields that a source of files has added from the names of folders without being asked. A target that
 * was there before keeps its form, so a sink can leave them out.
 */
import { includesAscii } from "../../data/includes_ascii.ts";
import { FieldReader } from "../../../proto/field_reader.ts";
import { BatchView } from "../../data/batch_view.ts";
import { ByteWriter } from "../../data/byte_writer.ts";
import { fieldJson } from "../../data/field.ts";
import { JsonFlag, JsonParts, scanJson } from "../../data/json_scan.ts";

/** The metadata with the names of these fields, as a JSON array. */
export const folderColumnsName = "folder_columns";

const tags = { record: 0x12, payload: 0x22 };

/** Any client can send such metadata, so it may have another form. */
export function folderFieldsOf(batch: BatchView, i: number): string[] {
  const text = batch.metadata(i)[folderColumnsName];
  try {
    return text === undefined ? [] : JSON.parse(text).map(String);
  } catch {
    return [];
  }
}

/** Those of all records. It is quick for a batch without any. */
export function folderFieldsIn(batch: BatchView): ReadonlySet<string> {
  const names = new Set<string>();
  if (includesAscii(batch.bytes, folderColumnsName)) {
    for (let i = 0; i < batch.count; i++) {
      for (const name of folderFieldsOf(batch, i)) names.add(name);
    }
  }
  return names;
}

/** The same records without these fields. */
export function without(names: readonly string[], batch: BatchView): BatchView {
  const out = new ByteWriter(), { starts, ends } = batch.records;
  for (let i = 0; i < batch.count; i++) {
    if (copyWithout(names, batch, i, out)) continue;
    const record = out.open(tags.record);
    out.range(batch.view, starts[i]!, ends[i]!).close(record);
  }
  return new BatchView(out.written);
}

/** Appends record `i` without these fields. If it has none of them, it appends nothing and returns false. */
export function copyWithout(
  names: readonly string[],
  batch: BatchView,
  i: number,
  out: ByteWriter,
): boolean {
  if (names.length === 0) return false;
  const { view, payloads, records } = batch, parts = new JsonParts();
  const flags = scanJson(view, payloads.starts[i]!, payloads.ends[i]!, parts);
  if (!(flags & JsonFlag.Object)) return false;
  const kept = parts.nameStarts.slice(0, parts.count).flatMap((start, k) => {
    const name = fieldJson(batch, start - 1, parts.nameEnds[k]! + 1);
    return names.includes(name as string) ? [] : [k];
  });
  if (kept.length === parts.count) return false;
  const record = out.open(tags.record), reader = new FieldReader(batch.bytes);
  reader.pos = records.starts[i]!;
  for (reader.end = records.ends[i]!; reader.pos < reader.end;) {
    const start = reader.pos, tag = reader.field();
    reader.skipValue(tag);
    if (tag !== tags.payload) {
      out.range(view, start, reader.pos);
      continue;
    }
    const payload = out.open(tags.payload);
    out.byte(0x7b);
    for (const k of kept) {
      if (k !== kept[0]) out.byte(0x2c);
      out.range(view, parts.nameStarts[k]! - 1, parts.valueEnds[k]!);
    }
    out.byte(0x7d).close(payload);
  }
  out.close(record);
  return true;
}
