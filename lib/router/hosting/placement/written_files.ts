/**
 * Notes in the replicated state which routers have written files into a folder that no other router shares.
 * The note is stored before the first write. So the cluster knows of the files, whenever their router dies.
 *
 * The notes are checkpoints. Later versions must read this form.
 */
import { Presence } from "../../../pipelines/plan/placement.ts";
import { messageOf, quote } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { withTimeout } from "../../../base/pause.ts";
import type { StageName } from "../../../connectors/shared/contract/contract.ts";
import { digest } from "../../../connectors/shared/contract/digest.ts";
import { hasPlaceholder } from "../../../connectors/shared/placeholders/template.ts";
import { foundingId } from "../../../core/cluster/consensus/lineage.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { hostedStages } from "../../../pipelines/plan/hosted_stages.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { runStep } from "../stages/hosted_connector.ts";
import { type OpenGaps, openGaps } from "../stages/open_gaps.ts";
import { ReplicatedGaps } from "../stages/replicated_gaps.ts";
import type { ConnectorHost, ConnectorStage } from "../stages/remote_driver.ts";
import { clusterKinds } from "../../../core/net/access/checkpoint_kinds.ts";
import { hasChanged } from "./file_changes.ts";
import { askForSharing } from "./folder_marks.ts";
import { askMs } from "./limits.ts";
import { exists, filesOf, presenceOf } from "./stage_needs.ts";
import type { PlacedStage } from "./stage_places.ts";

interface Note extends StageName {
  /** A backup can bring the notes of another cluster. */
  readonly clusterId: string;
  readonly nodeId: number;
  /** Of the pipeline. */
  readonly createdAtMs: number;
  readonly folder: string;
}

const checkpointId = "conveyor/files";
const notesPrefix = clusterKinds.files.prefix;

/** The notes that still count: their stages write into the same folders. */
export function writtenFiles(state: State, clusterId: string): Note[] {
  return state.checkpoints.under(notesPrefix).flatMap((each) => {
    if (each.checkpointId !== checkpointId || !each.data.length) return [];
    const note: Note = JSON.parse(new TextDecoder().decode(each.data));
    const stored = state.pipelines.get(note.pipelineId);
    return note.clusterId === foundingId(clusterId) &&
        stored?.createdAtMs === note.createdAtMs &&
        folderOf(storedPlan(stored), note.stageId) === note.folder
      ? [note]
      : [];
  });
}

export class WrittenFiles {
  readonly #replicated: ReplicatedState;
  readonly #clusterId: string;
  readonly #host: ConnectorHost;
  /** Undefined once a stage may write. */
  readonly #noting = new WeakMap<PlacedStage, Promise<void> | undefined>();

  constructor(
    replicated: ReplicatedState,
    clusterId: string,
    host: ConnectorHost,
  ) {
    this.#replicated = replicated;
    this.#clusterId = foundingId(clusterId);
    this.#host = host;
  }

  /** Undefined if the stage may write at once. After a rejection, the next call tries again. */
  beforeWrite(own: PlacedStage): Promise<void> | undefined {
    if (own.stage.kind !== "connector" || own.stage.role !== "sink") return;
    if (!this.#noting.has(own)) {
      const noting = this.#note(own.stage).then(
        () => void this.#noting.set(own, undefined),
        (error) => {
          this.#noting.delete(own);
          throw error;
        },
      );
      this.#noting.set(own, noting);
    }
    return this.#noting.get(own);
  }

  /** Stores the gaps for the files that removed routers have taken with them. */
  async reportRemoved(gaps: Pick<ReplicatedGaps, "keep">): Promise<void> {
    const { state, metadata } = this.#replicated;
    const gone = metadata.members.flatMap(({ id, removed }) =>
      removed ? id : []
    );
    if (gone.length === 0) return;
    for (const note of writtenFiles(state, this.#clusterId)) {
      const { nodeId, folder } = note;
      if (!gone.includes(nodeId)) continue;
      const { partition, id, what } = gapOf(nodeId, folder);
      await gaps.keep(note, partition, {
        id,
        what,
        wayOut:
          "If they are lost, restore them or send their records again from the source",
        onGap: "continue",
        sparesMirrors: true,
      });
      await this.#save(note, "");
    }
  }

  /**
   * Withdraws the gaps of this router's former id for the stages whose files are here, unchanged since
   * `leftAtMs`. No stage may run yet, because it would create new files. After a failure, the gap stays open.
   */
  async reportReturned(formerId: number, leftAtMs: number): Promise<void> {
    for (const open of openGaps(this.#replicated.state)) {
      await this.#withdraw(open, formerId, leftAtMs).catch((error) =>
        log.warn("Cannot check the written files, so their gap stays open", {
          pipeline: open.pipelineId,
          stage: open.stageId,
          reason: messageOf(error),
        })
      );
    }
  }

  async #withdraw(
    { pipelineId, stageId, gaps }: OpenGaps,
    formerId: number,
    leftAtMs: number,
  ): Promise<void> {
    const stored = this.#replicated.state.pipelines.get(pipelineId);
    if (!stored) return;
    const plan = storedPlan(stored), folder = folderOf(plan, stageId);
    const stage = hostedStages(plan).find((it) => it.stageId === stageId);
    if (folder === undefined || stage?.kind !== "connector") return;
    const { partition, id, what } = gapOf(formerId, folder);
    // An edit may have given the stage another folder than the gap names.
    if (!gaps.latest.some((gap) => gap.what === what)) return;
    const files = (await filesOf(stage, this.#host))!;
    const path = hasPlaceholder(files.path) ? files.folder : files.path;
    if (!await exists(path) || await hasChanged(path, leftAtMs)) return;
    const hasData = await runStep(this.#host, stage, "hasData") ??
      await presenceOf(stage, this.#host) === Presence.Files;
    if (!hasData) return;
    await this.#note(stage);
    await new ReplicatedGaps(this.#replicated).withdraw(stage, partition, id);
  }

  async #note(stage: ConnectorStage): Promise<void> {
    const { pipelineId, stageId } = stage, { nodeId, peers } = this.#host;
    const { state } = this.#replicated, clusterId = this.#clusterId;
    const stored = state.pipelines.get(pipelineId);
    const folder = stored && folderOf(storedPlan(stored), stageId);
    if (folder === undefined) return;
    const { createdAtMs } = stored!;
    const note = {
      clusterId,
      nodeId,
      pipelineId,
      stageId,
      createdAtMs,
      folder,
    };
    const text = JSON.stringify(note);
    const known = state.checkpoints.get(keyOf(note))?.data;
    if (new TextDecoder().decode(known) === text) return;
    const answers = await askForSharing(stage, peers!.live, this.#host);
    if (!answers.values().some(Boolean)) await this.#save(note, text);
  }

  async #save(note: Note, text: string): Promise<void> {
    const data = new TextEncoder().encode(text);
    await withTimeout(askMs, (signal) =>
      this.#replicated.change(
        `note the files of router ${note.nodeId}`,
        { saveCheckpoint: { serviceId: keyOf(note), checkpointId, data } },
        signal,
      ));
  }
}

function gapOf(
  nodeId: number,
  folder: string,
): { partition: number; id: string; what: string } {
  return {
    partition: nodeId % 2 ** 31,
    id: `${nodeId} files`,
    what: `Router ${nodeId} was removed with the files that it wrote into ${
      quote(folder)
    }`,
  };
}

function keyOf({ nodeId, pipelineId, stageId }: Note): string {
  return `${notesPrefix}${nodeId}/${digest([pipelineId, stageId])}`;
}

/** Also of the connector for dead letters. */
function folderOf({ running }: Plan, stageId: string): string | undefined {
  return running.parts.find(({ id }) => id === stageId)?.facts.files?.folder;
}
