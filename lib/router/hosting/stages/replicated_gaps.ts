/** Stores, accepts and removes the gaps of hosted sources, in the replicated state. */
import { systemClock } from "../../../base/clock.ts";
import {
  Code,
  ConveyorError,
  invalidArgument,
  messageOf,
  quote,
} from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { pause } from "../../../base/pause.ts";
import type {
  ReadGap,
  StageName,
} from "../../../connectors/shared/contract/contract.ts";
import { cursorKey } from "../../../sdk/cursors/cursor_store.ts";
import { digest } from "../../../connectors/shared/contract/digest.ts";
import { cursorTimeoutMs } from "../../../sdk/cursors/limits.ts";
import { chosenOnGap } from "../../../connectors/shared/source/gap_option.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import { recopyWayOut } from "../../../connectors/shared/mirror/options.ts";
import { mirrorStages } from "../../../pipelines/plan/mirror_paths.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import {
  type AcceptedEntry,
  type FoundEntry,
  gapCheckpoint,
  type GapEntry,
  gapEntryIn,
  gapKey,
  gapKeysOf,
} from "./gap_checkpoints.ts";
import {
  noGaps,
  openPart,
  type StoredGap,
  withGap,
  withoutGap,
} from "./gap_list.ts";
import { type OpenGaps, openGaps, stageIn } from "./open_gaps.ts";

/** Pause between two looks of a waiting read for the acceptance of its gaps. */
const gapAcceptedLookMs = 250;
/** Checkpoints with gaps that a deletion empties at once. More take further rounds. */
const gapRemovalsAtOnce = 64;

export type NewGap =
  & Omit<StoredGap, "foundAtMs">
  & Pick<ReadGap, "id" | "isLikeRemoval">
  & { readonly sparesMirrors?: boolean };

export class ReplicatedGaps {
  readonly #replicated: ReplicatedState;

  constructor(replicated: ReplicatedState) {
    this.#replicated = replicated;
  }

  /** Resolves when the gap is stored. A new gap is logged. */
  async keep(name: StageName, partition: number, gap: NewGap): Promise<void> {
    const signal = AbortSignal.timeout(
      this.#replicated.timeoutMs(cursorTimeoutMs),
    );
    await this.#replicated.upToDate(signal);
    const saveCheckpoint = this.checkpointWith(name, partition, gap);
    if (saveCheckpoint === undefined) return;
    // The log comes first, because a write can be committed although it times out.
    logGap(name, partition, gap);
    const stage = hostedName(name.pipelineId, name.stageId);
    const action = `store a gap of source "${stage}"`;
    await this.#replicated.change(action, { saveCheckpoint }, signal);
  }

  /** Takes back a gap whose records have turned up. Its partition must have no other writer. */
  async withdraw(
    name: StageName,
    partition: number,
    id: string,
  ): Promise<void> {
    const key = gapKey(name, partition);
    const found = this.#entry<FoundEntry>(key);
    const { accepted = {} } =
      this.#entry<AcceptedEntry>(gapKey(name, "accepted")) ?? {};
    const gaps = found &&
      withoutGap(found.gaps, storedId(id), accepted[partition] ?? 0);
    if (!gaps) return;
    const stage = hostedName(name.pipelineId, name.stageId);
    const signal = AbortSignal.timeout(
      this.#replicated.timeoutMs(cursorTimeoutMs),
    );
    await this.#save(
      `withdraw a gap of "${stage}"`,
      key,
      { ...found, gaps },
      signal,
    );
    log.info("Gap closed, because its records are back", { stage, partition });
  }

  /** The checkpoint that would store the gap. Undefined if the gap is not new. */
  checkpointWith(
    { pipelineId, stageId }: StageName,
    partition: number,
    { id, isLikeRemoval, sparesMirrors, ...gap }: NewGap,
  ): ReturnType<typeof gapCheckpoint> | undefined {
    const { pipelines, checkpoints } = this.#replicated.state;
    const pipeline = pipelines.get(pipelineId) ?? noPipeline(pipelineId);
    const { createdAtMs } = pipeline;
    const stage = hostedName(pipelineId, stageId);
    const cursor = checkpoints.get(cursorKey(stage, partition));
    if (isLikeRemoval && cursor && cursor.createdAtMs < createdAtMs) return;
    const key = gapKey({ pipelineId, stageId }, partition);
    // A mirror that went on would look healthy and be wrong.
    const ofMirror = !sparesMirrors &&
      mirrorStages(storedPlan(pipeline)).has(stageId) && {
      onGap: "stop" as const,
      wayOut: recopyWayOut(pipelineId),
    };
    const gaps = withGap(
      this.#entry<FoundEntry>(key)?.gaps ?? noGaps,
      storedId(id),
      { ...gap, ...ofMirror, foundAtMs: Math.round(systemClock.nowMs()) },
    );
    if (gaps === undefined) return;
    const entry = { pipelineId, stageId, createdAtMs, partition, gaps };
    return gapCheckpoint(key, entry);
  }

  /**
   * Resolves when no gap stops the partition, with true if it has ever had one. The state must be as
   * new as the start of the read.
   */
  async pass(
    stage: StageName & { readonly options: string },
    partition: number,
    signal: AbortSignal,
  ): Promise<boolean> {
    const foundKey = gapKey(stage, partition);
    const acceptedKey = gapKey(stage, "accepted");
    const chosen = chosenOnGap(stage.options);
    for (;;) {
      const found = this.#entry<FoundEntry>(foundKey);
      const { accepted = {} } = this.#entry<AcceptedEntry>(acceptedKey) ?? {};
      const gaps = found?.gaps ?? noGaps;
      const { waits } = openPart(gaps, accepted[partition] ?? 0, chosen);
      // The deletion of a pipeline removes its gaps a moment before it ends its reads.
      const exists = this.#replicated.state.pipelines.get(stage.pipelineId);
      if (exists && !waits) return gaps.count > 0;
      await pause(gapAcceptedLookMs, signal);
      signal.throwIfAborted();
    }
  }

  /** The open gaps of one stage, or of all if `stageId` is empty. */
  async open(
    pipelineId: string,
    stageId: string,
    signal: AbortSignal,
  ): Promise<readonly OpenGaps[]> {
    const state = await this.#replicated.upToDate(signal);
    if (!state.pipelines.get(pipelineId)) noPipeline(pipelineId);
    const open = openGaps(state, pipelineId).filter((each) =>
      stageId === "" || each.stageId === stageId
    );
    if (
      stageId !== "" && open.length === 0 &&
      !stageIn(state, { pipelineId, stageId })
    ) {
      const rule = `must be a stage of pipeline ${quote(pipelineId)}`;
      throw invalidArgument("stage_id", rule, stageId);
    }
    return open;
  }

  /** Accepts these gaps, and no later ones. */
  async accept(open: readonly OpenGaps[], signal: AbortSignal): Promise<void> {
    for (const each of open) {
      const stage = hostedName(each.pipelineId, each.stageId);
      const action = `accept the gaps of source "${stage}"`;
      await this.#save(
        action,
        gapKey(each, "accepted"),
        each.acceptance,
        signal,
      );
      log.info("Gaps accepted", { stage, gaps: Number(each.gaps.count) });
    }
  }

  /** Frees the bytes of a deleted pipeline's gaps. They stopped counting with the deletion itself. */
  async remove(pipelineId: string, signal: AbortSignal): Promise<void> {
    const { state } = this.#replicated;
    const action = `remove the gaps of pipeline "${pipelineId}"`;
    const keys = state.checkpoints.under(gapKeysOf(pipelineId))
      .flatMap(({ serviceId, data }) => data.length > 0 ? [serviceId] : []);
    try {
      while (keys.length > 0 && !state.pipelines.get(pipelineId)) {
        await Promise.all(
          keys.splice(0, gapRemovalsAtOnce).map((key) =>
            this.#save(action, key, undefined, signal)
          ),
        );
      }
    } catch (error) {
      log.warn("Cannot free the gaps of a deleted pipeline", {
        pipeline: pipelineId,
        reason: messageOf(error),
      });
    }
  }

  /** The key says which kind of entry it has. */
  #entry<Entry extends GapEntry>(key: string): Entry | undefined {
    const { state } = this.#replicated;
    return gapEntryIn(state, state.checkpoints.get(key)) as Entry | undefined;
  }

  async #save(
    action: string,
    key: string,
    entry: GapEntry | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const saveCheckpoint = gapCheckpoint(key, entry);
    await this.#replicated.change(action, { saveCheckpoint }, signal);
  }
}

function storedId(id: string): string {
  return digest([id]).slice(0, 16);
}

export function logGap(name: StageName, partition: number, gap: NewGap): void {
  const stage = hostedName(name.pipelineId, name.stageId);
  log.error(`Gap found: ${gap.what}`, { stage, partition });
}

export function noPipeline(id: string): never {
  throw new ConveyorError(Code.NotFound, `There is no pipeline ${quote(id)}`);
}
