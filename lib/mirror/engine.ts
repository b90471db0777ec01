/**
 * The loop over the changes of a mirror, for all targets. It skips repeats, checks each table before it is
 * written, follows notices, and gives each row to the writer of its table.
 *
 * If the target lacks rows of a table, the mirror stops until an operator asks for a new copy. That request
 * is behind the table's records, so the engine then skips them until the new copy is announced.
 */
import type { TableName } from "../connector/contract.ts";
import type { BatchView } from "../data/batch_view.ts";
import {
  announcesCopy,
  type SourceTable,
  tableText,
} from "../data/table_change.ts";
import { ChangeCursor } from "./cursor.ts";
import { requireOwnable } from "./owners.ts";
import type { MirrorSession } from "./session.ts";
import type { MirrorTarget, TableCopy, TableWriter } from "./target.ts";

type Writers = Map<SourceTable, TableWriter>;

export class MirrorEngine {
  /** By the id of the table. `text` is the table's description when its copy was found. */
  readonly #copies = new Map<string, { text: string; copy: TableCopy }>();
  /** The origin whose history is loaded, and whether the present batch has loaded it. */
  #origin: string | undefined;
  #hasLoaded = false;

  constructor(
    readonly session: MirrorSession,
    readonly target: MirrorTarget,
  ) {}

  /** Resolves when all records are durable. Some of them may have been written before. */
  async write(batch: BatchView, timeoutMs: number): Promise<void> {
    const changes = new ChangeCursor(batch, timeoutMs);
    this.#hasLoaded = false;
    while (changes.index < batch.count) {
      const { origin } = changes.moveTo(changes.index).table;
      const skipped = new Set<string>();
      await this.target.write(
        changes,
        () => this.#apply(changes, origin, skipped),
      );
    }
  }

  /** Passes on the records from the cursor on that have this origin. */
  async #apply(
    changes: ChangeCursor,
    origin: string,
    skipped: Set<string>,
  ): Promise<void> {
    const { target } = this, { count } = changes.batch;
    const writers: Writers = new Map(), opened = new Set<string>();
    for (; changes.index < count; changes.index++) {
      const { table, notice } = changes.moveTo(changes.index);
      let writer = notice ? undefined : writers.get(table);
      if (!writer && table.origin !== origin) break;
      // A read announces its tables at its first position, which the target may have passed.
      if (notice?.kind !== "table" && target.hasPassed?.(changes)) continue;
      if (!writer) {
        const id = idOf(table);
        if (announcesCopy(notice)) skipped.delete(id);
        if (skipped.has(id)) continue;
        // A writer knows one description of its table.
        if (notice || opened.has(id)) {
          await flush(writers);
          opened.clear();
        }
        const copy = await this.#enter(changes, id);
        if (!copy) skipped.add(id);
        else if (notice) await this.#follow(changes, copy);
        if (!copy || notice) continue;
        writers.set(table, writer = await copy.open(changes));
        opened.add(id);
      }
      let op = changes.operation(writer.reader);
      while (writer.reader.unknownField !== undefined) {
        await writer.addField(writer.reader.unknownField);
        op = changes.operation(writer.reader);
      }
      const step = op === "truncate" ? writer.truncate() : writer.add(op);
      if (step) await step;
    }
    await flush(writers);
  }

  /** Checks the table before a notice, or before its first row. Undefined if it waits for a new copy. */
  async #enter(
    changes: ChangeCursor,
    id: string,
  ): Promise<TableCopy | undefined> {
    const { table, notice } = changes, { history } = this.session;
    // Another router may have written before a read that announces its tables.
    const isDue = notice?.kind === "table" && !this.#hasLoaded;
    if (isDue || this.#origin !== table.origin) {
      await history.load(this.#origin = table.origin);
      this.#hasLoaded = true;
    }
    const text = tableText(table), known = this.#copies.get(id);
    const copy = !notice && known?.text === text && !known.copy.isStale
      ? known.copy
      : await this.target.find(table, notice);
    // A new copy makes up for any loss. It cannot help if the place has another owner.
    const loss = !announcesCopy(notice) && !copy.otherOwner &&
      await copy.loss(changes);
    if (loss) {
      this.#copies.delete(id);
      return void await history.requireAccepted(table, changes.position, loss);
    }
    await requireOwnable(this.session, copy);
    this.#copies.set(id, { text, copy });
    return copy;
  }

  async #follow(changes: ChangeCursor, copy: TableCopy): Promise<void> {
    const notice = changes.notice!;
    switch (notice.kind) {
      case "table":
        return void await copy.fit(changes, notice);
      case "copy":
        await copy.beginCopy?.(changes);
        return await this.session.history.beganCopy(changes.position);
      case "copied":
        return await copy.sweep(changes, notice.since);
      default:
        notice satisfies never;
    }
  }
}

async function flush(writers: Writers): Promise<void> {
  for (const writer of writers.values()) await writer.flush();
  writers.clear();
}

function idOf({ schema, name }: TableName): string {
  return `${schema}\0${name}`;
}
