/**
 * Carries out the steps of a migration in a `MirrorStore`. A table with a new key is built beside the old one,
 * and `StoreCopy` swaps it in after its copy. Data that is in the way gets another name, and is never dropped.
 */
import { Code, hasCode, messageOf } from "../../../../base/errors.ts";
import type { TableName } from "../../contract/contract.ts";
import { digest } from "../../contract/digest.ts";
import type {
  RowSet,
  SourceColumn,
} from "../../../../core/records/table_change.ts";
import { columnType } from "../../column_types/postgres_types.ts";
import type { ChangeCursor } from "../cursor.ts";
import { asideName, type MigrationStep } from "../migrations/steps.ts";
import { tableLabel } from "../stops.ts";
import { isClaimOf, withRename } from "./claims.ts";
import { removeRows } from "./row_removal.ts";
import type { Claim } from "./store.ts";
import type { StoreTarget } from "./store_driver.ts";
import type { StoreEditor } from "./store_editor.ts";

type Outcome = "done" | "copy";

/** Lives for one step. */
export class StoreMigration {
  readonly #parent: StoreTarget;
  readonly #editor: StoreEditor;
  readonly #changes: ChangeCursor;
  readonly #step: MigrationStep;
  /** Stays in the claim once the step has begun, so that a repeat does not take its own work for other data. */
  readonly #stepId: string;
  readonly #tag: string;
  /** The table that readers know. */
  readonly #place: string;
  /** The table that gets the changes, and its claim. It differs from `#place` while a new one is built. */
  #target: string;
  #claim!: Claim;

  constructor(
    parent: StoreTarget,
    editor: StoreEditor,
    changes: ChangeCursor,
    step: MigrationStep,
  ) {
    this.#parent = parent;
    this.#editor = editor;
    this.#changes = changes;
    this.#step = step;
    this.#stepId = digest([JSON.stringify(step)]).slice(0, 12);
    this.#tag = digest([changes.table.origin, changes.position]).slice(0, 8);
    this.#place = this.#target = parent.store.targetOf(changes.table);
  }

  async run(): Promise<Outcome> {
    const step = this.#step, { store, session } = this.#parent;
    if (step.kind === "rename table") return await this.#renameTable(step);
    const { table } = this.#changes, own = await store.claimOf(this.#place);
    if (!isClaimOf(own, session.name, table)) return "done";
    const next = own.next && await store.claimOf(own.next.target);
    if (next) this.#target = own.next!.target;
    this.#claim = next ?? own;
    switch (step.kind) {
      case "drop partition":
        return step.keepsRows ? "done" : await this.#drop(step.partition.rows);
      case "rename column":
        return await this.#renameColumn(step.from, step.to);
      case "add column":
        return await this.#addColumn(step.column, step.value);
      case "retype":
        await this.#unchoose(step.to[0]);
        if (!table.key.includes(step.to[0])) {
          return step.keepsValues ? "done" : await this.#retype(step.to);
        }
        // A decimal without a scale has other stored texts, so its keys would not meet the old ones.
        return step.keepsValues && hasScale(step.from) === hasScale(step.to)
          ? "done"
          : await this.#rebuild(own);
      case "new key":
        return await this.#rebuild(own);
      case "drop column":
        await this.#begin(this.#claim);
        return "done";
      case "empty column":
        return await this.#empty(step.name);
    }
  }

  async #renameTable(
    step: Record<"from" | "to" | "aside", TableName>,
  ): Promise<Outcome> {
    const { store, session, marks } = this.#parent, editor = this.#editor;
    const from = store.targetOf(step.from), to = store.targetOf(step.to);
    const claim = await store.claimOf(from), other = await store.claimOf(to);
    const hasBegun = claim?.step === this.#stepId;
    if (!hasBegun && !isClaimOf(claim, session.name, step.from)) return "done";
    // In SQLite, names that differ only in case are one table.
    const isTaken = from !== to && other?.step !== this.#stepId &&
      JSON.stringify(other) !== JSON.stringify(claim) &&
      await editor.columnsOf(to) !== undefined;
    // The table of another program stays. The engine checks whether a copy may take it.
    if (isTaken && other?.mirror !== session.name) return "copy";
    await marks.forgetNow(step.from, step.to);
    if (isTaken) {
      // The source may still have that table, whose own rename then follows.
      const aside = store.targetOf(step.aside);
      const source = [step.aside.schema, step.aside.name] as const;
      await editor.setClaim(to, { ...other!, source });
      await editor.move(to, aside);
      session.stage.log.warn(
        "Copy of a table was set aside, because another table takes its name",
        { [store.noun]: to, now: aside },
      );
    }
    const source = [step.to.schema, step.to.name] as const;
    await editor.setClaim(from, { ...claim!, source, step: this.#stepId });
    if (from !== to) await editor.move(from, to);
    return "done";
  }

  /** The step has the old names of the key's columns. */
  async #drop(rows: RowSet | undefined): Promise<Outcome> {
    const { table, position } = this.#changes;
    const { key, offset, raise } = this.#claim;
    const names = key?.map(([name]) => name) ?? [];
    if (!key || !rows?.every(({ column }) => names.includes(column))) {
      return "copy";
    }
    const source = { ...table, key: names, columns: key };
    await removeRows(
      this.#parent,
      { target: this.#target, source, columns: names, raise },
      BigInt(`0x${position}`) + BigInt(offset),
      { inside: rows },
    );
    return "done";
  }

  async #renameColumn(from: string, to: string): Promise<Outcome> {
    await this.#begin(withRename(this.#claim, from, to));
    const columns = (await this.#editor.columnsOf(this.#target))!;
    if (!columns.includes(from)) return "done";
    await this.#forgetMark();
    if (columns.includes(to)) await this.#setAside(to);
    await this.#setTwinAside(to, columns.filter((name) => name !== from));
    await this.#editor.renameColumn(this.#target, from, to);
    // The other column may have had later values.
    return columns.includes(to) ? "copy" : "done";
  }

  async #addColumn(
    column: SourceColumn,
    value: string | null,
  ): Promise<Outcome> {
    const editor = this.#editor, target = this.#target, [name] = column;
    const columns = (await editor.columnsOf(target))!;
    const exists = columns.includes(name);
    await this.#setTwinAside(name, columns);
    if (!exists && value === null) return "done";
    const isInWay = exists && this.#claim.step !== this.#stepId &&
      await editor.hasValues(target, name);
    await this.#forgetMark();
    if (isInWay) await this.#setAside(name);
    await this.#begin(this.#claim);
    if (value !== null) {
      const text = this.#parent.store.storedText(column, value);
      await editor.fill(target, column, text);
    }
    return isInWay ? "copy" : "done";
  }

  /** The source has migrated the column, so the mirror may change its type from now on. */
  async #unchoose(column: string): Promise<void> {
    const chosen = this.#claim.chosen?.filter(([name]) => name !== column);
    if (chosen?.length === this.#claim.chosen?.length) return;
    this.#claim = { ...this.#claim, chosen };
    await this.#editor.setClaim(this.#target, this.#claim);
  }

  async #retype(column: SourceColumn): Promise<Outcome> {
    const claim = this.#claim;
    const retyped = [...new Set(claim.retyped).add(column[0])];
    await this.#begin({ ...claim, retyped });
    await this.#forgetMark();
    await this.#editor.retype(this.#target, column, "before copy");
    return "done";
  }

  /** A table that was being built has nothing that the new copy would not bring. */
  async #rebuild(own: Claim): Promise<Outcome> {
    const { store } = this.#parent, editor = this.#editor, place = this.#place;
    const { table } = this.#changes, tag = this.#tag;
    const next = own.next ??
      { target: `${place}_new_${tag}`, aside: `${place}_old_${tag}` };
    const columns = (await editor.columnsOf(place))!
      .map((name) => [name, name] as const);
    const asides = this.#target === place
      ? [...own.asides ?? [], { target: next.aside, columns }]
      : this.#claim.asides;
    await this.#forgetMark();
    await editor.setClaim(place, { ...own, next });
    await editor.prepare(place, next.target, [
      ...table.key,
      ...this.#claim.retyped ?? [],
    ]);
    await store.fit(next.target, table, {
      ...this.#claim,
      next: undefined,
      retyped: undefined,
      chosen: undefined,
      asides,
      awaitsCopy: true,
      isBuilt: undefined,
    });
    return "copy";
  }

  /** Also empties the tables that earlier migrations have set aside. */
  async #empty(name: string): Promise<Outcome> {
    const editor = this.#editor, { asides = [] } = this.#claim;
    const empty = async (target: string, column: string): Promise<void> => {
      if (!(await editor.columnsOf(target))?.includes(column)) return;
      await editor.empty(target, column);
    };
    await this.#forgetMark();
    await empty(this.#target, name);
    for (const aside of asides) {
      const [, column] = aside.columns.find(([now]) => now === name) ?? [];
      if (column === undefined) continue;
      const isInPlace = aside === asides.at(-1) && this.#target !== this.#place;
      const target = isInPlace ? this.#place : aside.target;
      await empty(target, column).catch((error) => {
        if (hasCode(error, Code.Unavailable)) throw error;
        // The column can be the key there.
        this.#parent.session.stage.log.warn(
          "Excluded column still has values in an old copy: remove that copy",
          { copy: aside.target, column, reason: messageOf(error) },
        );
      });
    }
    return "done";
  }

  /** Frees the name from a dropped column that has it in another case. */
  async #setTwinAside(name: string, columns: readonly string[]): Promise<void> {
    if (!this.#editor.ignoresCase) return;
    const twin = columns.find((each) =>
      each !== name && each.toLowerCase() === name.toLowerCase() &&
      !this.#changes.table.columns.some(([live]) => live === each)
    );
    if (twin !== undefined) await this.#setAside(twin);
  }

  async #setAside(column: string): Promise<void> {
    const now = asideName(column, this.#tag);
    await this.#editor.renameColumn(this.#target, column, now);
    const table = tableLabel(this.#changes.table);
    this.#parent.reportAside({ table, column, now });
  }

  /** Stores the claim, unless this step has done that before. */
  async #begin(claim: Claim): Promise<void> {
    if (this.#claim.step === this.#stepId) return;
    this.#claim = { ...claim, step: this.#stepId };
    await this.#editor.setClaim(this.#target, this.#claim);
  }

  /** A target that is built again counts its writes from the start. */
  #forgetMark(): Promise<void> {
    return this.#parent.marks.forgetNow(this.#changes.table);
  }
}

function hasScale(column: SourceColumn): boolean {
  return columnType(column).kind === "decimal";
}
