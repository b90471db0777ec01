/** Decides whether an edited source can read on behind its records in flight, from a cursor that is not stored yet. */
import { resolvedOptions } from "../../../connectors/connector_options.ts";
import { specOf } from "../../../connectors/connectors.ts";
import type { BufferOptions } from "../../../connectors/shared/contract/definition.ts";
import { readerSuffix } from "../../../core/topology/buffer_stages.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import type { ConnectorStage } from "./remote_driver.ts";

export function canReadOn(
  before: ConnectorStage,
  after: ConnectorStage,
): boolean {
  if (before.name !== after.name) return false;
  const place = placeOf(before);
  return place !== undefined && place === placeOf(after);
}

/** True if the edit changes a connector that fetches, and its new driver must wait for the records of the old one. */
export function waitsAfterEdit(
  before: Plan,
  after: Plan,
  stageId: string,
): boolean {
  const old = fetcherIn(before, stageId), edited = fetcherIn(after, stageId);
  if (!old || !edited) return false;
  const isSame = old.name === edited.name && old.options === edited.options;
  return !isSame && !canReadOn(old, edited);
}

function fetcherIn(
  { config, pipeline, stages }: Plan,
  stageId: string,
): ConnectorStage | undefined {
  const source = pipeline?.sources.find(({ id }) => id === stageId);
  const hosted = source?.selector.hosted;
  if (hosted?.kind !== "connector" || stages[source!.index]!.facts.listens) {
    return undefined;
  }
  return { ...hosted, pipelineId: config.id, stageId };
}

/** Names the data in which the cursors of a source count. Undefined if a read must begin at the stored cursor. */
function placeOf(stage: ConnectorStage): string | undefined {
  const options = resolvedOptions(stage);
  if (stage.stageId.endsWith(readerSuffix)) {
    const { servers, stream, partitions } = options as BufferOptions;
    return JSON.stringify([servers, stream, partitions]);
  }
  const { input, forgetsSettled, feedsMirror, pool } = specOf(stage)!
    .facts(options, stage);
  // Such a server could forget the records in flight, or take the start of a read for their end.
  if (!input || forgetsSettled || feedsMirror) return undefined;
  return JSON.stringify([{ ...input, start: undefined }, pool]);
}
