/** Bugs that make a target drop new data after a restore of the router. */
import type { Mutant } from "./mutant.ts";

export const counterMutants: readonly Mutant[] = [{
  name: "the dashboard mixes used and idle pipelines",
  job: "lib/router/dashboard/pipeline_views",
  filter: "critical pipelines first",
  edits: [{
    file: "lib/router/dashboard/pipeline_views.ts",
    from: 'known ? "used" : "idle"',
    to: '"used"',
  }],
}, {
  name: "the banner shows an old list of problems as the present one",
  job: "lib/router/dashboard/latest_problems",
  edits: [{
    file: "lib/router/dashboard/latest_problems.ts",
    from: "<= problemsAgeMsMax",
    to: ">= 0",
  }],
}, {
  name: "restored mirror from mysql counts its steps again",
  job: "lib/connectors/mysql/backfill/positions",
  edits: [{
    file: "lib/connectors/mysql/backfill/positions.ts",
    from: "Math.max(count + 1, nowMs)",
    to: "count + 1",
  }],
}, {
  name: "copies of an idle source share a version in elasticsearch",
  job: "integration/mirror/opensearch_mirror",
  edits: [{
    file: "lib/connectors/shared/mirror/versions/store_copy.ts",
    from: "raise: raise + 1",
    to: "raise",
  }],
}, {
  name: "restored mirror stays below its target",
  job: "contract/connectors/postgres",
  args: ["router after gaps"],
  edits: [{
    file: "lib/connectors/shared/mirror/target_lead.ts",
    from: "if (!Number.isSafeInteger(2 * commitIn(position))) return;",
    to: "if (stage) return;",
  }],
}, {
  name: "restored mirror begins a copy below its target",
  job: "lib/connectors/shared/mirror/target_lead",
  edits: [{
    file: "lib/connectors/shared/mirror/target_lead.ts",
    from: "if (above > position)",
    to: "if (false)",
  }],
}, {
  name: "restored mirror overlooks a target that is a gap ahead",
  job: "lib/connectors/shared/mirror/target_lead",
  edits: [{
    file: "lib/connectors/shared/mirror/target_lead.ts",
    from: "mirrorGapCommits / 2",
    to: "Infinity",
  }],
}, {
  name: "restored mirror repeats a migration without a copy",
  job: "contract/connectors/sqlite",
  args: ["router after migrations, from mysql", "mariadb"],
  edits: [{
    file: "lib/connectors/shared/mirror/migrations/migrator.ts",
    from: "await this.#isAhead(changes)",
    to: "false",
  }],
}, {
  name: "restored source uses its sequence numbers again",
  job: "integration/hosting/restore",
  edits: [{
    file: "lib/sdk/cursors/cursor_read.ts",
    from: "numberAfter(known, systemClock.nowMs())",
    to: "known",
  }],
}, {
  name: "restored function counts its polls again",
  job: "integration/hosting/restore",
  edits: [{
    file: "lib/connectors/function/source.ts",
    from: "Math.max(step + 1, least)",
    to: "step + 1",
  }],
}, {
  name: "schedule counts a run whose records were not settled",
  job: "lib/connectors/shared/schedule/run_timer",
  edits: [{
    file: "lib/connectors/shared/schedule/run_timer.ts",
    from: "last.cursor !== this.#cursor",
    to: "false",
  }],
}, {
  name: "schedule forgets its last run at a restart",
  job: "lib/connectors/shared/schedule/run_timer",
  edits: [{
    file: "lib/connectors/shared/schedule/run_timer.ts",
    from: "lastRunIn(text)",
    to: "lastRunIn(undefined)",
  }],
}, {
  name: "schedule stores each frequent run",
  job: "lib/connectors/shared/schedule/run_timer",
  edits: [{
    file: "lib/connectors/shared/schedule/last_run.ts",
    from: ">= saveMs",
    to: ">= 0",
  }],
}];
