/**
 * Mends writes that may have arrived after those of a partition's next owner. The cursor of a connector goes back, so
 * that the newest records are written last. A source that cannot go back gets a gap.
 */
import { log } from "../../base/log.ts";
import type { StageName } from "../../connector/contract.ts";
import { cursorIn, cursorKey } from "../../connector/cursor/cursor_store.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";
import { runnable } from "../../plan/compile.ts";
import { resetRefusal } from "../../plan/replay_checks.ts";
import { storedPlan } from "../../plan/stored_plan.ts";
import type { Flow } from "../../records/flow/flow.ts";
import type { CompiledStage } from "../../records/pipeline/types.ts";
import type { Place } from "../../records/pull/share_record.ts";
import type { Share } from "../../records/pull/stored_share.ts";
import type { LateWrites } from "../../records/pull/tenure.ts";
import type { OnLateWrite } from "../router_options.ts";
import { exactlyOnce } from "../service_directory.ts";
import type { HostedStages } from "./hosted_stages.ts";
import type { ConnectorHost } from "./remote_driver.ts";

export interface LateWriteParts
  extends Pick<ConnectorHost, "cursors" | "gaps" | "nodeId"> {
  readonly replicated: ReplicatedState;
  readonly hosted: Pick<HostedStages, "sources">;
  readonly flow: Pick<Flow, "pipelineIds" | "entriesOf">;
  readonly onLateWrite: OnLateWrite;
}

export class ReplicatedLateWrites implements LateWrites {
  readonly #parts: LateWriteParts;

  constructor(parts: LateWriteParts) {
    this.#parts = parts;
  }

  placeOf({ sourceId, partition }: Share): Place {
    const { state } = this.#parts.replicated;
    const saved = cursorIn(
      state.checkpoints.get(cursorKey(sourceId, partition)),
    );
    const { epoch = 0 } = state.position(sourceId, partition) ?? {};
    return { cursor: saved?.epoch === epoch ? saved.cursor : undefined, epoch };
  }

  rereads({ sourceId }: Share): boolean {
    const plan = this.#planOf(sourceId);
    return this.#parts.onLateWrite === "reread" && plan !== undefined &&
      resetRefusal(plan.running, sourceId) === undefined;
  }

  /** Nothing says that the holder had a write open. So only targets that can keep one value for a key get repeats. */
  waitAfterLoss(share: Share): number | undefined {
    if (!this.rereads(share)) return undefined;
    const result = runnable(this.#planOf(share.sourceId)!);
    const timeouts = (result.kind === "valid" ? result.pipeline.stages : [])
      .filter((stage) => stage.fearsLateWrites && this.#mayOverwrite(stage))
      .map(({ retry }) => retry.attemptTimeoutMs);
    return timeouts.length > 0 ? Math.max(...timeouts) : undefined;
  }

  async rewind(share: Share, { cursor, epoch }: Place): Promise<void> {
    const { cursors } = this.#parts, { sourceId, partition } = share;
    const saved = await cursors.load(sourceId, partition);
    if (saved?.epoch !== epoch || saved.cursor === cursor) return;
    // A read whose numbers are below the reserved ones no longer saves its cursor.
    const reserved = saved.reserved + 1n;
    await cursors.save(sourceId, partition, { cursor, epoch, reserved });
    log.warn(
      "Reading records again: a write of the partition's previous router may have arrived late",
      { source: sourceId, partition },
    );
  }

  async report({ sourceId, partition }: Share, leaseId: string): Promise<void> {
    const { gaps, nodeId, onLateWrite } = this.#parts;
    if (onLateWrite === "log") {
      const message = "A write may have arrived after its partition had moved";
      return log.warn(message, { source: sourceId, partition });
    }
    for (const stage of this.#stagesOf(sourceId)) {
      await gaps.keep(stage, partition, {
        id: `late write ${leaseId}`,
        what:
          `A write of node ${nodeId} may have arrived after partition ${partition} had moved, so a target can have an old record in place of a newer one`,
        wayOut:
          "Compare the targets with the source, or send the latest records again",
        onGap: "continue",
        sparesMirrors: true,
      });
    }
  }

  #mayOverwrite({ selector, overwrites }: CompiledStage): boolean {
    if (selector.hosted) return overwrites === true;
    const { serviceName: name, groupId } = selector;
    const services = this.#parts.replicated.state
      .select({ name, groupId, includeUnhealthy: true });
    return services.length === 0 ||
      services.some(({ identity }) =>
        !identity.capabilities.includes(exactlyOnce)
      );
  }

  /** Undefined unless the source is a connector. */
  #planOf(sourceId: string): ReturnType<typeof storedPlan> | undefined {
    const { hosted, replicated: { state } } = this.#parts;
    const source = [...hosted.sources()].find((each) =>
      each.sourceId === sourceId
    );
    const pipeline = source && state.pipelines.get(source.stage.pipelineId);
    return pipeline && storedPlan(pipeline);
  }

  #stagesOf(sourceId: string): readonly StageName[] {
    const { flow } = this.#parts;
    return flow.pipelineIds.flatMap((pipelineId) =>
      flow.entriesOf(pipelineId, sourceId).map((stageId) => ({
        pipelineId,
        stageId,
      }))
    );
  }
}
