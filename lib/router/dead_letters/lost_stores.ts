/** Notes that a store of dead letters is gone. Its lot becomes an orphan. Without spares, the loss is a gap. */
import { Code, hasCode } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { withTimeout } from "../../base/pause.ts";
import type { ReplicatedGaps } from "../hosting/stages/replicated_gaps.ts";
import type { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import type { NodeIdentity } from "../../core/cluster/store/store.ts";
import { letterStageId } from "../../core/topology/letter_stage.ts";
import { letterCountTimeoutMs } from "../limits.ts";
import { lettersText, type Report } from "./letter_reports.ts";
import {
  type Orphan,
  orphanCommand,
  orphanOf,
  orphansIn,
} from "./orphan_lots.ts";
import { awaitsHolder, type OrphanState } from "./spare_rules.ts";

export interface LostStoresParts {
  readonly identity: NodeIdentity;
  readonly replicated: ReplicatedState;
  readonly gaps: Pick<ReplicatedGaps, "keep" | "withdraw">;
}

export class LostStores {
  readonly #parts: LostStoresParts;

  constructor(parts: LostStoresParts) {
    this.#parts = parts;
  }

  /** `report` is the last one of the store. A repeated call changes nothing. */
  async note(nodeId: number, report: Report, how: string): Promise<void> {
    const { lot = "", holder } = report.spares ?? {};
    if (!holder) return await this.keepGaps({ nodeId, report, how });
    if (orphanOf(this.#parts.replicated.state, lot)) return;
    const orphan: Orphan = { state: "open", lot, holder, nodeId, report, how };
    await this.save(orphan, undefined);
  }

  /** Reports the loss of each orphan whose holder was removed too. */
  async noteRemovedHolders(): Promise<void> {
    const { replicated: { state, metadata }, identity } = this.#parts;
    for (const orphan of orphansIn(state, identity.clusterId)) {
      if (awaitsHolder(orphan) && metadata.isRemoved(orphan.holder.nodeId)) {
        await this.lose(orphan);
      }
    }
  }

  async lose(orphan: Orphan): Promise<void> {
    await this.keepGaps(orphan);
    await this.save({ ...orphan, state: "lost" }, orphan.state);
  }

  /** False if the orphan no longer had the state `before`. Afterwards, this router's state has the outcome. */
  async save(
    orphan: Orphan,
    before: OrphanState | undefined,
  ): Promise<boolean> {
    const { replicated } = this.#parts;
    const isSaved = await withTimeout(
      replicated.timeoutMs(letterCountTimeoutMs),
      (signal) =>
        replicated.change(
          `store what becomes of the dead letters of router ${orphan.nodeId}`,
          orphanCommand(orphan, before),
          signal,
        ),
    ).then(() => true, (error) => {
      if (!hasCode(error, Code.Aborted)) throw error;
      return false;
    });
    await this.upToDate();
    return isSaved;
  }

  async upToDate(): Promise<void> {
    const { replicated } = this.#parts;
    await withTimeout(
      replicated.timeoutMs(letterCountTimeoutMs),
      (signal) => replicated.upToDate(signal),
    );
  }

  async keepGaps(
    { nodeId, report, how }: Pick<Orphan, "nodeId" | "report" | "how">,
  ): Promise<void> {
    const { replicated: { state }, gaps } = this.#parts;
    for (const [pipelineId, count] of report.pipelines) {
      const what = `Router ${nodeId} ${how} ${lettersText(count)}`;
      if (!state.pipelines.get(pipelineId)) {
        log.error(`${what} of a deleted pipeline`, { pipeline: pipelineId });
        continue;
      }
      const { partition, id } = gapOf(nodeId, report);
      await gaps.keep({ pipelineId, stageId: letterStageId }, partition, {
        id,
        what,
        wayOut: "Their records were acked, so send them again from the source",
        onGap: "continue",
      });
    }
  }

  /** Takes back the gaps of a store that has returned. */
  async withdrawGaps(
    nodeId: number,
    report: Report,
    pipelineIds: readonly string[],
  ): Promise<void> {
    const { partition, id } = gapOf(nodeId, report);
    for (const pipelineId of pipelineIds) {
      const stage = { pipelineId, stageId: letterStageId };
      await this.#parts.gaps.withdraw(stage, partition, id);
    }
  }
}

/** A partition of gaps has one writer, so each router takes its own. */
function gapOf(
  nodeId: number,
  { storeId, stamp = "" }: Report,
): { partition: number; id: string } {
  return { partition: nodeId % 2 ** 31, id: `${nodeId} ${storeId}${stamp}` };
}
