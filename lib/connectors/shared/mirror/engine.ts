/**
 * The loop over the changes of a mirror, for all targets. It skips repeats, checks each table before it is
 * written, follows notices, and gives each row to the writer of its table.
 *
 * If the target lacks rows of a table, the mirror stops until an operator asks for a new copy. That request
 * is behind the table's records, so the engine then skips them until the new copy is announced. It does the same
 * for a table that waits.
 */
import { systemClock } from "../../../base/clock.ts";
import { nameKey } from "../placeholders/table_patterns.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import {
  announcesCopy,
  type SourceTable,
  type TableNotice,
  tableText,
} from "../../../core/records/table_change.ts";
import type { ChangeReader } from "./changes/change_reader.ts";
import { ChangeCursor } from "./cursor.ts";
import { inLanes, Lane } from "./lanes.ts";
import { mirrorTablesAtOnce } from "./limits.ts";
import { idOf } from "./migrations/descriptions.ts";
import { Migrator } from "./migrations/migrator.ts";
import {
  keepsUnnamedRows,
  keptRows,
  presentRows,
} from "./migrations/partitions.ts";
import { NameGuard, NameWait } from "./name_guard.ts";
import { requireOwnable } from "./owners.ts";
import type { MirrorSession } from "./session.ts";
import { cascadeWait, mirrorStop, tableLabel, TableWait } from "./stops.ts";
import type {
  MirrorTarget,
  TableCopy,
  TableStart,
  TableWriter,
} from "./target.ts";
import { reachedAt } from "./target_lead.ts";

type Writers = Map<SourceTable, TableWriter>;

/** The metadata that the rows of a chunk share. */
export interface RowPlace {
  readonly position: string;
  readonly table: string;
}

export class MirrorEngine {
  readonly names: NameGuard;
  /** By the id of the table. `text` is the table's description when its copy was found. */
  readonly #copies = new Map<string, { text: string; copy: TableCopy }>();
  /** The tables of the present batch, by their names. */
  readonly #tables = new Map<string, SourceTable>();
  /** What `prepare` has got in the present write of the target, by `startKey`. */
  readonly #prepared = new Set<string>();
  readonly #migrator: Migrator;
  /** The origin whose history is loaded, and whether the present batch has loaded it. */
  #origin: string | undefined;
  #hasLoaded = false;
  /** Set during `writerAt`. */
  #wanted: RowPlace & { writer?: TableWriter } | undefined;

  constructor(
    readonly session: MirrorSession,
    readonly target: MirrorTarget,
  ) {
    this.#migrator = new Migrator(session, target);
    this.names = new NameGuard(session, this.#migrator.descriptions);
  }

  /**
   * Resolves when all records are durable. Some of them may have been written before. After a TableWait, a new
   * engine can write the batch without that table.
   */
  async write(batch: BatchView, timeoutMs: number): Promise<void> {
    const changes = new ChangeCursor(batch, timeoutMs),
      { waits } = this.session;
    const skipped = new Set<string>();
    this.#hasLoaded = false;
    this.#tables.clear();
    this.names.beginBatch();
    if (!waits.isEmpty) await waits.load();
    while (changes.index < batch.count) {
      const first = changes.index, { origin } = changes.moveTo(first).table;
      if (origin !== this.#origin) skipped.clear();
      await this.target
        .write(changes, async () => {
          if (skipped.size === 0) await this.#applyInLanes(changes, origin);
          await this.#apply(changes, origin, first, skipped);
        })
        .catch((error) => this.#fail(changes, error));
      await this.#keep();
    }
  }

  /** The writer that has taken the last record of `write`, if that has this position and table. A repeat has none. */
  async writerAt(
    place: RowPlace,
    write: () => Promise<void>,
  ): Promise<TableWriter | undefined> {
    this.#wanted = { ...place };
    try {
      await write();
      return this.#wanted.writer;
    } finally {
      this.#wanted = undefined;
    }
  }

  /** Stores what the cluster must know of the records that are now durable. */
  async #keep(): Promise<void> {
    const { history, waits } = this.session;
    await this.#migrator.descriptions.keep();
    await Promise.all([history.keep(), waits.keep()]);
  }

  /** Passes on the next records if their tables do not depend on each other, and the target takes several. */
  async #applyInLanes(changes: ChangeCursor, origin: string): Promise<void> {
    const { target, session: { history, waits, inTurnUntilMs } } = this;
    if ((target.lanes ?? 1) === 1) return;
    if (systemClock.monotonicMs() < inTurnUntilMs) return;
    const mustWait = async (next: ChangeCursor): Promise<boolean> => {
      const { table, notice } = next, id = idOf(table);
      await this.#load(next);
      if (notice?.kind !== "table") return false;
      if (waits.of(table) || !await this.#isDue(next, id)) return true;
      if (await this.names.waitAt(table, notice)) return true;
      await this.#migrator.describeIfNew(next, notice);
      return await this.#migrator.isDue(next, notice);
    };
    const copies = await inLanes(
      target,
      changes,
      mustWait,
      (lane) => this.#apply(lane, origin, -1, new Set()),
    );
    for (const position of copies) history.beganCopy(position);
  }

  /** Passes on the records from the cursor on that have this origin. It ends early before a migration. */
  async #apply(
    changes: ChangeCursor,
    origin: string,
    first: number,
    skipped: Set<string>,
  ): Promise<void> {
    const { target } = this, migrator = this.#migrator;
    const { count } = changes.batch;
    const writers: Writers = new Map(), opened = new Set<string>();
    const wanted = this.#wanted;
    delete wanted?.writer;
    this.#prepared.clear();
    for (; changes.index < count; changes.advance()) {
      const { table, notice } = changes.moveTo(changes.index);
      // A buffer can have these from a time with another target.
      if (notice?.kind === "commit") continue;
      let writer = notice ? undefined : writers.get(table);
      if (!writer && table.origin !== origin) break;
      // A read announces its tables at its first position, which the target may have passed.
      if (notice?.kind !== "table" && target.hasPassed?.(changes)) {
        // A crash can come between the commit of a copy's start and `#keep`.
        if (notice?.kind !== "copy") continue;
        await this.#load(changes);
        await this.session.lead.checkCopy(changes, () => target.position ?? "");
        this.#beganCopy(changes);
        continue;
      }
      if (!writer) {
        const id = idOf(table);
        this.session.pulse.note();
        if (announcesCopy(notice)) skipped.delete(id);
        if (skipped.has(id) || !await this.#isWanted(changes, id)) continue;
        // A writer knows one description of its table.
        if (notice || opened.has(id)) {
          await flush(writers);
          opened.clear();
        }
        if (notice?.kind === "table") {
          const wait = await this.names.waitAt(table, notice);
          if (wait && changes.index > first) break;
          if (wait) throw wait;
          await migrator.describeIfNew(changes, notice);
          if (await migrator.isDue(changes, notice)) {
            if (changes.index > first) break;
            await migrator.descriptions.keep();
            await migrator.follow(changes, notice);
            this.#copies.clear();
          }
        }
        const copy = await this.#enter(changes, id);
        if (!copy && changes instanceof Lane) return;
        if (!copy) skipped.add(id);
        else if (notice) await this.#follow(changes, copy);
        if (!copy || notice) continue;
        writers.set(table, writer = await copy.open(changes));
        opened.add(id);
      }
      if (changes.cascade) {
        await this.#cascade(changes, writer, writers, skipped);
        continue;
      }
      let op = changes.operation(writer.reader);
      while (writer.reader.unknownField !== undefined) {
        await writer.addField(writer.reader.unknownField);
        op = changes.operation(writer.reader);
      }
      const step = op === "truncate" ? writer.truncate() : writer.add(op);
      if (step) await step;
      if (
        wanted && changes.index === count - 1 &&
        changes.position === wanted.position &&
        tableText(table) === wanted.table
      ) wanted.writer = writer;
    }
    await flush(writers);
  }

  /** A cascade finds its rows through other tables, so it needs all their changes. */
  async #cascade(
    changes: ChangeCursor,
    writer: TableWriter,
    writers: Writers,
    skipped: ReadonlySet<string>,
  ): Promise<void> {
    const { table, cascade, index } = changes, passed: TableWriter[] = [];
    if (writer.isSkipping) return;
    if (!writer.cascade) throw cascadeWait(table);
    await writer.flush();
    for (const { table: other } of cascade!.steps.slice(0, -1)) {
      const id = idOf(other!), text = tableText(other!);
      const open = [...writers].filter(([it]) => it.id === id);
      for (const [, each] of open) await each.flush();
      let own = open.find(([it]) => tableText(it) === text)?.[1];
      if (!own) {
        changes.table = other!;
        const copy = !skipped.has(id) && await this.#isWanted(changes, id) &&
          await this.#enter(changes, id);
        if (copy) writers.set(other!, own = await copy.open(changes));
        changes.moveTo(index);
      }
      if (!own || own.isSkipping) {
        throw cascadeWait(
          table,
          `it passes the table ${tableLabel(other!)}, which waits`,
        );
      }
      passed.push(own);
    }
    await writer.cascade(passed);
  }

  /** Another router may have written before a read that announces its tables. */
  async #load(changes: ChangeCursor): Promise<void> {
    const { table: { origin }, notice } = changes;
    const isDue = notice?.kind === "table" && !this.#hasLoaded;
    if (!isDue && this.#origin === origin) return;
    const { history, waits } = this.session, { descriptions } = this.#migrator;
    descriptions.forget();
    await Promise.all([
      history.load(origin),
      waits.load(),
      descriptions.loadAll(changes.tablesAhead()),
    ]);
    this.#origin = origin;
    this.#hasLoaded = true;
  }

  async #isWanted(changes: ChangeCursor, id: string): Promise<boolean> {
    await this.#load(changes);
    this.#tables.set(nameKey(changes.table), changes.table);
    return await this.#isDue(changes, id);
  }

  /** False for a repeat from before a migration, and for a table that waits. A later notice tries that table again. */
  async #isDue(changes: ChangeReader, id: string): Promise<boolean> {
    const { table, notice } = changes, { descriptions } = this.#migrator;
    const wait = this.session.waits.of(table);
    // A name is unconfirmed in every origin.
    if (wait?.hold && notice?.kind !== "table") return false;
    if (
      wait?.origin === table.origin &&
      (notice?.kind !== "table" || changes.position <= wait.position)
    ) return false;
    return !changes.isBefore(await descriptions.reachedOf(id, table.origin));
  }

  /** Checks the table before a notice, or before its first row. Undefined if it waits for a new copy. */
  async #enter(
    changes: ChangeCursor,
    id: string,
  ): Promise<TableCopy | undefined> {
    const { table, notice } = changes, { history, waits } = this.session;
    const text = tableText(table), known = this.#copies.get(id);
    const copy = !notice && known?.text === text && !known.copy.isStale
      ? known.copy
      : await this.#find(changes);
    // A new copy makes up for any loss. It cannot help if the place has another owner.
    const loss = !announcesCopy(notice) && !waits.get(id) && !copy.otherOwner &&
      await copy.loss(changes);
    if (loss) {
      this.#copies.delete(id);
      // Which gap this is depends on the copies that have begun before it.
      if (changes instanceof Lane) return undefined;
      return void await history.requireAccepted(table, changes.position, loss);
    }
    await requireOwnable(this.session, copy);
    this.#copies.set(id, { text, copy });
    return copy;
  }

  /** A target that can read ahead gets the next tables first. */
  async #find(changes: ChangeCursor): Promise<TableCopy> {
    const { target } = this, { table, notice } = changes;
    if (target.prepare && !this.#prepared.has(startKey(changes))) {
      const starts: TableStart[] = [];
      for (const next of changes.startsAhead()) {
        if (starts.length >= mirrorTablesAtOnce) break;
        if (this.#prepared.has(startKey(next))) continue;
        if (!await this.#isDue(next, idOf(next.table))) continue;
        this.#prepared.add(startKey(next));
        starts.push({ table: next.table, notice: next.notice });
      }
      if (starts.length > 0) await target.prepare(starts);
    }
    return await target.find(table, notice);
  }

  async #follow(changes: ChangeCursor, copy: TableCopy): Promise<void> {
    const notice = changes.notice!, { lead } = this.session;
    const reached = (): Promise<string> =>
      reachedAt(this.target, copy, changes);
    switch (notice.kind) {
      case "table":
        await lead.checkTable(changes, await reached());
        return await this.#fit(changes, copy, notice);
      case "copy":
        await lead.checkCopy(changes, reached);
        await copy.beginCopy?.(changes);
        return this.#beganCopy(changes);
      case "copied":
        return await this.#sweep(changes, copy, notice.since);
      default:
        notice.kind satisfies "commit";
    }
  }

  #beganCopy(changes: ChangeCursor): void {
    const { index, position } = changes;
    if (changes instanceof Lane) changes.copies.push([index, position]);
    else this.session.history.beganCopy(position);
  }

  async #sweep(
    changes: ChangeCursor,
    copy: TableCopy,
    since: string,
  ): Promise<void> {
    const { table } = changes, { descriptions } = this.#migrator;
    const known = (await descriptions.get(idOf(table), table.origin))
      ?.description;
    if (!known) return await copy.sweep(changes, since);
    if (this.target.setsRowsAside || !keepsUnnamedRows(known)) {
      return await copy.sweep(
        changes,
        since,
        keptRows(known),
        presentRows(known),
      );
    }
    this.session.stage.log.warn(
      'Copy removes no row, because each may be of an old partition. "conveyor verify" names the rows that the source lacks',
      { table: tableLabel(table) },
    );
    // A set without conditions has all rows.
    await copy.sweep(changes, since, [[]]);
  }

  async #fit(
    changes: ChangeCursor,
    copy: TableCopy,
    notice: TableNotice,
  ): Promise<void> {
    const { table } = changes, { session } = this;
    const answer = await copy.fit(changes, notice);
    await this.#migrator.warnOfExcluded(table);
    if (!notice.hasCopy) session.waits.end(table);
    else if (answer === "copy" || session.waits.of(table)) {
      await session.requestCopy(table);
    }
  }

  /** Stores the wait of a table. If the table is unknown, or no source can copy it again, the mirror stops. */
  async #fail(changes: ChangeCursor, error: unknown): Promise<never> {
    if (!(error instanceof TableWait)) throw error;
    const { stage, waits } = this.session;
    const table = this.#tables.get(nameKey(error.table)) ??
      (changes.notice && changes.table);
    const { position } = changes.moveTo(
      Math.min(changes.index, changes.batch.count - 1),
    );
    if (!table || !stage.feed) {
      throw mirrorStop(error.message, error);
    }
    await this.#migrator.descriptions.keep(idOf(table));
    await waits.load();
    const hold = error instanceof NameWait ? error.hold : undefined;
    const isDue = (next: ChangeReader) => this.#isDue(next, idOf(next.table));
    const ahead = hold ? await this.names.waitsAhead(changes, isDue) : [];
    const all = [{ table, position, reason: error.reason, hold }, ...ahead];
    await waits.add(...await this.names.displacedBy(all), ...all);
    throw error;
  }
}

/** The announcement of a copy needs more than the earlier records of its table. */
function startKey({ table, notice }: TableStart): string {
  return `${announcesCopy(notice)} ${nameKey(table)}`;
}

async function flush(writers: Writers): Promise<void> {
  for (const writer of writers.values()) await writer.flush();
  writers.clear();
}
