/**
 * Mends writes that may have arrived after newer ones. The cursor of a connector goes back, so
 * that the newest records are written last. A source that cannot go back gets a gap or a warning.
 */
import { log } from "../../base/log.ts";
import type { StageName } from "../../connector/contract.ts";
import { cursorIn, cursorKey } from "../../connector/cursor/cursor_store.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";
import { hostedName } from "../../metadata/state/pipeline_outline.ts";
import { runnable } from "../../plan/compile.ts";
import { stagesBehind } from "../../plan/edge_checks.ts";
import type { Plan } from "../../plan/plan.ts";
import { storedPlan } from "../../plan/stored_plan.ts";
import type { Flow } from "../../records/flow/flow.ts";
import { rereadCursorBytesMax } from "../../records/limits.ts";
import { writerSuffix } from "../../records/pipeline/buffer_stages.ts";
import type { CompiledStage } from "../../records/pipeline/types.ts";
import type { Place } from "../../records/pull/share_record.ts";
import type { Share } from "../../records/pull/stored_share.ts";
import type { LateWrites } from "../../records/pull/tenure.ts";
import type { OnLateWrite } from "../router_options.ts";
import { exactlyOnce } from "../service_directory.ts";
import type { ConnectorHost } from "./remote_driver.ts";

export interface LateWriteParts
  extends Pick<ConnectorHost, "cursors" | "gaps"> {
  readonly replicated: ReplicatedState;
  readonly flow: Pick<Flow, "pipelineIds" | "entriesOf">;
  readonly onLateWrite: OnLateWrite;
}

/** A stage at which the records of a source enter a pipeline. */
interface Entry extends StageName {
  readonly plan: Plan;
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
    const isUsable = saved?.epoch === epoch && this.#rereads(sourceId) &&
      new TextEncoder().encode(JSON.stringify(saved.cursor)).length <=
        rereadCursorBytesMax;
    return { cursor: isUsable ? saved.cursor : undefined, epoch };
  }

  waitAfterLoss({ sourceId }: Share): number | undefined {
    const timeouts = this.#entriesOf(sourceId)
      .flatMap((entry) => this.#writersBehind(entry))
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
      "Reading records again: a write may have arrived after newer ones",
      { source: sourceId, partition },
    );
  }

  async report(
    { sourceId, partition }: Share,
    id: string,
    write: "seen" | "possible",
  ): Promise<void> {
    const { gaps, onLateWrite } = this.#parts;
    for (const entry of this.#entriesOf(sourceId)) {
      if (onLateWrite === "log" || !this.#isGap(entry, write)) {
        log.warn("A write may have arrived after newer ones", {
          pipeline: entry.pipelineId,
          source: sourceId,
          partition,
        });
        continue;
      }
      await gaps.keep(entry, partition, {
        id: `late write ${id}`,
        what:
          `A write of partition ${partition} may have arrived after newer ones, so a target can have an old record in place of a newer one`,
        wayOut:
          "Compare the targets with the source, or send the latest records again",
        onGap: "continue",
        sparesMirrors: true,
      });
    }
  }

  #isGap(entry: Entry, write: "seen" | "possible"): boolean {
    const writers = this.#writersBehind(entry);
    // A late write is possible at each crash and timeout, so only a sink that is known to overwrite makes it a gap.
    if (write === "possible") {
      return writers.some(({ overwrites }) => overwrites);
    }
    // A buffer only appends, but it passes a repeat on if it has forgotten the first copy.
    return writers.length > 0 ||
      stagesBehind(entry.plan.running, [entry.stageId])
        .some(({ id }) => id.endsWith(writerSuffix));
  }

  #rereads(sourceId: string): boolean {
    const entry = this.#connectorOf(sourceId);
    const stage = entry?.plan.running.stages
      .find(({ id }) => id === entry.stageId);
    return this.#parts.onLateWrite === "reread" && stage !== undefined &&
      !stage.facts.forgetsSettled;
  }

  /** The stages at which a late write can replace a newer record. */
  #writersBehind({ plan, stageId }: Entry): readonly CompiledStage[] {
    const result = runnable(plan);
    if (result.kind === "invalid") return [];
    return stagesBehind(plan.running, [stageId])
      .map(({ index }) => result.pipeline.stages[index]!)
      .filter((stage) =>
        stage.fearsLateWrites && !stage.onlyAppends &&
        !this.#dropsRepeats(stage)
      );
  }

  #dropsRepeats({ selector }: CompiledStage): boolean {
    if (selector.hosted) return false;
    const { serviceName: name, groupId } = selector;
    const services = this.#parts.replicated.state
      .select({ name, groupId, includeUnhealthy: true });
    return services.length > 0 &&
      services.every(({ identity }) =>
        identity.capabilities.includes(exactlyOnce)
      );
  }

  #entriesOf(sourceId: string): readonly Entry[] {
    const connector = this.#connectorOf(sourceId);
    if (connector) return [connector];
    const { flow, replicated: { state } } = this.#parts;
    return flow.pipelineIds.flatMap((pipelineId) => {
      const pipeline = state.pipelines.get(pipelineId);
      if (!pipeline) return [];
      return flow.entriesOf(pipelineId, sourceId)
        .map((stageId) => ({
          pipelineId,
          stageId,
          plan: storedPlan(pipeline),
        }));
    });
  }

  /** Undefined unless the source is a connector. Its pipeline can be disabled. */
  #connectorOf(sourceId: string): Entry | undefined {
    const pipelineId = sourceId.slice(0, sourceId.lastIndexOf("/"));
    const pipeline = this.#parts.replicated.state.pipelines.get(pipelineId);
    const plan = pipeline && storedPlan(pipeline);
    const stage = plan?.running.stages.find(({ id, spec }) =>
      spec && hostedName(pipelineId, id) === sourceId
    );
    return plan && stage && { pipelineId, stageId: stage.id, plan };
  }
}
