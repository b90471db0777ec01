/**
 * Compares each state that was put aside with the cluster's, and stores what is lost as gaps. A gap needs
 * a pipeline. So the loss of a whole pipeline goes to the first pipeline. While there is none, the loss is a
 * problem of the cluster.
 */
import { messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { ReplicatedGaps } from "../hosting/stages/replicated_gaps.ts";
import { forkOf } from "../../core/cluster/consensus/timeline.ts";
import type { State } from "../../core/cluster/state/state.ts";
import { openKvStore } from "../../core/cluster/store/open_kv_store.ts";
import { replaceFile } from "../../core/cluster/store/replace_file.ts";
import { storedIdentity } from "../../core/cluster/store/stored_identity.ts";
import { configOf } from "../../pipelines/plan/stored_plan.ts";
import type { StartedNode } from "../start/start_node.ts";
import { type Aside, noteReported, unreported } from "./aside.ts";
import { type Histories, type Loss, lossesOf } from "./losses.ts";
import { remainsOf } from "./remains.ts";
import type {
  Finder,
  Finding,
} from "../../core/monitoring/problems/finding.ts";

/** Time between attempts to store the gaps of a lost history. */
const lossReportAgainMs = 3_000;

/** Stands for the stage of these gaps. */
const stageId = "(restore)";

/** The node's state must be up to date. Resolves after the first attempt, and goes on until it is closed. */
export async function reportLosses(
  directory: string,
  node: StartedNode,
): Promise<{ findings: Finder; close(): Promise<void> }> {
  const closing = new AbortController(), { signal } = closing;
  const repeats: Promise<void>[] = [];
  const unstored = new Map<Aside, readonly Finding[]>();
  for (const aside of await unreported(directory)) {
    const attempt = attemptsFor(
      aside,
      node,
      (found) => unstored.set(aside, found),
    );
    await attempt().catch((error) => {
      log.error("Cannot store what a restore has lost as a gap, trying again", {
        folder: aside.folder,
        reason: messageOf(error),
      });
      repeats.push(repeat(attempt, signal));
    });
  }
  return {
    findings: () => [...unstored.values()].flat(),
    close: async () => {
      closing.abort();
      await Promise.all(repeats);
    },
  };
}

async function repeat(
  attempt: () => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  do await pause(lossReportAgainMs, signal); while (
    !signal.aborted && await attempt().then(() => false, () => true)
  );
}

/** `show` gets the losses that are no gaps yet. */
function attemptsFor(
  aside: Aside,
  node: StartedNode,
  show: (findings: readonly Finding[]) => void,
): () => Promise<void> {
  let histories: Histories | undefined;
  return async () => {
    histories ??= await historiesOf(aside, node);
    if (histories) {
      const losses = lossesOf(histories);
      show(losses.map((loss) => ({
        kind: "restore_loss",
        subject: loss.what,
        text: loss.what,
        nextStep: wayOutOf(aside.folder, loss, node.nodeId),
      })));
      await writeFiles(aside.folder, histories.lost, losses);
      await keepGaps(aside, losses, node);
      show([]);
    }
    await noteReported(aside);
  };
}

/** Undefined if the state that was put aside is only an earlier state of the cluster. */
async function historiesOf(
  { folder, hasForked }: Aside,
  node: StartedNode,
): Promise<Histories | undefined> {
  const owner = await storedIdentity(folder);
  if (owner === undefined) return undefined;
  await using store = await openKvStore({ directory: folder, identity: owner });
  const { state: lost, replicated } = await remainsOf(store);
  const fork = forkOf(replicated.timeline, node.peer.history.timeline);
  // Raft itself replaces entries that were never committed.
  const { commit } = store.view.initialState().hardState;
  if (!hasForked && (!fork || fork.index > commit)) return undefined;
  return { lost, present: node.replicated.state, owner, forkMs: fork?.atMs };
}

async function keepGaps(
  { folder }: Aside,
  losses: readonly Loss[],
  { replicated, nodeId }: StartedNode,
): Promise<void> {
  const gaps = new ReplicatedGaps(replicated), { pipelines } = replicated.state;
  for (const loss of losses) {
    const holder = pipelines.get(loss.pipelineId) ?? pipelines.list()[0];
    if (holder === undefined) {
      const all = losses.map(({ what }) => what).join(". ");
      throw new Error(`the cluster has no pipeline. ${all}`);
    }
    // A partition of gaps has one writer, so each router takes its own.
    const partition = nodeId % 2 ** 31;
    await gaps.keep({ pipelineId: holder.pipelineId, stageId }, partition, {
      id: `${folder} ${loss.what}`,
      what: loss.what,
      wayOut: wayOutOf(folder, loss, nodeId),
      onGap: "continue",
    });
  }
}

function wayOutOf(folder: string, loss: Loss, nodeId: number): string {
  return {
    change: `To get it back, apply ${fileOf(folder, loss)} of router ${nodeId}`,
    deletion: "Delete the pipeline again",
    letters: "Their records were acked, so send them again from the source",
  }[loss.kind];
}

/** Writes the lost versions of pipelines as files. */
async function writeFiles(
  folder: string,
  lost: State,
  losses: readonly Loss[],
): Promise<void> {
  for (const loss of losses.filter(({ kind }) => kind === "change")) {
    const { configText } = await import("../dashboard/pipeline_text.ts");
    const pipeline = lost.pipelines.get(loss.pipelineId)!;
    replaceFile(fileOf(folder, loss), configText(configOf(pipeline)));
  }
}

function fileOf(folder: string, { pipelineId }: Loss): string {
  return `${folder}/${encodeURIComponent(pipelineId).slice(0, 200)}.yaml`;
}
