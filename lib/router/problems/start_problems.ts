/** Starts the list of problems of a router, with its finders and its history. */
import { systemClock as clock } from "../../base/clock.ts";
import { systemScheduler as scheduler } from "../../base/scheduler.ts";
import {
  readFile,
  replaceInBackground,
} from "../../core/cluster/store/replace_file.ts";
import { ProblemHistory } from "../../core/monitoring/problems/history.ts";
import { ProblemList } from "../../core/monitoring/problems/problem_list.ts";
import { shownIds } from "../../pipelines/plan/shown_ids.ts";
import type { ResolvedRouterOptions } from "../router_options.ts";
import { processFinders, type ProcessParts } from "./process_finders.ts";
import { rejectedPushFinder } from "./rejected_pushes.ts";
import { type RouterFinderParts, routerFinders } from "./router_finders.ts";
import { stageFinder } from "./stage_finder.ts";
import {
  standstillFinders,
  type StandstillParts,
} from "./standstill_finders.ts";

export async function startProblems(
  { nodeId, dataDir, guard, files, local }: ResolvedRouterOptions,
  parts: Omit<
    ProcessParts & RouterFinderParts & StandstillParts,
    "clock" | "guard" | "files"
  >,
): Promise<ProblemList> {
  const own = { place: `router ${nodeId}`, clock, scheduler };
  if (local) {
    const list = new ProblemList({ ...own, isBrief: true });
    list.add(stageFinder(parts.flow, clock));
    return list;
  }
  const path = `${dataDir}/problems.json`;
  const { state } = parts.node.replicated;
  const idsOf = (id: string) => shownIds(state.pipelines, id);
  const shownId = (id: string) => idsOf(id).pipelineId;
  const list = new ProblemList({
    ...own,
    idsOf,
    history: await ProblemHistory.open(clock, {
      read: () => readFile(path),
      write: (text) => replaceInBackground(path, text),
    }),
  });
  list.add(
    ...routerFinders({ ...parts, files }),
    ...standstillFinders(parts),
    rejectedPushFinder(state, parts.flow.counters.untaken, clock),
    // A stage knows more about its dead letters than their store.
    ...processFinders({ ...parts, clock, guard, shownId }),
  );
  return list;
}
