/**
 * Stands before the engine, and gives the rows of blocks to the writer of their table as lines. The first row goes
 * through the engine. So it passes all checks, and the target has its position before any line.
 *
 *   a notice, and rows 1 to 300 of table a    records
 *   row 1 of table b                          a record, in the same write
 *   rows 2 to 9,000 of table b                lines, if the engine has just written row 1, and else records
 *   the next batch, at the same position      lines
 *
 * If the lines fail, all of them come again as records, because a repeat of a copied row is harmless.
 */
import { BatchView } from "../../../core/records/batch_view.ts";
import { changeEntry } from "../../../core/records/table_change.ts";
import type { MirrorEngine, RowPlace } from "./engine.ts";
import type { TableWriter } from "./target.ts";

/** Rows, or bytes, of a table's blocks from which a mirror writes them as lines. Fewer share the commit of other records. */
const mirrorLineRowsMin = 2_500;
const mirrorLineBytesMin = 512 * 1024;
/** The same for the rows that end a batch, which need a commit anyway. */
const mirrorLastLineRowsMin = 200;

type Write = MirrorEngine["write"];

/** `writeRecords` leads to the engine. */
export function withBlocks(engine: MirrorEngine, writeRecords: Write): Write {
  /** Set if the engine's last record was such a first row. */
  let last: RowPlace & { writer: TableWriter | undefined } | undefined;
  return async (batch, timeoutMs) => {
    let done = 0;
    const recordsUpTo = async (end: number): Promise<void> => {
      // A slice of blocks would lose what `sortRecords` changes in its bytes.
      const records = batch.runs
        ? new BatchView(batch.slice(done, end).bytes)
        : batch;
      last = undefined;
      await writeRecords(records, timeoutMs);
      done = end;
    };
    for (const run of runsOf(batch)) {
      const { position, table, from, to } = run;
      if (done < from || last?.position !== position || last.table !== table) {
        if (!isWorthCommit(run, batch)) continue;
        const writer = await engine.writerAt(run, () => recordsUpTo(from + 1));
        last = { position, table, writer };
      }
      const blocks = batch.slice(done, to).blocks!;
      if (await last.writer?.writeLines?.(blocks, timeoutMs)) done = to;
    }
    if (done < batch.count) await recordsUpTo(batch.count);
  };
}

/** Neighbouring blocks of one table. No change lies between them, so all rows are exact at the first position. */
interface Run extends RowPlace {
  readonly from: number;
  to: number;
  bytes: number;
}

function runsOf(batch: BatchView): readonly Run[] {
  const runs: Run[] = [];
  let end = 0;
  for (const { blocks: [block] = [], count } of batch.runs ?? []) {
    const from = end, { metadata = {} } = block?.shape ?? {};
    const { [changeEntry.table]: table, [changeEntry.position]: position } =
      metadata;
    end += count;
    if (!table || !position) continue;
    let run = runs.at(-1);
    if (run?.to !== from || run.table !== table) {
      runs.push(run = { position, table, from, to: end, bytes: 0 });
    }
    run.to = end;
    run.bytes += block!.lines.length;
  }
  return runs;
}

function isWorthCommit({ from, to, bytes }: Run, batch: BatchView): boolean {
  const min = to === batch.count ? mirrorLastLineRowsMin : mirrorLineRowsMin;
  return to - from >= (bytes < mirrorLineBytesMin ? min : 2);
}
