/**
 * Finds the pipelines that a file replaces. One command checks its files one after the other, so a predecessor
 * can still run then. A successor must keep its keys, or the sink would store the same records again.
 *
 *   stored   old: orders -> clean_v1 -> book
 *   file     new: orders -> clean_v2 -> book
 *
 * If the command prunes old, or leads it away from book, then new replaces old. A paused pipeline can come back.
 */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { Plan } from "../plan/plan.ts";
import { producerKeyNames } from "../plan/producer_keys.ts";
import type { KnownCluster } from "./joint_calls.ts";
import type { FilePipeline } from "../files/pipeline_file.ts";
import { isUnchanged } from "./unchanged.ts";

/** Returns the ids of the stored pipelines that share keys with `file` before the command, but not after it. */
export type Predecessors = (file: FilePipeline) => readonly string[];

export function predecessorsAmong(
  files: readonly FilePipeline[],
  stoppedIds: readonly string[],
  stored: KnownCluster["stored"],
): Predecessors {
  // If one file renames a pipeline and another file takes its id, the id can name either.
  const byId = Map.groupBy(
    files,
    ({ config: { id, was = id } }) => stored(id) ? id : was,
  );
  const uses = [
    ...stoppedIds.flatMap((id) => endedUses(stored(id), [])),
    ...[...byId].flatMap(([id, after]) => endedUses(stored(id), after)),
  ];
  if (uses.length === 0) return () => [];
  const byName = Map.groupBy(uses, ({ name }) => name);
  return (file) => {
    const names = new Set(namesOf(file));
    const ids = [...names].flatMap((name) => byName.get(name) ?? [])
      .filter(({ kept }) => kept.isDisjointFrom(names))
      .map(({ id }) => id);
    return [...new Set(ids)];
  };
}

interface EndedUse {
  readonly id: string;
  readonly name: string;
  /** The names that the pipeline has after the command. */
  readonly kept: ReadonlySet<string>;
}

function endedUses(
  before: PipelineConfig | undefined,
  after: readonly FilePipeline[],
): EndedUse[] {
  if (before === undefined) return [];
  if (after.some(({ config }) => isUnchanged(before, config))) return [];
  const kept = new Set(after.flatMap(namesOf));
  return producerKeyNames(new Plan(before)).filter((name) => !kept.has(name))
    .map((name) => ({ id: before.id, name, kept }));
}

function namesOf({ plan }: FilePipeline): readonly string[] {
  return producerKeyNames(plan);
}
