/**
 * Keeps the number of each router's dead letters in the replicated state. If a router leaves with dead
 * letters, or starts without its store or with an older copy, `LostStores` notes that. If it joins again
 * with the whole store, it withdraws the gap of that loss.
 */
import { messageOf } from "../../base/errors.ts";
import { KeyedMutex } from "../../base/keyed_mutex.ts";
import { log } from "../../base/log.ts";
import { inTime, pause } from "../../base/pause.ts";
import { onBeat } from "../../base/scheduler.ts";
import { foundingId } from "../../core/cluster/consensus/lineage.ts";
import type { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import type { NodeIdentity } from "../../core/cluster/store/store.ts";
import type { KvDeadLetters } from "../../core/dead_letters/kv_dead_letters.ts";
import type { ReplicatedGaps } from "../hosting/stages/replicated_gaps.ts";
import {
  letterCountMs,
  letterCountRetryMs,
  letterCountTimeoutMs,
} from "../limits.ts";
import type { WrittenFiles } from "../hosting/placement/written_files.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import {
  type Report,
  reportCommand,
  reporters,
  reportOf,
} from "./letter_reports.ts";
import { LostStores } from "./lost_stores.ts";
import type { SparePlace } from "./spare_rules.ts";

/** Pipelines in a report of dead letters. The dead letters of the others count only in its sum. */
const countedPipelinesMax = 2_000;
/** Time for the last report of a stopping router. Then it stops without it. */
const lastLetterCountMs = 1_000;

export interface LetterCountsParts {
  readonly identity: NodeIdentity;
  readonly replicated: ReplicatedState;
  readonly letters: Pick<
    KvDeadLetters,
    "count" | "storeId" | "firstStamp" | "stamp" | "usage"
  >;
  readonly gaps: Pick<ReplicatedGaps, "keep" | "withdraw">;
  readonly written: Pick<WrittenFiles, "reportRemoved" | "reportReturned">;
}

export class LetterCounts {
  readonly lost: LostStores;
  readonly #parts: LetterCountsParts;
  readonly #closing = new AbortController();
  readonly #reports = new KeyedMutex();
  #running: Promise<void> | undefined;
  /** The report in the state, and the number of changes in the store that it includes. */
  #reported: { report: Report | undefined; changes: number } | undefined;
  /** The pipelines that are in the stored report, and in each report that may still be committed. */
  #announced: ReadonlySet<string> = new Set();
  /** True once the store was compared with the report of its last run. */
  #isCompared = false;
  /** True from the first report of this node id, until the gaps of its former ids are withdrawn. */
  #mayHaveReturned = false;
  #spares: SparePlace | undefined;
  /** True until a write of the spares' place is known to be committed. */
  #isSparesUnsaved = false;

  constructor(parts: LetterCountsParts) {
    this.#parts = parts;
    this.lost = new LostStores(parts);
  }

  /** The state must be up to date. */
  start(): void {
    this.#running = this.#run();
  }

  /** The number that a router has last reported. Undefined if it has never had dead letters. */
  of(nodeId: number, reach?: Reach): number | undefined {
    const report = this.#reportOf(nodeId);
    if (!reach || reach.patterns.matchesAll) return report?.count;
    return report?.pipelines.filter(([id]) => reach.has(id, "storedPipeline"))
      .reduce((sum, [, count]) => sum + count, 0);
  }

  /** Resolves when the cluster knows the present number of this router. */
  report(): Promise<void> {
    return this.#reports.run([""], () => this.#report());
  }

  /** Resolves when the cluster knows that this router has dead letters of these pipelines. Only the first ones wait. */
  async announce(pipelineIds: ReadonlySet<string>): Promise<void> {
    const isKnown = () => pipelineIds.isSubsetOf(this.#announced);
    if (isKnown()) return;
    await this.#reports.run([""], async () => {
      if (!isKnown()) await this.#report(true);
    });
  }

  /** Where the spares of this router's dead letters are, or will be with the next report. */
  get spares(): SparePlace | undefined {
    return this.#spares;
  }

  /** For a change that may wait for the next report. */
  noteSpares(place: SparePlace): void {
    this.#spares = place;
  }

  /** Resolves when the cluster knows it. */
  reportSpares(place: SparePlace | undefined): Promise<void> {
    const isNews = place ?? this.#spares ?? this.#ownReport?.spares;
    this.#spares = place;
    this.#isSparesUnsaved ||= isNews !== undefined;
    if (!this.#isSparesUnsaved) return Promise.resolve();
    return this.#reports.run([""], async () => {
      await this.#report(true);
      this.#isSparesUnsaved = false;
    });
  }

  /**
   * Notes the loss of the store of this node's last report, if this is another store or an older copy. Otherwise
   * it resolves with the place of the spares in that report.
   */
  async compare(): Promise<SparePlace | undefined> {
    const { identity: { nodeId }, letters } = this.#parts;
    const before = this.#ownReport;
    const isOlder = !this.#isCompared && before?.stamp &&
      letters.firstStamp <= before.stamp;
    const how = before && before.storeId !== letters.storeId
      ? "has lost the file with"
      : isOlder && "has only an older copy of the file with";
    if (how) await this.lost.note(nodeId, before!, how);
    if (!this.#isCompared) this.#mayHaveReturned = !before;
    this.#isCompared = true;
    return how ? undefined : before?.spares;
  }

  /** Notes the dead letters and files that removed routers have taken with them. */
  async reportRemoved(): Promise<void> {
    await this.reportRemovedLetters();
    await this.#parts.written.reportRemoved(this.#parts.gaps);
  }

  async reportRemovedLetters(): Promise<void> {
    const { state, metadata } = this.#parts.replicated;
    for (const id of reporters(state)) {
      const report = metadata.isRemoved(id) ? this.#reportOf(id) : undefined;
      if (!report?.count && !report?.spares) continue;
      await this.lost.note(id, report, "was removed with");
      const { spares: _, ...rest } = report;
      await this.#save(id, { ...rest, count: 0, pipelines: [] });
    }
    await this.lost.noteRemovedHolders();
  }

  /** Withdraws the gaps for the files that this router has brought back. No stage may run yet. */
  reportReturned(formerId: number, leftAtMs: number): Promise<void> {
    return this.#parts.written.reportReturned(formerId, leftAtMs);
  }

  /** A router is often stopped for good, so it first reports the dead letters of its last moments. */
  async close(): Promise<void> {
    await inTime(lastLetterCountMs, this.report().catch(() => {}));
    this.#closing.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    const { metadata } = this.#parts.replicated;
    for (let isFailing = false; !signal.aborted;) {
      try {
        await this.report();
        if (this.#mayHaveReturned) await this.#withdrawGaps();
        if (metadata.role.role === "leader") await this.reportRemoved();
        isFailing = false;
      } catch (error) {
        if (!isFailing && !signal.aborted) {
          log.warn("Cannot report the number of dead letters, trying again", {
            reason: messageOf(error),
          });
        }
        isFailing = true;
      }
      const pauseMs = isFailing ? letterCountRetryMs : letterCountMs;
      await pause(pauseMs, signal, onBeat());
    }
  }

  async #report(mustSave = false): Promise<void> {
    const { identity: { nodeId, clusterId }, letters } = this.#parts;
    const { storeId, stamp, count, usage } = letters, { changes } = usage;
    const before = this.#reportOf(nodeId), known = this.#reported;
    if (!mustSave && known?.changes === changes && known.report === before) {
      return;
    }
    const pipelines = usage.counts().sort((a, b) => b[1] - a[1])
      .slice(0, countedPipelinesMax);
    const report = {
      clusterId: foundingId(clusterId),
      storeId,
      stamp,
      count,
      pipelines,
      ...this.#spares && { spares: this.#spares },
    };
    const ids = new Set(pipelines.map(([id]) => id));
    this.#announced = this.#announced.intersection(ids);
    await this.compare();
    const isNew = before
      ? JSON.stringify(before) !== JSON.stringify(report)
      : count > 0;
    // A write that times out can still be committed later. The next look then finds another report.
    if (isNew || mustSave) {
      await this.#save(nodeId, report);
      this.#announced = ids;
    } else this.#reported = { report: before, changes };
  }

  /** Only the first start can tell, because later commits raise the stamp of an older copy too. */
  async #withdrawGaps(): Promise<void> {
    const { replicated: { state, metadata }, letters } = this.#parts;
    for (const nodeId of reporters(state)) {
      const report = this.#reportOf(nodeId);
      const isHere = report?.storeId === letters.storeId && report.stamp &&
        report.stamp < letters.firstStamp;
      if (!isHere || !metadata.isRemoved(nodeId)) continue;
      // The leader has yet to store the gaps.
      if (report.count > 0) return;
      const ids = letters.usage.counts().map(([id]) => id);
      await this.lost.withdrawGaps(nodeId, report, ids);
    }
    this.#mayHaveReturned = false;
  }

  get #ownReport(): Report | undefined {
    return this.#reportOf(this.#parts.identity.nodeId);
  }

  #reportOf(nodeId: number): Report | undefined {
    const { replicated: { state }, identity } = this.#parts;
    return reportOf(state, identity.clusterId, nodeId);
  }

  async #save(nodeId: number, report: Report): Promise<void> {
    await this.#parts.replicated.change(
      `store the number of dead letters of router ${nodeId}`,
      reportCommand(nodeId, report),
      AbortSignal.any([
        this.#closing.signal,
        AbortSignal.timeout(
          this.#parts.replicated.timeoutMs(letterCountTimeoutMs),
        ),
      ]),
    );
  }
}
