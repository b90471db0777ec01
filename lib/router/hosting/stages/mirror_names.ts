/** The router's part in the guard of a mirror against new names: it stores confirmations. */
import type { StageName } from "../../../connectors/shared/contract/contract.ts";
import {
  type StoredWait,
  waitsName,
} from "../../../connectors/shared/mirror/copy_report.ts";
import { confirmationName } from "../../../connectors/shared/mirror/waits.ts";
import {
  hasWildcard,
  matcherOf,
} from "../../../connectors/shared/placeholders/table_patterns.ts";
import { pathsOf } from "../../../pipelines/plan/mirror_paths.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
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

async function waitsAt(host: Host, mirror: StageName): Promise<StoredWait[]> {
  return JSON.parse(await host.memoryOf(mirror).load(waitsName) ?? "[]");
}
