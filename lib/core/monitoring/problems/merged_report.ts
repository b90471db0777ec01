/** Makes one bounded report of those of several processes. The same cause at the same time is one entry. */
import type {
  ListedProblem,
  ProblemReport,
} from "../../../../proto/messages/router.ts";
import { msOf } from "../../../base/wire_time.ts";
import { problemsListedMax } from "../limits.ts";
import { mergedRelated } from "../../../base/related.ts";
import { keyOf, shortened } from "./finding.ts";
import { problemKinds } from "./kinds.ts";

const kindNames = Object.keys(problemKinds);

export function mergedReport(
  reports: readonly Partial<ProblemReport>[],
): ProblemReport {
  const open = merged(reports.flatMap(({ open = [] }) => open)).sort(byRank);
  const ended = merged(reports.flatMap(({ ended = [] }) => ended))
    .sort((a, b) => endMsOf(b) - endMsOf(a));
  const most = (name: "leftOut" | "undecidedMs"): number =>
    Math.max(0, ...reports.map((report) => report[name] ?? 0));
  return {
    open: open.slice(0, problemsListedMax),
    ended: ended.slice(0, problemsListedMax),
    leftOut: Math.max(most("leftOut"), open.length - problemsListedMax),
    undecidedMs: most("undecidedMs"),
  };
}

export function beginMsOf({ beganAt }: ListedProblem): number {
  return msOf(beganAt) ?? 0;
}

export function endMsOf({ endedAt }: ListedProblem): number {
  return msOf(endedAt) ?? Infinity;
}

/** A kind of a later version comes first within its severity. */
function byRank(a: ListedProblem, b: ListedProblem): number {
  return Number(b.severity === "critical") -
      Number(a.severity === "critical") ||
    kindNames.indexOf(a.kind) - kindNames.indexOf(b.kind) ||
    beginMsOf(a) - beginMsOf(b);
}

function merged(problems: ListedProblem[]): ListedProblem[] {
  problems.sort((a, b) => beginMsOf(a) - beginMsOf(b));
  return [...Map.groupBy(problems, keyOf).values()].flatMap((same) => {
    const spans: ListedProblem[] = [];
    for (const problem of same) {
      const last = spans.at(-1);
      const overlaps = last && beginMsOf(problem) <= endMsOf(last);
      spans.push(overlaps ? joined(spans.pop()!, problem) : problem);
    }
    return spans;
  });
}

function joined(first: ListedProblem, later: ListedProblem): ListedProblem {
  const details = first.detail.includes(later.detail)
    ? [first.detail]
    : [first.detail, later.detail];
  return {
    ...first,
    ...later.code !== undefined && { code: first.code ?? later.code },
    ...endMsOf(later) > endMsOf(first) && { endedAt: later.endedAt },
    detail: shortened(details.filter(Boolean).join("; ")),
    related: mergedRelated([...first.related, ...later.related]),
    places: [...new Set([...first.places, ...later.places])].sort(),
  };
}
