/** Lets Workers load the drivers of a pipeline while the caller loads its router. */
import { definitionOf } from "../../connectors/connectors.ts";
import type { Plan } from "../../pipelines/plan/plan.ts";
import type { ConnectorWorkers } from "../hosting/stages/connector_workers.ts";

export function prepareWorkers(workers: ConnectorWorkers, plan: Plan): void {
  for (const { selector: { hosted } } of plan.pipeline?.stages ?? []) {
    if (hosted?.kind !== "connector") continue;
    const { name, role } = hosted, definition = definitionOf(name)!;
    workers.prepare({ name, role, folder: definition.name }, definition[role]!);
  }
  workers.endSpares();
}
