// Pure
/** What `--prepare --verify before` has proven, and whether that still holds at the switch. */
import type { RowKey } from "../connector/inspection.ts";
import type { MirrorLedger, Snapshot } from "./move.ts";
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
