/** What the cluster remembers about a mirror and `verify` must know: tables that wait, and partitions that are kept. */
import type { StageMemory } from "../../connector/contract.ts";
import type { SourcePartition, SourceTable } from "../../data/table_change.ts";
import { type StoredWait, waitsName } from "../copy_report.ts";
import { Descriptions, idOf } from "../migrations/descriptions.ts";

export interface Remembered {
  waits(): Promise<readonly StoredWait[]>;
  /** The partitions that have left the table, and whose rows stay in its copy. */
  kept(table: SourceTable): Promise<readonly SourcePartition[]>;
}

export function remembered(memory: StageMemory): Remembered {
  return {
    waits: async () => JSON.parse(await memory.load(waitsName) ?? "[]"),
    kept: async (table) => {
      const entry = await new Descriptions(memory).get(
        idOf(table),
        table.origin,
      );
      return entry?.description.kept ?? [];
    },
  };
}
