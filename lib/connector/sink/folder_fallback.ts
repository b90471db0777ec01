/**
 * Sources of files add the columns of folders without being asked. A target that was made for the rows alone
 * can refuse these fields. So the host writes a refused record once more, without them.
 */
import { Code, hasCode, messageOf } from "../../base/errors.ts";
import { changed, ofSource } from "../../base/problem.ts";
import { BatchView } from "../../data/batch_view.ts";
import { ByteWriter } from "../../data/byte_writer.ts";
import type { Failure, StageContext, WriteCall, Writer } from "../contract.ts";
import { copyWithout, folderFieldsOf } from "./folder_fields.ts";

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
    if (writer.needsAllFields) return await writer.write(batch, call);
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
          const names = folderFieldsOf(batch, i), message = messageOf(error);
          // A function may have set one of the fields, so only the named ones go, if the target names any.
          const named = names.filter((name) => message.includes(name));
          const isTried = copyWithout(named, batch, i, out) ||
            copyWithout(names, batch, i, out);
          (isTried ? tried : left).push({ from: i, to: i + 1, error: error! });
        }
      }
    }
    if (tried.length === 0 || call.signal.aborted) return failures;
    const again = await this.write(writer, new BatchView(out.written), call)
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
      "The target refuses the columns of the folders, so records are stored without them",
      { error: messageOf(written[0]!.error) },
      changed(
        ofSource("Add the columns, or give the source", "folder_columns"),
      ),
    );
  }
}
