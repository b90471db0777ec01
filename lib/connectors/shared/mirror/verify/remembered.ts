/** What the cluster remembers about a mirror and `verify` must know. */
import type { StageMemory } from "../../contract/contract.ts";
import type {
  RowSet,
  SourcePartition,
  SourceTable,
} from "../../../../core/records/table_change.ts";
import { type StoredWait, waitsName } from "../copy_report.ts";
import { historyName, positionIn } from "../history.ts";
import {
  Descriptions,
  descriptionsDigestName,
  idOf,
} from "../migrations/descriptions.ts";
import { presentRows } from "../migrations/partitions.ts";

export interface Remembered {
  waits(): Promise<readonly StoredWait[]>;
  /** The partitions that have left the table, and whose rows stay in its copy. */
  kept(table: SourceTable): Promise<readonly SourcePartition[]>;
  /** The rows that surely belong to no old partition. Undefined unless the copy is an archive. */
  present(table: SourceTable): Promise<readonly RowSet[] | undefined>;
}

export function remembered(memory: StageMemory): Remembered {
  const describe = async (table: SourceTable) =>
    (await new Descriptions(memory).get(idOf(table), table.origin))
      ?.description;
  return {
    waits: async () => JSON.parse(await memory.load(waitsName) ?? "[]"),
    kept: async (table) => (await describe(table))?.kept ?? [],
    present: (table) => describe(table).then((it) => it && presentRows(it)),
  };
}

/** Changes with each step of a migration, even inside a batch. For a target with a position, later writes change it too. */
export async function workDoneIn(memory: StageMemory): Promise<string> {
  const position = positionIn(await memory.load(historyName));
  return `${position} ${await memory.load(descriptionsDigestName)}`;
}
