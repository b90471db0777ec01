/**
 * Says what a lost history had that the cluster lacks: changes of pipelines, and dead letters on the
 * disks that were restored. Lost offsets and leases only make records repeat, so they do not count.
 */
import type { Pipeline } from "../../../proto/messages/state.ts";
import { quote } from "../../base/errors.ts";
import type { State } from "../../core/cluster/state/state.ts";
import type { NodeIdentity } from "../../core/cluster/store/store.ts";
import {
  lettersText,
  reporters,
  reportOf,
} from "../dead_letters/letter_reports.ts";
import { clusterKinds } from "../../core/net/access/checkpoint_kinds.ts";

export interface Loss {
  readonly kind: "change" | "deletion" | "letters";
  readonly pipelineId: string;
  readonly what: string;
}

export interface Histories {
  readonly lost: State;
  readonly present: State;
  /** The node that had the lost history. It keeps its own dead letters. */
  readonly owner: NodeIdentity;
  /** Time of the last command that both share. If it is unknown, the later of two changes counts as lost. */
  readonly forkMs: number | undefined;
}

const cause = "A restore of older disks";

export function lossesOf(histories: Histories): Loss[] {
  const { lost, present } = histories;
  const ids = [...lost.pipelines.list(), ...present.pipelines.list()]
    .map(({ pipelineId }) => pipelineId);
  return [
    ...[...new Set(ids)].flatMap((id) => lostChange(histories, id) ?? []),
    ...reporters(lost).flatMap((nodeId) => lostLetters(histories, nodeId)),
  ];
}

function lostChange(
  { lost, present, forkMs }: Histories,
  pipelineId: string,
): Loss | undefined {
  const was = lost.pipelines.get(pipelineId);
  const is = present.pipelines.get(pipelineId);
  const atMs = changedAtMs(lost, pipelineId);
  if (atMs <= (forkMs ?? changedAtMs(present, pipelineId))) return undefined;
  if (was && is && isSame(was, is)) return undefined;
  const change = !was ? "the deletion" : is ? "a change" : "the creation";
  const time = new Date(atMs).toISOString();
  return {
    kind: was ? "change" : "deletion",
    pipelineId,
    what: `${cause} has undone ${change} of pipeline ${
      quote(pipelineId)
    } from ${time}`,
  };
}

function lostLetters(
  { lost, present, owner, forkMs }: Histories,
  nodeId: number,
): Loss[] {
  const was = reportOf(lost, owner.clusterId, nodeId);
  if (was === undefined || nodeId === owner.nodeId) return [];
  const reportedAtMs = (state: State): number =>
    state.checkpoints.get(clusterKinds.letters.prefix + nodeId)?.createdAtMs ??
      0;
  if (reportedAtMs(lost) <= (forkMs ?? reportedAtMs(present))) return [];
  const left = new Map(reportOf(present, owner.clusterId, nodeId)?.pipelines);
  return was.pipelines.flatMap(([pipelineId, count]) => {
    const missing = count - (left.get(pipelineId) ?? 0);
    const what = `${cause} has lost ${lettersText(missing)} of pipeline ${
      quote(pipelineId)
    } on router ${nodeId}`;
    return missing > 0 ? { kind: "letters", pipelineId, what } : [];
  });
}

/** 0 if the state has never had the pipeline. */
function changedAtMs({ pipelines, history }: State, id: string): number {
  return pipelines.get(id)?.updatedAtMs ?? history.of(id)[0]?.atMs ?? 0;
}

function isSame(one: Pipeline, other: Pipeline): boolean {
  return one.enabled === other.enabled &&
    one.config.toHex() === other.config.toHex();
}
