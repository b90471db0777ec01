/** Bugs that hide a problem, or that store what an error quotes. */
import type { Mutant } from "./mutant.ts";

export const problemMutants: readonly Mutant[] = [{
  name: "problems: a pipeline that another reader holds up is healthy",
  job: "lib/router/dashboard/true_states",
  edits: [{
    file: "lib/router/problems/held_sources.ts",
    from: "holders.find(waitsForRepair)",
    to: "holders.find(() => false)",
  }],
}, {
  name: "problems: a paused pipeline rejects pushes unseen",
  job: "lib/router/dashboard/drawn_days",
  edits: [{
    file: "lib/core/flow/admission/admission.ts",
    from: "if (isUntaken) counters",
    to: "if (false) counters",
  }],
}, {
  name: "problems: a resume counts the records before the pause again",
  job: "lib/router/dashboard/true_states",
  edits: [{
    file: "lib/core/flow/front/flow.ts",
    from: "withStoppedStages(this.report(pipelineId), kept)",
    to: "this.report(pipelineId)",
  }],
}, {
  name: "problems: the history stores the whole error",
  job: "lib/router/problems/every_kind",
  edits: [{
    file: "lib/core/monitoring/problems/usual_causes.ts",
    from: "[code, ...knownPhrases(detail)]",
    to: "[code, message, ...knownPhrases(detail)]",
  }],
}, {
  name: "problems: a cause that comes and goes hides its effect",
  job: "lib/router/problems/every_kind",
  edits: [{
    file: "lib/core/monitoring/problems/problem_list.ts",
    from: "entry.opensMs += nowMs - this.#lookedMs",
    to: "entry.opensMs = nowMs + opensAfterMs",
  }],
}, {
  name: "problems: a passed gap hides a failing source",
  job: "lib/router/problems/every_kind",
  edits: [{
    file: "lib/core/monitoring/problems/problem_list.ts",
    from: "if (stopsNothing) continue;",
    to: "",
  }],
}, {
  name: "problems: a dead source is forgotten with its lease",
  job: "lib/router/problems/standstills",
  edits: [{
    file: "lib/router/problems/missing_sources.ts",
    from: "note && dueBy(nowMs + sourceReturnMs)",
    to: "undefined",
  }],
}, {
  name: "problems: an edit forgets that a source is pulled",
  job: "lib/router/problems/standstills",
  edits: [{
    file: "lib/router/problems/missing_sources.ts",
    from: "stored ?? inherited",
    to: "stored",
  }],
}, {
  name: "problems: a working source hides a dead one",
  job: "lib/router/problems/standstills",
  edits: [{
    file: "lib/router/problems/lost_sources.ts",
    from: "isDead && dueMs !== undefined",
    to: "false",
  }],
}, {
  name: "problems: a quiet stream of a poll counts as stalled",
  job: "lib/router/problems/standstills",
  edits: [{
    file: "lib/router/problems/stalled_runs.ts",
    from: "if (hasOpenRuns) return Infinity;",
    to: "",
  }],
}, {
  name: "problems: a silent process counts as healthy",
  job: "lib/cli/commands/status/problems",
  edits: [{
    file: "lib/router/problems/cluster_problems.ts",
    from: "this.#unknown(silent, known)",
    to: "this.#unknown([], known)",
  }],
}, {
  name: "problems: a blocked record is advised an option that leaves it stuck",
  job: "lib/router/problems/call_advice",
  edits: [{
    file: "lib/router/problems/held_sinks.ts",
    from: "nextStep?.startsWith(advice.blocked.text)",
    to: "false",
  }],
}];
