/**
 * Sources of files add the columns of folders without being asked. A target that was made for the rows alone
 * can refuse these fields. So the host writes a refused record once more, without them.
 */
import { FieldReader } from "../../../proto/field_reader.ts";
import { Code, hasCode, messageOf } from "../../base/errors.ts";
import { BatchView } from "../../data/batch_view.ts";
import { ByteWriter } from "../../data/byte_writer.ts";
import { fieldJson } from "../../data/field.ts";
import { JsonFlag, JsonParts, scanJson } from "../../data/json_scan.ts";
import type { Failure, StageContext, WriteCall, Writer } from "../contract.ts";

/** The metadata with the names of these fields, as a JSON array. */
export const folderColumnsName = "folder_columns";

const tags = { record: 0x12, payload: 0x22 };

export class FolderFallback {
  readonly #stage: StageContext;
  /** True if the target has taken a record only without the columns. */
  #isNeeded = false;

  constructor(stage: StageContext) {
    this.#stage = stage;
  }

  async write(
    writer: Writer,
    batch: BatchView,
    call: WriteCall,
  ): Promise<readonly Failure[]> {
    try {
      const failures = await writer.write(batch, call);
      return failures.length === 0
        ? failures
        : await this.#retry(writer, batch, failures, call);
    } catch (error) {
      // Until the columns are known to be at fault, the router halves the batch to find the record.
      const isKnown = batch.count === 1 || this.#isNeeded;
      if (!isKnown || !hasCode(error, Code.InvalidArgument)) throw error;
      const all = [{ from: 0, to: batch.count, error: error as Error }];
      const left = await this.#retry(writer, batch, all, call);
      if (left === all) throw error;
      return left;
    }
  }

  /** Returns `failures` itself if the second write has changed nothing. */
  async #retry(
    writer: Writer,
    batch: BatchView,
    failures: readonly Failure[],
    call: WriteCall,
  ): Promise<readonly Failure[]> {
    const out = new ByteWriter();
    const tried: Failure[] = [], left: Failure[] = [];
    for (const failure of failures.toSorted((a, b) => a.from - b.from)) {
      const { from, to, error } = failure;
      if (!hasCode(error, Code.InvalidArgument)) left.push(failure);
      else {
        for (let i = from; i < to; i++) {
          const isTried = copyWithoutColumns(batch, i, out);
          (isTried ? tried : left).push({ from: i, to: i + 1, error: error! });
        }
      }
    }
    if (tried.length === 0 || call.signal.aborted) return failures;
    const again = await writer.write(new BatchView(out.written), call)
      .catch((error) => {
        if (hasCode(error, Code.InvalidArgument)) return undefined;
        return [{ from: 0, to: tried.length, error }];
      });
    if (again === undefined) return failures;
    const written = new Set(tried);
    for (const { from, to, error } of again) {
      for (const first of tried.slice(from, to)) {
        written.delete(first);
        const { from, to } = first;
        left.push(
          hasCode(error, Code.InvalidArgument)
            ? first
            : { from, to, ...error && { error } },
        );
      }
    }
    this.#report([...written]);
    return left;
  }

  #report(written: readonly Failure[]): void {
    if (written.length === 0) return;
    this.#stage.countValues("unknown_field", written.length);
    if (this.#isNeeded) return;
    this.#isNeeded = true;
    this.#stage.log.warn(
      'The target refuses the columns of the folders, so records are stored without them. Add the columns, or set "folder_columns" on the source',
      { error: messageOf(written[0]!.error) },
    );
  }
}

/** Appends record `i` without the columns of its folders. Returns false if it has none. */
function copyWithoutColumns(
  batch: BatchView,
  i: number,
  out: ByteWriter,
): boolean {
  const names = batch.metadata(i)[folderColumnsName];
  if (names === undefined) return false;
  const { view, payloads, records } = batch, parts = new JsonParts();
  const flags = scanJson(view, payloads.starts[i]!, payloads.ends[i]!, parts);
  if (!(flags & JsonFlag.Object)) return false;
  const kept = parts.nameStarts.slice(0, parts.count).flatMap((start, k) => {
    const name = fieldJson(batch, start - 1, parts.nameEnds[k]! + 1);
    return names.includes(JSON.stringify(name)) ? [] : [k];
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
