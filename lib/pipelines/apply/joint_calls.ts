/**
 * Splits the files of one command into steps. The result must be that of sending them one by one. So a joint call
 * takes all changes from the first reader of a group to its last one. Pipelines without a file come last.
 * If that is too much for one entry of the log, the order gives way, and each group gets its own call.
 */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { configCodec } from "../../../proto/shared_codecs.ts";
import { commandBytesMax } from "../../core/cluster/limits.ts";
import {
  jointGroups,
  type ReaderChange,
  sourcesOf,
} from "../plan/edits/joint_groups.ts";
import type { FindSources } from "../plan/shared_sources.ts";
import type { FilePipeline } from "../files/pipeline_file.ts";
import { isUnchanged } from "./unchanged.ts";

export interface FileChange extends ReaderChange {
  /** Undefined if the pipeline stops because it has no file. */
  readonly file?: FilePipeline;
  /** The sources that it reads afterwards. */
  readonly sources: ReadonlySet<string>;
}

export interface JointCall {
  readonly changes: readonly FileChange[];
  /** The changes among them that share a source. */
  readonly groups: readonly (readonly FileChange[])[];
}

export interface ApplyStep {
  /** These go first, one by one. */
  readonly alone: readonly FilePipeline[];
  readonly call?: JointCall;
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
): readonly ApplyStep[] {
  // A paused reader counts as a running one, because it must leave its sources before another reader starts.
  const stops = stoppedIds.flatMap((id) => stored(id) ?? []).map((config) => ({
    before: { ...config, enabled: true },
    after: { ...config, enabled: false },
  }));
  const changes: FileChange[] = [...changesOf(files, stored), ...stops]
    .map((it) => ({ ...it, sources: sourcesOf([it.after], find) }));
  const groupOf = new Map(
    jointGroups(changes, find).map((group) => group.filter(isChanged))
      .flatMap((group) => group.map((change) => [change, group] as const)),
  );
  const steps: ApplyStep[] = [];
  const alone: FilePipeline[] = [];
  const joint: FileChange[] = [];
  const groups: FileChange[][] = [];
  let openGroups = 0;
  for (const change of changes) {
    const group = groupOf.get(change);
    if (group?.[0] === change) {
      groups.push(group);
      openGroups++;
    }
    const isBetween = openGroups > 0 && change.file !== undefined;
    if (group || isBetween && isChanged(change)) joint.push(change);
    else if (change.file) alone.push(change.file);
    if (group?.at(-1) === change) openGroups--;
    if (!group || openGroups > 0) continue;
    const span = { changes: joint.splice(0), groups: groups.splice(0) };
    const parts = fitsOneEntry(span)
      ? [span]
      : span.groups.map((group) => ({ changes: group, groups: [group] }));
    if (parts[0] !== span) {
      const others = span.changes.filter((it) => !groupOf.has(it));
      alone.push(...others.map(({ file }) => file!));
    }
    for (const part of parts) {
      const call = { ...part, changes: part.changes.toSorted(pausesFirst) };
      steps.push({ alone: alone.splice(0), call });
    }
  }
  return [...steps, { alone }];
}

/** The other half is for what the router adds to each pipeline. */
function fitsOneEntry({ changes }: JointCall): boolean {
  const sizes = changes.map(({ after }) => configCodec.encode(after).length);
  return sizes.reduce((a, b) => a + b) <= commandBytesMax / 2;
}

export function filesOf({ changes }: JointCall): FilePipeline[] {
  return changes.flatMap(({ file }) => file ?? []);
}

export function stoppedIdsOf({ changes }: JointCall): string[] {
  return changes.flatMap(({ file, after }) => file ? [] : after.id);
}

function isChanged({ before, after }: FileChange): boolean {
  return !before || !isUnchanged(before, after);
}

function changesOf(
  files: readonly FilePipeline[],
  stored: KnownCluster["stored"],
): Omit<FileChange, "sources">[] {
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
