/** Tells a sink what kind of sources feed it. */
import type { Feeders } from "../../connectors/shared/contract/facts.ts";
import { sourcesOf } from "./checks/replace_checks.ts";
import type { Plan } from "./plan.ts";

/** The connector for dead letters has no source, and its records can come from anybody. */
export function feedersOf(plan: Plan, sinkId: string): Feeders {
  const sink = plan.stages.find(({ id }) => id === sinkId);
  const sources = sink ? sourcesOf(plan, sink) : [];
  const hasSenders = sources.length === 0 ||
    sources.some(({ config, facts }) => !config.connector || facts.listens);
  if (hasSenders) return "senders";
  const reads = sources.map(({ facts }) => facts.readsDatabase);
  if (reads.includes(undefined)) return "others";
  return reads.includes("changes") ? "changes" : "databases";
}
