/** Collects the recent errors of a stage, and the records that it is stuck on, from all routers and sidecars. */
import type { StuckRecord } from "../../../proto/messages/tail.ts";
import {
  Code,
  ConveyorError,
  invalidArgument,
  messageOf,
  quote,
} from "../../base/errors.ts";
import type { State } from "../../core/cluster/state/state.ts";
import { storedIds } from "../../pipelines/plan/shown_ids.ts";
import { recentErrorsMax } from "../../core/limits.ts";
import { sidecarsAskedAtOnce } from "../limits.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import { stageErrors } from "../../core/net/access/shown_answers.ts";
import {
  shownProcess,
  shownSentence,
} from "../../core/net/access/shown_sentences.ts";
import { shownBytes, shownFields } from "./cluster_letters.ts";
import { reasonsMax } from "./limits.ts";
import type { Processes } from "./processes.ts";
import type { Query } from "./query.ts";
import type { Traffic } from "./traffic.ts";
import type { ErrorRow, StageFailures, StuckRow } from "./types.ts";

export async function stageFailures(
  { pipelines }: State,
  processes: Pick<Processes, "stageErrors">,
  traffic: Traffic,
  query: Query,
  reach?: Reach,
): Promise<StageFailures> {
  const { pipelineId, stage } = storedIds(pipelines, query.text("pipeline"));
  const stageId = stage(query.text("stage"));
  if (stageId === "") throw invalidArgument("stage", "must not be empty", "");
  if (pipelines.get(pipelineId) === undefined) {
    throw new ConveyorError(
      Code.NotFound,
      `There is no pipeline ${quote(pipelineId)}`,
    );
  }
  const surveyed = traffic.pipelines.get(pipelineId)?.stages.get(stageId);
  const errors = (surveyed?.sourceErrors?.newestFirst ?? [])
    .map((error): ErrorRow => ({
      ...error,
      reason: shownSentence(error.reason, reach),
      places: [],
    }));
  const stuck: StuckRow[] = [];
  const warnings: string[] = [];
  const left = processes.stageErrors({ pipelineId, stageId }).entries();
  const ask = async (): Promise<void> => {
    for (const [process, question] of left) {
      const place = shownProcess(process, reach);
      try {
        const whole = await question();
        const answer = reach ? stageErrors(whole, reach) : whole;
        for (const error of answer.errors) {
          errors.push({ ...error, places: [place] });
        }
        if (answer.stuck) stuck.push(stuckRow(place, answer.stuck));
      } catch (error) {
        warnings.push(
          `The errors of ${place} are missing: ${messageOf(error)}`,
        );
      }
    }
  };
  await Promise.all(Array.from({ length: sidecarsAskedAtOnce }, ask));
  // Each process measures its wait at another moment, so an order by wait would jump.
  stuck.sort((a, b) => a.place.localeCompare(b.place));
  return {
    errors: merged(errors),
    stuck: { rows: stuck.slice(0, reasonsMax), total: stuck.length },
    warnings: warnings.sort().slice(0, reasonsMax),
  };
}

/** The same error at several processes is one row. */
function merged(errors: readonly ErrorRow[]): ErrorRow[] {
  const byReason = Map.groupBy(errors, ({ reason }) => reason);
  return Array.from(byReason, ([reason, same]) => ({
    reason,
    firstMs: Math.min(...same.map(({ firstMs }) => firstMs)),
    lastMs: Math.max(...same.map(({ lastMs }) => lastMs)),
    places: same.flatMap(({ places }) => places).sort().slice(0, reasonsMax),
  })).sort((a, b) => b.lastMs - a.lastMs).slice(0, recentErrorsMax);
}

function stuckRow(place: string, stuck: StuckRecord): StuckRow {
  const { record, payloadBytes, reason, attempts, waitedMs, recordName } =
    stuck;
  const payload = shownBytes(record?.payload, { size: payloadBytes });
  return {
    place,
    reason,
    attempts,
    waitedMs,
    recordName,
    fields: shownFields(record),
    payload,
  };
}
