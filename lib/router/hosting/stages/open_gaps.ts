/** The gaps that no operator has accepted yet, as the status, the log, the metric and the dashboard show them. */
import type { Stage, StageGaps } from "../../../../proto/messages/router.ts";
import { timestampOf } from "../../../base/wire_time.ts";
import type {
  OnGap,
  StageName,
} from "../../../connectors/shared/contract/contract.ts";
import { chosenOnGap } from "../../../connectors/shared/source/gap_option.ts";
import type { Metric } from "../../../core/monitoring/sample.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import {
  type AcceptedEntry,
  type FoundEntry,
  gapEntryIn,
  gapKeysOf,
  type GapState,
  isAboutGaps,
} from "./gap_checkpoints.ts";
import { openPart } from "./gap_list.ts";
import { shellWord } from "../../../base/option_words.ts";
import { clusterKinds } from "../../../core/net/access/checkpoint_kinds.ts";

/** Gaps of a stage that its status lists. Older gaps are only counted. */
const gapsListedMax = 20;

export interface OpenGaps extends StageName {
  readonly gaps: StageGaps;
  /** The entry that accepts these gaps, and no later ones. */
  readonly acceptance: AcceptedEntry;
}

/** The stages with open gaps, of one pipeline or of all. */
export function openGaps(state: GapState, pipelineId?: string): OpenGaps[] {
  const entries = state.checkpoints
    .under(
      pipelineId === undefined
        ? clusterKinds.notes.prefix
        : gapKeysOf(pipelineId),
    )
    .filter(({ serviceId }) => isAboutGaps(serviceId))
    .flatMap((checkpoint) => gapEntryIn(state, checkpoint) ?? [])
    .filter((entry) => "gaps" in entry || "accepted" in entry);
  const byStage = Map.groupBy(
    entries,
    ({ pipelineId, stageId }) => JSON.stringify([pipelineId, stageId]),
  );
  return [...byStage.values()].flatMap((own) => {
    const { accepted = {} } = own.find((each) => "accepted" in each) ?? {};
    const found = own.filter((each) => "gaps" in each);
    const isOpen = found.some(({ partition, gaps }) =>
      gaps.count > (accepted[partition] ?? 0)
    );
    return isOpen ? [ofStage(state, found, accepted)] : [];
  });
}

/** By stage id, as messages have them. */
export function gapsByStage(
  open: readonly OpenGaps[],
): Record<string, StageGaps> {
  return Object.fromEntries(open.map(({ stageId, gaps }) => [stageId, gaps]));
}

export function gapMetric(state: GapState): Metric {
  return {
    name: "conveyor_source_gaps",
    kind: "gauge",
    help: "Gaps of a source in the whole cluster that are not accepted yet.",
    samples: openGaps(state).map(({ pipelineId, stageId, gaps }) => ({
      labels: { pipeline: pipelineId, stage: stageId },
      value: Number(gaps.count),
    })),
  };
}

function ofStage(
  state: GapState,
  found: readonly FoundEntry[],
  accepted: AcceptedEntry["accepted"],
): OpenGaps {
  const { pipelineId, stageId, createdAtMs } = found[0]!;
  const chosen = chosenIn(state, found[0]!);
  const parts = found.map(({ partition, gaps }) => ({
    partition,
    ...openPart(gaps, accepted[partition] ?? 0, chosen),
  }));
  const count = parts.reduce((sum, { count }) => sum + count, 0);
  const waits = parts.some(({ waits }) => waits);
  const latest = parts
    .flatMap(({ partition, latest }) =>
      latest.map((gap) => ({ ...gap, partition }))
    )
    .sort((a, b) => a.foundAtMs - b.foundAtMs).slice(-gapsListedMax)
    .map(({ partition, what, wayOut, foundAtMs }) => ({
      partition,
      what,
      wayOut,
      foundAt: timestampOf(foundAtMs),
    }));
  const { what, wayOut } = latest.at(-1)!;
  const summary = [
    `${count === 1 ? "Gap" : `${count} gaps, the latest`}: ${what}`,
    wayOut,
    waits ? "The source waits" : "The source reads on",
    `To accept the loss, run: conveyor gaps accept ${shellWord(pipelineId)}`,
  ].filter(Boolean).join(". ");
  const counts = found.map(({ partition, gaps }) => [partition, gaps.count]);
  return {
    pipelineId,
    stageId,
    gaps: { count: BigInt(count), waits, summary, latest },
    acceptance: {
      pipelineId,
      stageId,
      createdAtMs,
      accepted: Object.fromEntries(counts),
    },
  };
}

/** An update may have removed the stage. Its gaps stay, but no read waits at them. */
function chosenIn(state: GapState, name: StageName): OnGap | undefined {
  const { connector } = stageIn(state, name) ?? {};
  return connector ? chosenOnGap(connector.options) : "continue";
}

/** The pipeline must exist. The stages of its buffer count too. */
export function stageIn(
  { pipelines }: GapState,
  { pipelineId, stageId }: StageName,
): Stage | undefined {
  const { config } = storedPlan(pipelines.get(pipelineId)!).running;
  return config.stages.find(({ id }) => id === stageId);
}
