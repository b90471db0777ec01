/** Finds the problems that only a router can have: those of its cluster, its stored state and its files. */
import { systemClock } from "../../base/clock.ts";
import { explainsLag } from "../../connectors/shared/schedule/last_run.ts";
import { lastRunOf } from "../hosting/stages/scheduled_sources.ts";
import { placementTroubles } from "../hosting/placement/excluded_routers.ts";
import {
  copyReports,
  reportingPipelines,
  unfollowedOf,
} from "../hosting/stages/copy_reports.ts";
import { openGaps } from "../hosting/stages/open_gaps.ts";
import type { SourceLags } from "../hosting/stages/source_lags.ts";
import { expectedMembers } from "../../core/cluster/consensus/other_routers.ts";
import { exclusionsOf } from "../../core/cluster/state/exclusions.ts";
import { hostedName } from "../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../core/cluster/state/state.ts";
import { listed } from "../../connectors/shared/mirror/name_list.ts";
import { fillsOf } from "../hosting/stages/buffer_fills.ts";
import { oldLagMs } from "../../core/monitoring/limits.ts";
import type {
  Finder,
  Finding,
} from "../../core/monitoring/problems/finding.ts";
import type { KvDeadLetters } from "../../core/dead_letters/kv_dead_letters.ts";
import { letterLimitOf } from "../dead_letters/letter_bounds.ts";
import type { FilesState } from "../router_parts.ts";
import type { StartedNode } from "../start/start_node.ts";

/** Time after which a stage's gaps are logged again. */
const gapLogAgainMs = 600_000;
/** A problem opens when unsettled records take more than this share of a buffer. */
const bufferFillingShare = 0.75;
/** The part of a pipeline's limit for dead letters at which a problem opens. */
const letterFillWarningShare = 0.5;

export interface RouterFinderParts {
  readonly node: StartedNode;
  readonly letters: Pick<KvDeadLetters, "counts" | "expiry">;
  readonly lags: Pick<SourceLags, "latestWith">;
  readonly files: Pick<FilesState, "errors"> | undefined;
}

export function routerFinders(parts: RouterFinderParts): Finder[] {
  const { state } = parts.node.replicated;
  return [
    () => cluster(parts.node),
    () => slowDisks(parts.node),
    () => gaps(state),
    () => heldTables(state),
    () => unplacedStages(state),
    () => lateSources(parts),
    () => fillingBuffers(parts),
    () => storedLetters(parts),
    () => refusedFiles(parts),
  ];
}

function* cluster(node: StartedNode): Iterable<Finding> {
  const { metadata } = node.replicated, { alert } = node.histories;
  if (alert) {
    const text = "Two clusters may run the same pipelines";
    yield { kind: "other_history", text, detail: alert };
  }
  if (metadata.role.lead === 0) {
    const text =
      "The router knows no leader, so it is not ready, and can store no offsets or edits";
    yield { kind: "no_leader", text };
  }
  // Only the leader hears from all routers.
  if (metadata.role.lead !== node.nodeId) return;
  const away = metadata.status().peers.filter((peer) => !peer.recentActive);
  for (const { id, address } of expectedMembers(node)) {
    if (id === node.nodeId || !away.some((peer) => peer.id === id)) continue;
    const text = `Router ${id} at ${address} does not answer the leader`;
    yield { kind: "router_unreachable", subject: `router ${id}`, text };
  }
}

/** The leader speaks for the others too, because nobody can ask a router that has no lease. */
function* slowDisks({ nodeId, replicated }: StartedNode): Iterable<Finding> {
  const { disk } = replicated.metadata;
  const others = replicated.metadata.status().peers
    .filter(({ id, recentActive }) => recentActive && disk.isSlowAt(id))
    .map(({ id }) => id);
  for (const id of disk.isSlow ? [nodeId, ...others] : others) {
    const text = `The disk of router ${id} takes seconds for a write, or hangs`;
    yield { kind: "disk_slow", subject: `router ${id}`, text };
  }
}

function* gaps(state: State): Iterable<Finding> {
  for (const { pipelineId, stageId, gaps } of openGaps(state)) {
    const stage = hostedName(pipelineId, stageId);
    yield {
      kind: "gap",
      pipeline: pipelineId,
      stage: stageId,
      text: "The source has missed data",
      detail: gaps.summary,
      stopsNothing: !gaps.waits,
      line: {
        message: "Gap not accepted",
        fields: { stage, reason: gaps.summary },
        againMs: gapLogAgainMs,
      },
    };
  }
}

function* heldTables(state: State): Iterable<Finding> {
  for (const { pipelineId, enabled, isCutOver } of reportingPipelines(state)) {
    // A switch has copied such tables, or the user has accepted their absence.
    if (!enabled || isCutOver) continue;
    for (const report of copyReports(state, pipelineId)) {
      const { stageId, tables } = report;
      const ids = { pipeline: pipelineId, stage: stageId };
      const stale = unfollowedOf(state, pipelineId, report);
      if (stale.length > 0) {
        const text = `The mirror no longer follows ${listed(stale)}`;
        yield { ...ids, kind: "table_unfollowed", text };
      }
      const kinds = Map.groupBy(
        tables.filter((it) => it.isBlocked || it.phase === "left out"),
        ({ phase }) =>
          phase === "left out" ? "table_left_out" : "table_waiting",
      );
      for (const [kind, held] of kinds) {
        const verb = kind === "table_waiting" ? "cannot copy" : "leaves out";
        yield {
          ...ids,
          kind,
          text: `The mirror ${verb} ${listed(held.map(({ name }) => name))}`,
        };
      }
    }
  }
}

function* unplacedStages(state: State): Iterable<Finding> {
  const live = state.nodes.list().filter(({ expired }) => !expired);
  const excluded = live.flatMap((node) => node.exclusions?.pipelines ?? []);
  for (
    const [pipelineId, all] of Map.groupBy(excluded, (it) => it.pipelineId)
  ) {
    // Many pipelines may simply belong on another router.
    const lacks = all.some(({ stages }) => stages.some((it) => it.isLack));
    if (!lacks && all.length < live.length) continue;
    if (!state.pipelines.get(pipelineId)?.enabled) continue;
    for (const [stageId, detail] of placementTroubles(live, pipelineId)) {
      const isNowhere = live.every((node) =>
        exclusionsOf(node, pipelineId)?.stages
          .some((each) => each.stageId === stageId)
      );
      yield {
        kind: isNowhere ? "stage_unplaced" : "router_unfit",
        pipeline: pipelineId,
        stage: stageId,
        text: `The stage ${isNowhere ? "runs on no" : "cannot use a"} router`,
        detail,
      };
    }
  }
}

function* lateSources({ lags, node }: RouterFinderParts): Iterable<Finding> {
  const late = lags.latestWith((lag) => !!lag.error || lag.ageMs > oldLagMs);
  for (const { pipelineId: pipeline, stageId: stage, lag } of late) {
    const isEnabled = node.replicated.state.pipelines.get(pipeline)?.enabled;
    if (!lag!.error) {
      const last = lastRunOf(node.replicated.state, {
        pipelineId: pipeline,
        stageId: stage,
      });
      if (isEnabled && explainsLag(last, oldLagMs, systemClock.nowMs())) {
        continue;
      }
      yield {
        kind: "source_behind",
        pipeline,
        stage,
        text: `The source is over ${oldLagMs / 60_000} minutes behind`,
        detail: `${lag!.amount} ${lag!.unit} on router ${node.nodeId}`,
        nextStep: stepToRead(isEnabled, lag!.ended),
      };
    } else if (isEnabled) {
      const text = "The lag of the source is unknown";
      yield { kind: "lag_unknown", pipeline, stage, text, detail: lag!.error };
    }
  }
}

function* fillingBuffers({ lags }: RouterFinderParts): Iterable<Finding> {
  const filling = lags.latestWith(({ buffer }) =>
    !!buffer &&
    buffer.waitingBytes > Number(buffer.capacityBytes) * bufferFillingShare
  );
  for (const [pipeline, fill] of fillsOf(filling)) {
    yield {
      kind: "buffer_filling",
      pipeline,
      text: `The buffer is over ${100 * bufferFillingShare}% full`,
      detail:
        `${fill.waitingBytes} of ${fill.capacityBytes} bytes are not settled`,
    };
  }
}

/** Undefined if the source reads already. */
function stepToRead(
  isEnabled: boolean | undefined,
  ended: string,
): string | undefined {
  if (!isEnabled) {
    return "Enable or delete the pipeline. Until then, its server keeps the data";
  }
  return ended ? `Change the source, which has ended: ${ended}` : undefined;
}

function* storedLetters(
  { letters: { counts, expiry }, node }: RouterFinderParts,
): Iterable<Finding> {
  for (const [pipeline, own] of Map.groupBy(counts, (it) => it.pipelineId)) {
    for (const [stage, kinds] of Map.groupBy(own, (it) => it.stageId)) {
      const count = kinds.reduce((sum, { count }) => sum + count, 0);
      const text = "Records have become dead letters";
      const detail = `${count} on router ${node.nodeId}`;
      yield { kind: "dead_letters", pipeline, stage, text, detail };
    }
    const stored = own.reduce((sum, { count }) => sum + count, 0);
    const most = letterLimitOf(node.replicated.state, pipeline);
    if (stored >= most * letterFillWarningShare) {
      const text =
        "Dead letters have reached half of their limit, at which the stages wait";
      const detail = `${stored} of ${most} on router ${node.nodeId}`;
      yield { kind: "dead_letters_half_full", pipeline, text, detail };
    }
    const firstMs = expiry.expiring.get(pipeline)?.firstMs;
    if (firstMs === undefined) continue;
    const first = new Date(firstMs).toISOString();
    const text = `Dead letters will be deleted for their age, from ${first}`;
    yield { kind: "dead_letters_expiring", pipeline, text };
  }
}

function* refusedFiles({ files }: RouterFinderParts): Iterable<Finding> {
  if (!files?.errors) return;
  // An error can quote the file, which a viewer may not read.
  yield {
    kind: "file_refused",
    text: "A pipeline file is refused, and the router's log says why",
  };
}
