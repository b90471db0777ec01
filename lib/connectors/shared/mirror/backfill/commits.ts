/**
 * Tells a mirror where the transactions of its source end. Each change is marked as open, and a change of a later
 * commit ends its transaction. So only the last transaction of an event needs the notice "commit". Functions do not
 * get notices, so they cannot drop that end.
 */
import { systemClock } from "../../../../base/clock.ts";
import type { StageContext } from "../../contract/contract.ts";
import { sharedFields } from "../../../../core/records/batch_builder.ts";
import {
  type ByteWriter,
  viewOf,
} from "../../../../core/records/byte_writer.ts";
import {
  changeEntry,
  commitDigits,
  commitName,
  tableText,
} from "../../../../core/records/table_change.ts";
import type { NamedTable, StreamPosition } from "./records.ts";

/** After this time, a source asks again whether a mirror needs its commits. */
const commitsCheckMs = 2_000;

const openMetadata = { [changeEntry.open]: "true" };
const openEntry = viewOf(sharedFields({ metadata: openMetadata }));

export interface Reached {
  readonly place: StreamPosition;
  readonly isInTransaction: boolean;
}

export class Commits {
  /** False if no mirror needs commits. */
  areSent = false;
  readonly #stage: StageContext;
  #dueMs = 0;
  /** The first commit whose end a mirror may wait for. An earlier read can have left any. */
  #awaited: string | undefined;

  constructor(stage: StageContext) {
    this.#stage = stage;
  }

  /** Must come before the first change, and only when all changes are taken. */
  async check(): Promise<void> {
    const nowMs = systemClock.monotonicMs();
    if (nowMs < this.#dueMs) return;
    const wereSent = this.areSent;
    this.areSent = Boolean((await this.#stage.sinksBehind?.())?.needCommits);
    if (this.areSent && !wereSent) this.#awaited = "";
    this.#dueMs = nowMs + commitsCheckMs;
  }

  /** Adds the mark to the fields of a change. */
  mark(fields: ByteWriter): void {
    if (this.areSent) fields.range(openEntry, 0, openEntry.byteLength);
  }

  /** Notes an event whose first change is at this place. Returns the place for the notices that precede it. */
  sending(first: StreamPosition): StreamPosition {
    if (!this.areSent) return first;
    this.#awaited ??= first.position.slice(0, commitDigits);
    return opened(first);
  }

  /** The place of a notice "commit", if one is due. */
  due(reached: () => Reached): StreamPosition | undefined {
    if (this.#awaited === undefined) return;
    const { place, isInTransaction } = reached();
    const commit = place.position.slice(0, commitDigits);
    if (isInTransaction && this.#awaited === commit) return;
    // PostgreSQL has no position before the first transaction of a read.
    if (/^0+$/.test(commit)) return;
    this.#awaited = isInTransaction ? commit : undefined;
    return isInTransaction ? opened(place) : place;
  }
}

export function commitTable(origin: string): NamedTable {
  const [schema = "", name = ""] = commitName.split(".");
  const table = { origin, schema, name, key: [], columns: [] };
  return { name: commitName, text: tableText(table) };
}

function opened(place: StreamPosition): StreamPosition {
  return { ...place, metadata: { ...place.metadata, ...openMetadata } };
}
