// Pure
/** What `--prepare --verify before` has proven, and whether that still holds at the switch. */
import type { RowKey } from "../contract/inspection.ts";
import type { Guard, GuardedTable, MirrorLedger, Snapshot } from "./move.ts";
import { listed } from "../mirror/name_list.ts";

/** What a proof depends on. */
export interface Basis extends Omit<MirrorLedger, "position"> {
  /** Changes with each version of the pipeline. */
  readonly pipeline: string;
}

/** The stored form. Later versions must read it. */
export interface Proof extends Basis {
  readonly atMs: number;
  readonly tables: readonly ProvenTable[];
  /** As it was before the first row was read. A stored proof can lack it. */
  readonly guard?: Guard;
}

/** A proof that is not void, as it stands now. */
export interface Standing extends Proof {
  readonly guardNow: Guard;
  /** The proven tables that others may have written. */
  readonly doubted: readonly string[];
}

export interface ProvenTable {
  readonly name: string;
  readonly rows: number;
  /** The rows that kept changing, and are not proven. */
  readonly busy: readonly RowKey[];
}

/** Says what has made the proof void. A new table does not: it only lacks a proof. */
export function voidingOf(proof: Basis, now: Basis): string | undefined {
  if (proof.pipeline !== now.pipeline) return "the pipeline was changed";
  const changed = (before: Snapshot, after: Snapshot) =>
    listed(Object.keys(before).filter((name) => before[name] !== after[name]));
  const migrated = changed(proof.shapes, now.shapes);
  if (migrated) return `a migration has changed ${migrated}`;
  const copied = changed(proof.copies, now.copies);
  return copied ? `a gap or a new copy has touched ${copied}` : undefined;
}

/** Says where someone has dropped or disabled the guard. A partition that has come or gone gives only a warning. */
export function breachOf(
  before: Guard | undefined,
  now: Guard,
): string | undefined {
  const broken = Object.entries(before?.tables ?? {}).filter((
    [name, { triggers }],
  ) =>
    Object.entries(now.tables[name]?.triggers ?? {}).some(([id, text]) =>
      triggers[id] && triggers[id] !== text
    )
  );
  return broken.length === 0
    ? undefined
    : `its triggers at the target were dropped, disabled or bypassed by a subscription on ${
      listed(broken.map(([name]) => name))
    }`;
}

export function isGuarded(table: GuardedTable | undefined): boolean {
  return table !== undefined && !Object.values(table.triggers).includes("");
}

/** The tables that have no guard, or that another writer has changed. */
export function doubtedTables(
  names: readonly string[],
  before: Guard | undefined,
  now: Guard,
): string[] {
  return names.filter((name) => {
    const [was, is] = [before?.tables[name], now.tables[name]];
    return !isGuarded(was) || was!.writes !== is?.writes;
  });
}

/** The tables that others have written between two looks, or are writing. */
export function writtenTables(before: Guard, now: Guard): string[] {
  return Object.entries(now.tables).filter(([name, { writes, isHeld }]) =>
    isHeld || writes !== before.tables[name]?.writes
  ).map(([name]) => name);
}
