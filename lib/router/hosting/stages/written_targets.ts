/**
 * Notes that a sink has written records that lie behind the cursors of its sources. If its table is gone later, a new
 * table would lack them.
 *
 *   a write succeeds        the note names the target, and the sources with their resets
 *   the table is dropped    the note still holds, so the sink does not create the table
 *   a source is reset       the note no longer holds, so the sink creates the table, and writes a new note
 */
import type {
  StageMemory,
  StageName,
} from "../../../connectors/shared/contract/contract.ts";
import { digest } from "../../../connectors/shared/contract/digest.ts";
import { hasPlaceholder } from "../../../connectors/shared/placeholders/template.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import {
  cursorSources,
  lackRefusal,
  targetOf,
} from "../../../pipelines/plan/checks/cursor_checks.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import type { PlannedStage } from "../../../pipelines/plan/reading.ts";
import { sourcesOf } from "../../../pipelines/plan/checks/replace_checks.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { noteIn } from "./gap_checkpoints.ts";
import { hasCursor } from "./replicated_cursors.ts";

/** In the memory of a sink. */
const noteName = "written";

/** A sink behind cursors, in one version of its pipeline. */
interface Follower {
  readonly plan: Plan;
  readonly sink: PlannedStage;
  readonly sources: readonly PlannedStage[];
  /** Changes with the target, and with the options of the sources. */
  readonly subject: string;
  /** The last note that this router has saved or found. */
  noted?: string | undefined;
}

export class WrittenTargets {
  readonly #replicated: { readonly state: State };
  readonly #nodeId: number;
  readonly #memoryOf: (stage: StageName) => StageMemory;
  readonly #followers = new WeakMap<Plan, Map<string, Follower | undefined>>();

  constructor(
    replicated: { readonly state: State },
    nodeId: number,
    memoryOf: (stage: StageName) => StageMemory,
  ) {
    this.#replicated = replicated;
    this.#nodeId = nodeId;
    this.#memoryOf = memoryOf;
  }

  /** Precedes the ack of a write, so the log has the note before the cursor of that write. */
  note(stage: StageName): void {
    const follower = this.#followerOf(stage);
    const text = follower && this.#noteOf(follower);
    if (!text || text === follower.noted) return;
    follower.noted = text;
    if (this.has(stage)) return;
    this.#memoryOf(stage).save(noteName, text)
      .catch(() => follower.noted = undefined);
  }

  /** The target may lose the rows that it has now. */
  async forget(stage: StageName): Promise<void> {
    if (this.has(stage)) await this.#memoryOf(stage).save(noteName, "");
  }

  /** The next writes of this process make no note. */
  ignore(stage: StageName): void {
    const follower = this.#followerOf(stage);
    if (follower) follower.noted = this.#noteOf(follower);
  }

  has(stage: StageName): boolean {
    const follower = this.#followerOf(stage);
    const stored = noteIn(this.#replicated.state, stage, noteName);
    return follower !== undefined && stored === this.#noteOf(follower);
  }

  /** Undefined if the sink may create its missing table. */
  refusal(stage: StageName): string | undefined {
    if (!this.has(stage)) return undefined;
    const { plan, sink, sources } = this.#followerOf(stage)!;
    const behind = sources.find(({ id }) =>
      hasCursor(this.#replicated.state, hostedName(stage.pipelineId, id))
    );
    return behind && lackRefusal(plan, behind, sink);
  }

  #noteOf({ plan, sources, subject }: Follower): string {
    const epochs = sources.map(({ id }) =>
      this.#replicated.state.position(hostedName(plan.config.id, id), 0)
        ?.epoch ?? 0
    );
    return `${subject}:${epochs}`;
  }

  #followerOf({ pipelineId, stageId }: StageName): Follower | undefined {
    const stored = this.#replicated.state.pipelines.get(pipelineId);
    if (!stored) return undefined;
    const plan = storedPlan(stored);
    return this.#followers.getOrInsertComputed(plan, () => new Map())
      .getOrInsertComputed(
        stageId,
        () => followerIn(plan, stageId, this.#nodeId),
      );
  }
}

function followerIn(
  plan: Plan,
  stageId: string,
  nodeId: number,
): Follower | undefined {
  const sink = plan.stages.find(({ id }) => id === stageId);
  if (!sink) return undefined;
  const { mayHaveData, table, files } = sink.facts;
  if (mayHaveData || table?.isReplaced || hasPlaceholder(table?.name ?? "")) {
    return undefined;
  }
  // A source that removes its files is a queue, and so can its target be.
  const sources = cursorSources(plan).filter((it) =>
    !it.facts.removesFilesBy && sourcesOf(plan, sink).includes(it)
  );
  if (sources.length === 0) return undefined;
  const options = sources.map(({ config }) => config.connector?.options ?? "");
  // Each router can have a file of its own.
  const subject = digest([targetOf(sink), `${files && nodeId}`, ...options]);
  return { plan, sink, sources, subject };
}
