/**
 * Finds the changes of one command that must take effect between the same two records.
 *
 *   create a, which reads orders                  group 1, because two readers of orders start or stop
 *   create b, which reads clicks                  alone
 *   prune c, which reads orders                   group 1
 *   change the batch of d, which reads clicks     alone, because d takes the same records as before
 *   change the batch of e, which reads orders     group 1, so that the readers are checked in their order
 */
import {
  type PipelineConfig,
  StageType,
} from "../../../../proto/messages/router.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import { sameBytes } from "../../../base/same_bytes.ts";
import { type FindSources, sourceNames } from "../shared_sources.ts";
import { workOf } from "./renames.ts";

export interface ReaderChange {
  /** Undefined for a new pipeline. */
  readonly before: PipelineConfig | undefined;
  readonly after: PipelineConfig;
}

/** Each group has its changes in their order. */
export function jointGroups<Change extends ReaderChange>(
  changes: readonly Change[],
  find: FindSources,
): Change[][] {
  const readings = changes.flatMap((change) =>
    [...sourcesOf([change.before, change.after], find)].map((name) => ({
      name,
      change,
    }))
  );
  const groupOf = new Map<Change, Set<Change>>();
  for (const ofSource of Map.groupBy(readings, (it) => it.name).values()) {
    const readers = ofSource.map(({ change }) => change);
    if (readers.length > 1 && readers.filter(movesRecords).length > 1) {
      join(groupOf, readers);
    }
  }
  // A pipeline that takes a freed id must not come before the rename.
  const byWas = new Map(changes.map((change) => [change.after.was, change]));
  for (const change of changes) {
    const rename = byWas.get(change.after.id);
    if (rename && groupOf.has(rename)) join(groupOf, [rename, change]);
  }
  const members = changes.filter((change) => groupOf.has(change));
  return [...Map.groupBy(members, (change) => groupOf.get(change)).values()];
}

function join<Change>(
  groupOf: Map<Change, Set<Change>>,
  changes: readonly Change[],
): void {
  const group = groupOf.get(changes[0]!) ?? new Set();
  for (const change of changes) {
    if (group.has(change)) continue;
    for (const member of groupOf.get(change) ?? [change]) {
      groupOf.set(member, group.add(member));
    }
  }
}

/** A connector, or a source at an address, has its own position in each pipeline. */
export function sourcesOf(
  configs: readonly (PipelineConfig | undefined)[],
  find: FindSources,
): ReadonlySet<string> {
  const names = configs
    .flatMap((config) => config?.enabled ? config.stages : [])
    .filter(({ stageType }) => stageType === StageType.Source)
    .flatMap(({ serviceSelector }) => serviceSelector ?? [])
    .flatMap(({ serviceName: service, groupId, labels }) =>
      sourceNames({ service, groupId, labels }, find)
    );
  return new Set(names);
}

/** True if the change can decide whether a record reaches a sink. */
function movesRecords({ before, after }: ReaderChange): boolean {
  return !before || !sameBytes(routesOf(before), routesOf(after));
}

function routesOf({ enabled, stages, edges }: PipelineConfig): Uint8Array {
  return configCodec.encode({
    enabled,
    edges,
    stages: stages.map((stage) => ({
      id: stage.id,
      name: workOf(stage),
      serviceSelector: stage.serviceSelector,
      routingRules: stage.routingRules,
    })),
  });
}
