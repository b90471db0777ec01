/** Finds the pipelines of one command that must change together, and packs their groups into calls. */
import { jointCallPipelines } from "../../clients/limits.ts";
import type { PipelineConfig } from "../../proto/messages/router.ts";
import { jointGroups, type ReaderChange } from "../plan/edits/joint_groups.ts";
import type { FindSources } from "../plan/shared_sources.ts";
import type { FilePipeline } from "./pipeline_file.ts";
import { isUnchanged } from "./unchanged.ts";

export interface FileChange extends ReaderChange {
  /** Undefined if the pipeline stops because it has no file. */
  readonly file?: FilePipeline;
}

/** The groups of one call. */
export type JointCall = readonly (readonly FileChange[])[];

export interface ApplyOrder {
  /** These go first, one by one. */
  readonly alone: readonly FilePipeline[];
  /** Only the last call stops pipelines without a file, because that can depend on all earlier results. */
  readonly calls: readonly JointCall[];
}

/** The cluster before the command, with the ids that operators know. */
export interface KnownCluster {
  readonly stored: (id: string) => PipelineConfig | undefined;
  readonly find: FindSources;
}

export function applyOrder(
  files: readonly FilePipeline[],
  stoppedIds: readonly string[],
  { stored, find }: KnownCluster,
): ApplyOrder {
  const stops = stoppedIds.flatMap((id) => stored(id) ?? [])
    .map((before) => ({ before, after: { ...before, enabled: false } }));
  const changes: FileChange[] = [...changesOf(files, stored), ...stops];
  const groups = jointGroups(changes, find).map((group) =>
    group.filter(({ before, after }) => !before || !isUnchanged(before, after))
      .sort(pausesFirst)
  ).filter(({ length }) => length > 0);
  const joint = new Set(groups.flat().map(({ file }) => file));
  const stopping = groups.filter(hasStop);
  return {
    alone: files.filter((file) => !joint.has(file)),
    calls: [
      ...packed(groups.filter((group) => !hasStop(group))),
      ...stopping.length > 0 ? [stopping] : [],
    ],
  };
}

export function filesOf(call: JointCall): FilePipeline[] {
  return call.flat().flatMap(({ file }) => file ?? []);
}

export function stoppedIdsOf(call: JointCall): string[] {
  return call.flat().flatMap(({ file, after }) => file ? [] : after.id);
}

function changesOf(
  files: readonly FilePipeline[],
  stored: KnownCluster["stored"],
): FileChange[] {
  const renamed = new Set<string>();
  const present = (id: string | undefined) =>
    id && !renamed.has(id) ? stored(id) : undefined;
  return files.map((file) => {
    const { config: after } = file;
    const before = present(after.id) ?? present(after.was);
    if (before && before.id !== after.id) renamed.add(before.id);
    return { file, before, after };
  });
}

/** A successor must not be checked as if it ran beside the pipeline that it replaces. */
function pausesFirst(a: FileChange, b: FileChange): number {
  const rank = ({ before, after }: FileChange) =>
    before?.enabled && !after.enabled && before.id === after.id ? 0 : 1;
  return rank(a) - rank(b);
}

function hasStop(group: readonly FileChange[]): boolean {
  return group.some(({ file }) => !file);
}

function packed(groups: readonly (readonly FileChange[])[]): JointCall[] {
  const calls: (readonly FileChange[])[][] = [];
  let size = Infinity;
  for (const group of groups) {
    // Code makes a pipeline large, and one entry of the log has a limit.
    const weight = hasCode(group) ? jointCallPipelines : group.length;
    size += weight;
    if (size > jointCallPipelines) {
      calls.push([]);
      size = weight;
    }
    calls.at(-1)!.push(group);
  }
  return calls;
}

function hasCode(group: readonly FileChange[]): boolean {
  return group.some(({ after }) => after.stages.some((it) => it.function));
}
