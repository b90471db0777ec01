/**
 * Takes a target through the migration that a notice shows. The cluster has the steps before the first one
 * begins, and hears of each that is done. So after a crash only the last step comes again.
 */
import { digest } from "../../contract/digest.ts";
import { nameKey } from "../../placeholders/table_patterns.ts";
import {
  announcesCopy,
  type SourceTable,
  type TableNotice,
} from "../../../../core/records/table_change.ts";
import type { ChangeCursor } from "../cursor.ts";
import type { MirrorSession } from "../session.ts";
import { tableLabel } from "../stops.ts";
import type { MirrorTarget } from "../target.ts";
import { Descriptions, type Entry, idOf } from "./descriptions.ts";
import {
  type MigrationStep,
  planMigration,
  planReplacement,
  planStart,
} from "./steps.ts";
import { shellWord } from "../../../../base/option_words.ts";

export class Migrator {
  readonly descriptions: Descriptions;
  readonly #session: MirrorSession;
  readonly #target: MirrorTarget;

  constructor(session: MirrorSession, target: MirrorTarget) {
    this.descriptions = new Descriptions(session.stage.memory);
    this.#session = session;
    this.#target = target;
  }

  /** Describes a new table that needs no step. That can wait for the end of the write, so new tables share it. */
  async describeIfNew(
    { table, position: at }: ChangeCursor,
    notice: TableNotice,
  ): Promise<void> {
    const { descriptions } = this, { origin } = table, id = idOf(table);
    if (
      !notice.details || await descriptions.get(id, origin) ||
      await descriptions.holderOf(table, origin)
    ) return;
    const { steps, after: description } = planStart(table, notice);
    if (steps.length === 0) descriptions.add({ id, origin, at, description });
  }

  /** True if `follow` would store something. All earlier changes must be durable by then. */
  async isDue(changes: ChangeCursor, notice: TableNotice): Promise<boolean> {
    const { table } = changes;
    if ((await this.#attached(changes, notice)).length > 0) return true;
    const own = await this.descriptions.get(idOf(table), table.origin);
    if (!own) return notice.details !== undefined;
    if (own.open || !notice.details) return own.open !== undefined;
    const { after } = planMigration(own.description, table, notice, "");
    return own.isReplaced ??
      JSON.stringify(after) !== JSON.stringify(own.description);
  }

  async follow(changes: ChangeCursor, notice: TableNotice): Promise<void> {
    const { table, position: at } = changes, { origin } = table;
    const { descriptions } = this, id = idOf(table);
    const stored = await descriptions.get(id, origin);
    if (stored?.open) await this.#finish(changes, stored);
    for (const entry of await this.#attached(changes, notice)) {
      await descriptions.set({ ...entry, at, isReplaced: true });
    }
    if (!await this.isDue(changes, notice)) return;
    const own = stored?.isReplaced
      ? undefined
      : await descriptions.get(id, origin);
    const hasName = own && nameKey(own.description) === nameKey(table);
    const holder = hasName
      ? undefined
      : await descriptions.holderOf(table, origin);
    const tag = digest([origin, at]).slice(0, 8);
    const plan = own
      ? planMigration(own.description, table, notice, tag)
      : holder
      ? planReplacement(holder.description, table, notice, tag)
      : planStart(table, notice);
    const { steps, after: description } = plan;
    if (!own && !holder) {
      if (stored) await this.#awaitCopy(changes);
      await descriptions.hold(table);
    }
    const needsCopy = plan.needsCopy ||
      steps.length > 0 && await this.#isAhead(changes);
    const open = steps.length > 0 || holder || needsCopy
      ? { table, notice, steps, needsCopy, displaced: holder?.id }
      : undefined;
    const entry = { id, origin, at, description, open };
    await descriptions.set(entry);
    if (open) await this.#finish(changes, entry);
  }

  /** An operator may have filled such a column, so only a new copy empties it. */
  async warnOfExcluded(table: SourceTable): Promise<void> {
    const entry = await this.descriptions.get(idOf(table), table.origin);
    const { unchecked } = entry?.description ?? {},
      { log, pipelineId } = this.#session.stage;
    if (!unchecked) return;
    log.warn(
      `Excluded columns may still have values at the target, if a pipeline has sent them before. To empty them, run: conveyor recopy ${
        shellWord(pipelineId)
      }`,
      { table: tableLabel(table), columns: unchecked.join(", ") },
    );
  }

  /** After a restore of the router, steps run again. They can undo later changes, which the target then skips as repeats. */
  async #isAhead(changes: ChangeCursor): Promise<boolean> {
    const target = this.#target;
    return await target.isAhead?.(changes) ?? target.hasPassed?.(changes) ??
      false;
  }

  /** The tables that have become partitions. A target may reuse their names for the partitions. */
  async #attached(
    { table, position }: ChangeCursor,
    { partitioning }: TableNotice,
  ): Promise<Entry[]> {
    if (!partitioning?.missing) return [];
    const holders = await Promise.all(
      partitioning.partitions.map((partition) =>
        this.descriptions.holderOf(partition, table.origin)
      ),
    );
    return holders.flatMap((it) => it && it.at < position ? it : []);
  }

  async #finish(changes: ChangeCursor, entry: Entry): Promise<void> {
    const { descriptions } = this;
    let open = entry.open!;
    if (open.displaced && open.steps[0]?.kind !== "rename table") {
      await this.#displace(entry, undefined);
    }
    for (const step of open.steps) {
      const isDone = await this.#run(changes, entry, step);
      if (step.kind === "rename table") {
        if (!isDone) await this.#awaitCopy(changes);
        await this.#displace(entry, isDone ? step : undefined);
      }
      // A target that cannot rename has no table for the further steps.
      const steps = !isDone && step.kind === "rename table"
        ? []
        : open.steps.slice(1);
      open = {
        ...open,
        steps,
        needsCopy: open.needsCopy || !isDone,
        displaced: undefined,
      };
      await descriptions.set({ ...entry, open });
      if (steps.length === 0) break;
    }
    // A table that waits gets its copy when the wait ends.
    if (
      open.needsCopy && !announcesCopy(changes.notice) &&
      !this.#session.waits.get(entry.id)
    ) await this.#session.requestCopy(changes.table);
    await descriptions.set({ ...entry, open: undefined });
  }

  /** The step sees the notice that it was planned for. After a crash the cursor can have a later one. */
  async #run(
    changes: ChangeCursor,
    { open }: Entry,
    step: MigrationStep,
  ): Promise<boolean> {
    const { table, notice } = changes, label = tableLabel(open!.table);
    const { log } = this.#session.stage;
    log.info("Migrating table", { table: label, step: step.kind });
    if (
      step.kind === "drop partition" && step.keepsRows && !step.partition.rows
    ) {
      log.warn(
        "No simple condition names the rows of an old partition. " +
          (this.#target.setsRowsAside
            ? "The next copy of their table sets them aside"
            : "So from now on, a copy removes no row of their table"),
        { table: label, partition: step.partition.name },
      );
    }
    Object.assign(changes, { table: open!.table, notice: open!.notice });
    try {
      return await this.#target.migrate?.(changes, step) === "done";
    } finally {
      Object.assign(changes, { table, notice });
    }
  }

  /** Gives the name to the table. Its former holder has moved aside, or has lost its copy. */
  async #displace(
    { origin, at, open }: Entry,
    rename: MigrationStep & { kind: "rename table" } | undefined,
  ): Promise<void> {
    const { descriptions } = this, { displaced, table } = open!;
    const other = displaced && await descriptions.get(displaced, origin);
    if (other) {
      const description = { ...other.description, ...rename?.aside };
      await descriptions.set({
        ...other,
        at,
        description,
        ...!rename && { isReplaced: true },
      });
    }
    await descriptions.hold(table);
  }

  /** The target has no place for the table's changes yet. */
  #awaitCopy({ table, position }: ChangeCursor): Promise<void> {
    return this.#session.waits.add({ table, position });
  }
}
