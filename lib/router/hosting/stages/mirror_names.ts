/** The router's part in the guard of a mirror against new names: it knows the tables that are gone, and stores confirmations. */
import type { StageName } from "../../../connectors/shared/contract/contract.ts";
import {
  sentName,
  type SentNames,
} from "../../../connectors/shared/mirror/backfill/sent_tables.ts";
import {
  type StoredWait,
  waitsName,
} from "../../../connectors/shared/mirror/copy_report.ts";
import {
  type Entry,
  entryPrefix,
  idOf,
} from "../../../connectors/shared/mirror/migrations/descriptions.ts";
import { confirmationName } from "../../../connectors/shared/mirror/name_guard.ts";
import {
  hasWildcard,
  matcherOf,
} from "../../../connectors/shared/placeholders/table_patterns.ts";
import { pathsOf } from "../../../pipelines/plan/mirror_paths.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { type GapState, notesFrom } from "./gap_checkpoints.ts";
import type { ConnectorHost } from "./remote_driver.ts";

type Host = Pick<ConnectorHost, "memoryOf">;

/** Confirms the new names of the tables that an operator has named. A pattern confirms nothing. */
export async function confirmNames(
  host: Host,
  plan: Plan,
  tables: readonly string[],
): Promise<void> {
  if (tables.length === 0) return;
  const matches = matcherOf(tables.filter((it) => !hasWildcard(it)), "exact");
  for (const { mirror } of pathsOf(plan)) {
    const stage = { pipelineId: plan.config.id, stageId: mirror.id };
    for (const wait of await waitsAt(host, stage)) {
      const { schema, name, hold } = wait;
      // The status shows names without quotes.
      const isNamed = matches(schema, name) ||
        tables.includes(`${schema}.${name}`);
      if (!hold || !isNamed) continue;
      await host.memoryOf(stage).save(confirmationName(wait), hold);
    }
  }
}

/** The tables that a mirror knows under a name that its source no longer sends for them. */
export async function goneTables(
  host: Host,
  state: GapState,
  source: StageName,
  mirror: StageName,
): Promise<string[]> {
  const text = await host.memoryOf(source).load(sentName);
  if (text === undefined) return [];
  const sent: SentNames = JSON.parse(text);
  const present = new Set(Object.values(sent));
  const known = new Map<string, string>();
  for (const note of notesFrom(state, mirror, entryPrefix)) {
    const { id, description: { schema, name }, isReplaced }: Entry = JSON.parse(
      note,
    );
    if (!isReplaced) known.set(id, `${schema}.${name}`);
  }
  // The description of a table that waits can have its old name.
  for (const wait of await waitsAt(host, mirror)) {
    known.set(idOf(wait), `${wait.schema}.${wait.name}`);
  }
  const gone = known.entries()
    .filter(([id, name]) =>
      !present.has(name) || (sent[parseInt(id)] ?? name) !== name
    );
  return [...new Set(gone.map(([, name]) => name))];
}

async function waitsAt(host: Host, mirror: StageName): Promise<StoredWait[]> {
  return JSON.parse(await host.memoryOf(mirror).load(waitsName) ?? "[]");
}
