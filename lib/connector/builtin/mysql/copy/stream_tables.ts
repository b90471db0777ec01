/** Follows the changes of a source with `existing_rows`. It gives each its position and its table, and shows it to the copier. */
import type { Log } from "../../../../base/log.ts";
import {
  type BatchBuilder,
  sharedFields,
} from "../../../../data/batch_builder.ts";
import { ByteWriter, viewOf } from "../../../../data/byte_writer.ts";
import { changeEntry, positionText } from "../../../../data/table_change.ts";
import type { Commits } from "../../../../mirror/copy/commits.ts";
import type { TableName } from "../../../contract.ts";
import type { GtidSet } from "../binlog/gtid_set.ts";
import type { Cells } from "../binlog/rows.ts";
import type { TableMap } from "../binlog/table_map.ts";
import type { Words } from "../binlog/words.ts";
import { isDate } from "../changed_values.ts";
import type {
  ChangeObserver,
  NoticeWriter,
  RowWatcher,
} from "../changes/observer.ts";
import type { StreamTable } from "../changes/stream_table.ts";
import type { Transaction } from "../changes/transactions.ts";
import { admit } from "./admission.ts";
import type { MySqlCopier } from "./copier.ts";
import type { CopyState, Rules } from "./copy_state.ts";
import { type DescribedTable, describeTable } from "./described_table.ts";
import { commitOf } from "./positions.ts";
import { UnloggedRows } from "./unlogged_rows.ts";

/** What the changes of one batch need. */
export interface BatchFacts {
  /** Of the first change. */
  position: string;
  /** By their texts. */
  readonly tables: Map<string, DescribedTable>;
  /** The state of the copy after the record `from`, and after the later ones. */
  readonly states: { from: number; state: CopyState }[];
}

interface Sent {
  readonly described: DescribedTable;
  readonly entry: DataView;
  readonly filter: RowWatcher | undefined;
}

/** The entry with a position ends with its 24 digits. */
const positionEntry = viewOf(
  sharedFields({ metadata: { [changeEntry.position]: positionText(0n, 0) } }),
);

export class StreamTables implements ChangeObserver {
  readonly #copier: MySqlCopier;
  readonly #rules: Rules;
  readonly #commits: Commits;
  readonly #sent = new WeakMap<TableName, Sent>();
  readonly #unlogged: UnloggedRows;
  #facts = noFacts();

  constructor(
    copier: MySqlCopier,
    rules: Rules,
    readonly server: number,
    commits: Commits,
    log: Log,
  ) {
    this.#commits = commits;
    this.#unlogged = new UnloggedRows(copier, rules, log);
    this.#copier = copier;
    this.#rules = rules;
  }

  describe(table: StreamTable): StreamTable | undefined {
    if (table.key.length === 0 && this.#rules.takesKeyless) return undefined;
    const copier = this.#copier,
      { state, sent } = admit(copier.state, table, this.#rules);
    copier.state = state;
    if (!sent) return undefined;
    const described = describeTable(state, sent);
    this.#sent.set(sent, {
      described,
      filter: zeroKeyFilter(sent, () => copier.noteZeroKey(sent.id)),
      entry: entryOf(described),
    });
    return sent;
  }

  keyWatcher(table: StreamTable): ((key: Uint8Array) => void) | undefined {
    const chunk = this.#copier.chunkOf(this.#sent.get(table)!.described.id);
    return chunk && ((key) => chunk.drop(key));
  }

  rowWatcher(table: TableMap, add?: NoticeWriter): RowWatcher | undefined {
    return this.#unlogged.watcher(table, (tables, notice) => {
      const all = tables.map((it) => this.#copier.describe(it));
      const last = tables.at(-1)!, described = all.at(-1)!;
      for (const each of all) this.#facts.tables.set(each.text, each);
      this.#sent.set(last, {
        described,
        entry: entryOf(described),
        filter: undefined,
      });
      add!(last, JSON.stringify(notice));
    });
  }

  rowFilter(table: StreamTable): RowWatcher | undefined {
    return this.#sent.get(table)!.filter;
  }

  finish(
    batch: BatchBuilder,
    table: TableName,
    { start, rows: nth }: Transaction,
  ): void {
    const { described, entry } = this.#sent.get(table)!;
    const { state } = this.#copier, commit = commitOf(state, start.number);
    const { bytes, length } = batch.fields.range(
      positionEntry,
      0,
      positionEntry.byteLength,
    );
    writeHex(bytes, length - 16, commit / 2 ** 32 | 0);
    writeHex(bytes, length - 8, commit % 2 ** 32 | 0);
    writeHex(bytes, length, nth);
    this.#commits.mark(batch.fields.range(entry, 0, entry.byteLength));
    const facts = this.#facts;
    if (batch.count === 0) facts.position = positionText(BigInt(commit), nth);
    facts.tables.set(described.text, described);
    if (facts.states.at(-1)?.state !== state) {
      facts.states.push({ from: batch.count, state });
    }
  }

  statement(words: Words, { start }: Transaction): void {
    this.#copier.statement(words, `${start.number}`);
  }

  pausesAt(done: GtidSet): boolean {
    return this.#copier.pausesAt(done);
  }

  takeFacts(): BatchFacts {
    const facts = this.#facts;
    this.#facts = noFacts();
    return facts;
  }
}

function zeroKeyFilter(
  { keyColumns }: StreamTable,
  onFound: () => void,
): RowWatcher | undefined {
  const dates = keyColumns.filter(isDate), out = new ByteWriter();
  const isZero = (view: DataView, cells: Cells): boolean =>
    dates.some(({ index, write }) =>
      write(out, view, cells[2 * index]!, cells[2 * index + 1]!) === false
    );
  return dates.length === 0 ? undefined : ({ op, view }, before, after) => {
    out.length = 0;
    const isFound = op !== "insert" && isZero(view, before) ||
      op !== "delete" && isZero(view, after);
    if (isFound) onFound();
    return isFound;
  };
}

function entryOf({ text }: DescribedTable): DataView {
  return viewOf(sharedFields({ metadata: { [changeEntry.table]: text } }));
}

function noFacts(): BatchFacts {
  return { position: "", tables: new Map(), states: [] };
}

/** Writes the digits of 32 bits before `end`, over zeros. */
function writeHex(bytes: Uint8Array, end: number, value: number): void {
  for (let at = end - 1, rest = value; rest !== 0; at--, rest >>>= 4) {
    bytes[at] = "0123456789abcdef".charCodeAt(rest & 15);
  }
}
