/**
 * Notices that a target has positions which its source has forgotten, as after a restore of the router. Such a
 * target would skip new records as repeats.
 *
 * A snapshot has the source at position 100. The source then passes a gap, and the target gets to 900. After the
 * restore, a copy begins at 120. The mirror sends 900 to the source, which goes on above it and copies all tables.
 *
 * Only the source can tell whether it has forgotten a position. If it has not, it copies just the one table again.
 */
import type { Recopy, StageContext } from "../contract/contract.ts";
import { commitIn } from "../../../core/records/table_change.ts";
import type { ChangeCursor } from "./cursor.ts";
import { mirrorGapCommits } from "./limits.ts";
import { idOf } from "./migrations/descriptions.ts";
import type { MirrorTarget, TableCopy } from "./target.ts";

/** The starts of copies that a mirror remembers. If an older one comes again, its table is copied again. */
const mirrorCheckedCopiesMax = 10_000;

type Place = Pick<ChangeCursor, "table" | "position">;

/** Outlives the sessions of its writer. */
export class TargetLead {
  readonly #stage: StageContext;
  /** The copies that were checked, the oldest first. A retry finds the target ahead of them. */
  readonly #checked = new Set<string>();
  /** The last position that the source has got. */
  #reported: Recopy["above"];

  constructor(stage: StageContext) {
    this.#stage = stage;
  }

  /** A source never sends the start of a copy twice, so the target must not be ahead of it. */
  async checkCopy(
    { table, position }: Place,
    reached: () => string | Promise<string>,
  ): Promise<void> {
    const checked = this.#checked;
    const name = `${table.origin} ${idOf(table)} ${position}`;
    if (checked.has(name)) return;
    const above = await reached();
    if (above > position) await this.#report({ table, position: above });
    if (checked.add(name).size > mirrorCheckedCopiesMax) {
      checked.delete(checked.values().next().value!);
    }
  }

  /** A read can repeat changes, but only a gap takes the target this far ahead. One report serves all tables. */
  async checkTable({ table, position }: Place, reached: string): Promise<void> {
    if (!isGapAhead(reached, position)) return;
    const last = this.#reported;
    if (last?.origin === table.origin && !isGapAhead(reached, last.position)) {
      return;
    }
    await this.#report({ table, position: reached });
  }

  async #report({ table, position }: Place): Promise<void> {
    const stage = this.#stage, { origin, id, schema, name } = table;
    // Such a version is from another writer, and no position could follow it.
    if (!Number.isSafeInteger(2 * commitIn(position))) return;
    await stage.feed?.recopy({
      tables: [],
      table: { id, schema, name },
      above: { origin, position },
    });
    this.#reported = { origin, position };
  }
}

/** True if the two positions are as far apart as a gap of the source sets them. */
export function isGapAhead(position: string, earlier: string): boolean {
  return commitIn(position) - commitIn(earlier) >= mirrorGapCommits / 2;
}

/** The position below which the target may skip a record of this copy. */
export async function reachedAt(
  { position = "" }: MirrorTarget,
  copy: TableCopy,
  changes: ChangeCursor,
): Promise<string> {
  const own = await copy.reached?.(changes) ?? "";
  return own > position ? own : position;
}
