/** Asks promtool which of the shipped alerts fire, if the metrics take a given course for half an hour. */
import { problemKinds } from "../../lib/core/monitoring/problems/kinds.ts";
import { checkout } from "../../lib/pack/package_files.ts";
import { output } from "../fixtures/servers/server_program.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { Shell } from "../fixtures/process/shell.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";

const rulesFile = Deno.realPathSync("docs/deploy/alerts.yaml");

/** Released names, which users route by. Each other kind raises ConveyorProblem. */
const alertOfKind: Record<string, string> = {
  router_unreachable: "RouterDown",
  no_leader: "NoLeader",
  other_history: "OtherHistory",
  stage_waiting: "StageStuck",
  record_blocked: "StageStuck",
  stage_hanging: "StageStuck",
  dead_letters_full: "StageStuck",
  stage_slow: "StageSlow",
  source_behind: "SourceBehind",
  records_old: "RecordsOld",
  source_failing: "PullsFailing",
  gap: "SourceGap",
  dead_letters: "DeadLetters",
  dead_letters_expiring: "DeadLettersExpire",
  records_rejected: "RecordsRejected",
  records_never_taken: "RecordsNeverTaken",
  overloaded: "RouterOverloaded",
  calls_without_role: "CallsWithoutRole",
  certificate: "CertificateExpires",
} satisfies { [kind in keyof typeof problemKinds]?: string };

/** A value for each 30 s. */
interface Series {
  readonly series: string;
  readonly values: string;
}

const place = 'pipeline="p",stage="s"';

function problem(kind: string, labels = place, values = "1x60"): Series {
  return { series: `conveyor_problem{kind="${kind}",${labels}}`, values };
}

function down(instance: string, values = "0x60"): Series {
  return { series: `up{job="conveyor",instance="${instance}"}`, values };
}

/** Of 1,000 records, `slow` take up to 25 s. */
function latency(of: "pipeline" | "stage", slow: number): Series[] {
  return [["1", 1_000 - slow], ["25", 1_000], ["+Inf", 1_000]].map((
    [le, count],
  ) => ({
    series: `conveyor_${of}_latency_seconds_bucket{${place},le="${le}"}`,
    values: `0+${count}x60`,
  }));
}

/** A test for promtool. Each of `alerts` fires once with `labels`, and no other ever fires. */
function raises(name: string, series: Series[], alerts: string[], labels = "") {
  const by = `alertname, ${labels.replace(/="\w*"/g, "")}`;
  const firing = 'ALERTS{alertstate="firing"}';
  const begins = `(${firing} unless ${firing} offset 30s)`;
  return {
    name,
    interval: "30s",
    input_series: series,
    promql_expr_test: [{
      expr: `sum by (${by}) (count_over_time(${begins}[31m:30s]))`,
      eval_time: "30m",
      exp_samples: alerts.map((alert) => ({
        labels: `{alertname="Conveyor${alert}",${labels}}`,
        value: 1,
      })),
    }],
  };
}

/** The kinds that raise an alert for each process. */
const ofOneProcess = [
  "overloaded",
  "certificate",
  "calls_without_role",
  "records_rejected",
  "records_never_taken",
];
const ofOneRouter = [...ofOneProcess, "no_leader", "other_history"].map(
  (kind) => {
    const labels = 'instance="a",team="data"';
    return raises(
      `${kind} names its router`,
      [problem(kind, labels)],
      [alertOfKind[kind]!],
      labels,
    );
  },
);

const kinds = { ...problemKinds, of_next_year: { severity: "warning" } };
const ofKinds = Object.entries(kinds).map(([kind, { severity }]) => {
  const labels = `${place},job="conveyor",severity="${severity}"`;
  const routers = ofOneProcess.includes(kind) ? ["a"] : ["a", "b", "c"];
  const series = routers.map((it) =>
    problem(kind, `${labels},instance="${it}"`)
  );
  return raises(kind, series, [alertOfKind[kind] ?? "Problem"], labels);
});

const late = [...latency("pipeline", 100), ...latency("stage", 100)];
const ofCauses = [
  raises(
    "few slow records",
    [...latency("pipeline", 1), ...latency("stage", 1)],
    [],
  ),
  raises("late records", latency("pipeline", 100), ["RecordsLate"]),
  raises("a slow service", late, ["ServiceSlow"]),
  raises(
    "a dead router",
    [down("a"), problem("router_unreachable", "")],
    ["RouterDown"],
  ),
  raises(
    "a stuck pod, and one that has ended",
    [problem("stage_waiting", `${place},job="conveyor-sidecars"`), {
      series: 'up{job="conveyor-sidecars"}',
      values: "0x60",
    }],
    ["StageStuck"],
  ),
  raises(
    "no majority",
    [down("a"), down("b"), problem("no_leader", "")],
    ["NoLeader"],
  ),
  raises(
    "routers that lose their leader one after the other",
    [
      problem("no_leader", 'instance="a"'),
      problem("no_leader", 'instance="b"', "_ 1x59"),
    ],
    ["NoLeader"],
  ),
  raises(
    "troubles of two clusters",
    [down("a"), problem("no_leader", 'cluster="other"')],
    ["RouterDown", "NoLeader"],
  ),
  raises(
    "a stuck stage with its symptoms",
    [
      ...["stage_waiting", "stage_hanging"].map((kind) => problem(kind)),
      ...["stage_slow", "records_old", "source_behind"]
        .map((kind) => problem(kind, 'pipeline="p",stage="in"')),
      ...late,
    ],
    ["StageStuck"],
  ),
  raises(
    "troubles of two pipelines",
    [problem("stage_waiting"), problem("source_behind", 'pipeline="other"')],
    ["StageStuck", "SourceBehind"],
  ),
  raises(
    "a restart",
    [
      down("a", "1 0 0 1x57"),
      problem("no_leader", "", "_ 1 stale"),
      ...["stage_waiting", "source_failing", "stage_unplaced"]
        .map((kind) => problem(kind, place, "_ 1 1 stale")),
    ],
    [],
  ),
  raises(
    "a restart during a problem",
    [problem("dead_letters", place, "1x20 stale 1x38")],
    ["DeadLetters"],
  ),
];

const promtoolMissing = await new Shell(checkout).lacks("promtool");

function testRules(rules: string, tests: readonly object[]): Promise<void> {
  return inFolder(async (folder) => {
    const file = `${folder}/tests.json`;
    await Deno.writeTextFile(
      file,
      JSON.stringify({
        rule_files: [rules],
        evaluation_interval: "30s",
        tests,
      }),
    );
    await output("promtool", { args: ["test", "rules", file] });
  });
}

testOrSkip(
  promtoolMissing,
  "Each kind of problem, and each cause with several symptoms, raises one alert",
  () => testRules(rulesFile, [...ofKinds, ...ofOneRouter, ...ofCauses]),
);

testOrSkip(promtoolMissing, "The example rule finds a silent webhook", () => {
  const series = 'conveyor_stage_records_total{pipeline="hooks",stage="in"}';
  const isSilentWith = {
    "7x420": true,
    "_x420": true,
    "7x200 8x220": false,
    "_x200 1x220": false,
  };
  return testRules(
    Deno.realPathSync("docs/deploy/silent-webhook.yaml"),
    Object.entries(isSilentWith).map(([values, isSilent]) => ({
      interval: "1m",
      input_series: [{ series, values }],
      promql_expr_test: [{
        expr: 'count(ALERTS{alertstate="firing"})',
        eval_time: "7h",
        exp_samples: isSilent ? [{ labels: "{}", value: 1 }] : [],
      }],
    })),
  );
});
