/**
 * Goal: each kind of problem reaches `status`, the banner, the log and the rules, and ends. Method: its cause is
 * given to the finders of a router in virtual time. A kind without a cause here fails.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { problemLines } from "../../../../lib/cli/commands/status/problems.ts";
import {
  type ProblemKind,
  problemKinds,
} from "../../../../lib/core/monitoring/problems/kinds.ts";
import { bannerOf } from "../../../../lib/router/dashboard/banner.ts";
import { troubleText } from "../../../../lib/cli/commands/status/trouble_text.ts";
import { UnavailablePolicy } from "../../../../proto/messages/router.ts";
import {
  batches,
  retries,
  straight,
} from "../../../fixtures/flow/flow_pipelines.ts";
import {
  edge,
  stage,
  validPipeline,
} from "../../../fixtures/flow/pipelines.ts";
import { ProblemWorld, source } from "../../../fixtures/flow/problem_world.ts";
import { NotedMachine } from "../../../fixtures/state/noted_machine.ts";
import { writesAll } from "../../../fixtures/flow/world_services.ts";
import { orders } from "../../../fixtures/flow/world_source.ts";
import { invalidPipelines } from "../../../../lib/router/problems/process_finders.ts";
import { LeftOutTracker } from "../../../../lib/router/hosting/stages/left_out_tracker.ts";

const minuteMs = 60_000;
/** It stands for a secret or a part of a record in an error. */
const secret = "hunter2";
const refused = {
  code: "UNAVAILABLE",
  message: `Connection refused: ${secret}`,
};
const table = { name: "public.a", waitsFor: secret, isBlocked: true };
const stages = [{ stageId: "archive", isLack: true, reason: secret }];
const unfit = { nodeId: 1, exclusions: { pipelines: [{ ...source, stages }] } };

/** Each call of the sink takes `afterMs`. */
function slowSink(world: ProblemWorld, afterMs: number, batch: number): void {
  world.flow.setPipeline(straight({ ...batches(batch), parallelism: 1 }));
  world.serve("archive", (records) => ({ ...writesAll(records), afterMs }));
}

const causes: Record<ProblemKind, (world: ProblemWorld) => unknown> = {
  no_leader: ({ is }) => {
    is.lead = 0;
    is.pulls.set("orders", refused);
  },
  other_history: ({ is }) => is.alert = "met router 2",
  router_unreachable: ({ is }) => is.isPeerActive = false,
  disk_slow: ({ is }) => is.isPeerSlow = true,
  gap: (world) => {
    world.storeGap("stop");
    world.is.pulls.set("orders", refused);
  },
  pipeline_invalid: ({ is }) => is.finder = () => invalidPipelines(["orders"]),
  // `stored/0e33c0539_edits` covers its finder.
  edit_needed: ({ is }) =>
    is.finder = () => [{ kind: "edit_needed", text: "The records wait" }],
  // The tests of standstills cover the finders of these two.
  restore_loss: ({ is }) =>
    is.finder = () => [{ kind: "restore_loss", text: "It is lost" }],
  source_stalled: ({ is }) =>
    is.finder = () => [{ kind: "source_stalled", text: "It is due" }],
  dead_letters_full: (world) => {
    world.lettersMax = 0;
    world.flow.setPipeline(straight(retries(1, 1_000)));
    world.serve("archive", (records) => ({
      results: records.map(({ id }, at) => ({ recordId: id, success: at > 0 })),
    }));
    world.source().push(orders(1, 3));
  },
  stage_unplaced: ({ is }) => is.nodes = [unfit],
  router_unfit: ({ is }) => is.nodes = [unfit, { nodeId: 2 }],
  record_blocked: (world) => {
    world.serve("archive", () => ({ error: Code.Unknown, message: secret }));
    world.source().push(orders(1, 3));
  },
  stage_waiting: (world) => {
    world.serve(
      "archive",
      () => ({ error: Code.Unavailable, message: secret }),
    );
    world.source().push(orders(1, 3));
    world.is.lag.ageMs = 3_600_000n;
  },
  stage_hanging: (world) => {
    slowSink(world, 15 * minuteMs, 10);
    world.source().push(orders(1, 1));
  },
  // The tests of neighbours cover the finder of these two.
  source_starved: ({ is }) =>
    is.finder = () => [{ kind: "source_starved", text: "It has no room" }],
  // The tests of held, paused and missing pipelines cover the finders of these three.
  source_held: ({ is }) =>
    is.finder = () => [{ kind: "source_held", text: "It gets no acks" }],
  pushed_while_paused: ({ is }) =>
    is.finder = () => [{ kind: "pushed_while_paused", text: "It rejects" }],
  pushed_without_pipeline: ({ is }) =>
    is.finder = () => [{ kind: "pushed_without_pipeline", text: "None" }],
  room_short: ({ is }) =>
    is.finder = () => [{ kind: "room_short", text: "Little is left" }],
  // `integration/limits` covers its finder.
  clients_refused: ({ is }) =>
    is.finder = () => [{ kind: "clients_refused", text: "The port is full" }],
  // `integration/net/unbounded_http` covers its finder.
  deletion_unfinished: ({ is }) =>
    is.finder = () => [{ kind: "deletion_unfinished", text: "A slot stays" }],
  http_unbounded: ({ is }) =>
    is.finder = () => [{ kind: "http_unbounded", text: "It has no bound" }],
  table_left_out: (world) => world.storeTables({ ...table, phase: "left out" }),
  table_waiting: (world) => world.storeTables({ ...table, phase: "queued" }),
  table_unfollowed: (world) => {
    world.storeTables();
    world.storeNote("unfollowed", '["public.a"]');
  },
  // The tests of the sources with a port cover its finder.
  requests_refused: ({ is }) =>
    is.finder = () => [{ kind: "requests_refused", text: "It refuses all" }],
  source_failing: ({ is }) => {
    is.pulls.set("orders", refused);
    is.lag.error = secret;
  },
  no_news: ({ is }) =>
    is.finder = () => {
      throw new ConveyorError(Code.Internal, secret);
    },
  records_dropped: (world) => {
    world.flow.setPipeline(
      straight({ onUnavailable: UnavailablePolicy.Drop, ...retries(3, 100) }),
    );
    world.time.after(5 * minuteMs, () => world.source().push(orders(1, 3)));
  },
  data_left_out: ({ list, time }) => {
    const leftOutTracker = new LeftOutTracker(time, new NotedMachine().notes());
    list.add(() => leftOutTracker.findings());
    time.after(
      5 * minuteMs,
      () => leftOutTracker.note({}, source, { kind: "lost_buffer" }, secret),
    );
  },
  records_never_taken: ({ is, flow: { counters } }) =>
    is.goesOn = () => counters.rejected = ++counters.neverTaken,
  dead_letters_half_full: ({ is }) =>
    is.counts = [{ ...source, count: 50_000 }],
  dead_letters_expiring: ({ is }) => {
    is.counts = [{ ...source, count: 1 }];
    is.expiry.expiring.set("orders", { firstMs: 1 });
  },
  dead_letters: ({ is }) => is.counts = [{ ...source, count: 200 }],
  file_refused: ({ is }) => is.errors = secret,
  stage_slow: (world) => {
    slowSink(world, 20_000, 20);
    const producer = world.source();
    for (let at = 0; at < 6_000; at += 500) {
      producer.push(orders(at + 1, at + 500));
    }
  },
  records_old: (world) => {
    slowSink(world, 20_000, 1);
    world.source().push(orders(1, 50));
  },
  source_behind: ({ is }) => is.lag.ageMs = 3_600_000n,
  buffer_filling: ({ is }) =>
    is.lag.buffer = { bytes: 80n, waitingBytes: 76n, capacityBytes: 100n },
  lag_unknown: ({ is }) => is.lag.error = secret,
  records_rejected: ({ is, flow }) =>
    is.goesOn = () => flow.counters.rejected++,
  certificate: ({ is, time }) =>
    is.expiries = [{ use: "server", atMs: time.nowMs() + 86_400_000 }],
  tokens_invalid: ({ is }) => is.tokensFault = "line 2 must begin with a role",
  calls_without_role: ({ is }) => is.goesOn = () => is.callsWithoutRole++,
  overloaded: ({ is }) => is.usualLagMs = 500,
};

const rules = Deno.readTextFileSync(
  new URL("../../../../docs/deploy/alerts.yaml", import.meta.url),
).split("- alert: ").slice(1);

/** The rules whose first selector of problems takes this kind. A selector after `unless` only silences its rule. */
function rulesFor(kind: string): string[] {
  return rules.filter((rule) => {
    const [, operator, pattern] =
      /conveyor[:_]\w*problem\{kind(=~?|!~)"([^"]+)"/.exec(
        rule.split("unless")[0]!,
      ) ?? [];
    return pattern && pattern.split("|").includes(kind) !== (operator === "!~");
  });
}

function kindsIn(problems: readonly { readonly kind?: unknown }[]): unknown[] {
  return problems.map(({ kind }) => kind);
}

function assertShown(world: ProblemWorld, kinds: string[]): void {
  const { report } = world, lines = problemLines(report);
  const labels = world.list.metric().samples.map(({ labels }) => labels);
  assertEquals(kindsIn(report.open), kinds);
  assertEquals(lines.map((line) => /, (\w+), for /.exec(line)?.[1]), kinds);
  assertEquals(kindsIn(bannerOf(report).open.rows), kinds);
  assertEquals(kindsIn(labels).sort(), kinds.toSorted());
  assert(!JSON.stringify(labels).includes(secret));
}

for (const kind of Object.keys(problemKinds) as ProblemKind[]) {
  Deno.test(`the problem ${kind} is shown everywhere, and ends`, () => {
    const world = new ProblemWorld();
    const logged = () =>
      world.lines.filter(({ fields }) => fields.kind === kind)
        .map(({ level }) => level);
    causes[kind](world);
    world.time.pass(11 * minuteMs);
    const others = /^dead_letters_(expiring|half_full)$/.test(kind)
      ? ["dead_letters"]
      : [];
    assertShown(world, [kind, ...others]);
    assertEquals(logged(), kind === "gap" ? ["warn", "warn"] : ["warn"]);
    assertEquals(rulesFor(kind).length, 1);

    world.heal();
    world.lettersMax = Infinity;
    world.stop("archive");
    world.serve("archive", writesAll);
    world.time.pass(11 * minuteMs);
    assertShown(world, []);
    assertEquals(logged().at(-1), "info");
    const { rows } = bannerOf(world.report).ended;
    assert(kindsIn(rows).includes(kind));
    assert(!JSON.stringify(rows).includes(secret));
  });
}

Deno.test("the manual has each kind of problem with its severity", () => {
  const page = Deno.readTextFileSync(
    new URL("../../../../docs/reference/problems.md", import.meta.url),
  ).replace(/ +/g, " ");
  for (const [kind, { severity }] of Object.entries(problemKinds)) {
    assertStringIncludes(page, `| \`${kind}\` | ${severity} |`);
  }
});

Deno.test("an election, a restart, an update and an idle night open no problem", () => {
  const world = new ProblemWorld(), producer = world.source();
  slowSink(world, 5_000, 10);
  producer.push(orders(1, 3));
  world.is.lead = 0;
  world.flow.counters.rejected++;
  world.time.pass(6_000);
  world.heal();
  world.is.isPeerActive = false;
  world.time.pass(45_000);
  world.heal();
  world.flow.setPipeline(straight());
  world.time.pass(10 * 60 * minuteMs);
  producer.push(orders(4, 6));
  world.time.pass(minuteMs);
  assertEquals([world.lines, producer.acks.length], [[], 6]);
});

Deno.test("a gap that the source has passed hides no later failure", () => {
  const world = new ProblemWorld();
  world.storeGap("continue");
  world.is.pulls.set("orders", refused);
  world.time.pass(minuteMs);
  assertShown(world, ["gap", "source_failing"]);
});

Deno.test("the words of an error choose no next step, and the history names each cause", () => {
  const world = new ProblemWorld();
  for (
    const message of [
      refused.message,
      `password authentication failed for "${secret}"`,
      'relation "certificate" does not exist',
      "No space left on device",
      secret,
    ]
  ) {
    world.is.pulls.set("orders", { code: "UNKNOWN", message });
    world.time.pass(minuteMs);
    assertStringIncludes(
      world.report.open[0]!.advice,
      "Repair what the error names",
    );
  }
  world.heal();
  world.time.pass(minuteMs);
  assertEquals(world.report.ended[0]!.text.split("; then UNKNOWN, "), [
    "The source cannot be read (UNKNOWN, Connection refused",
    "authentication failed",
    'relation "certificate", does not exist',
    "No space left)",
  ]);
});

Deno.test("the stuck records of a paused pipeline are a problem until they arrive", () => {
  const world = new ProblemWorld(), producer = world.source();
  producer.push(orders(1, 3));
  world.time.pass(100);
  void world.flow.removePipeline("orders");
  world.time.pass(20_000);
  assertShown(world, ["stage_waiting"]);
  assertStringIncludes(
    world.report.open[0]!.advice,
    "Start or repair its service",
  );
  world.serve("archive", writesAll);
  world.time.pass(minuteMs);
  assertShown(world, []);
  assertEquals(producer.acks.length, 3);
});

Deno.test("an outage and the dead letters that it makes are one problem", () => {
  const world = new ProblemWorld(), producer = world.source();
  const onUnavailable = UnavailablePolicy.DeadLetter;
  world.flow.setPipeline(straight({ onUnavailable, ...retries(3, 100) }));
  producer.push(orders(1, 3));
  world.is.counts = [{ ...source, stageId: "archive", count: 3 }];
  world.time.pass(20_000);
  assertShown(world, ["dead_letters"]);
  assertStringIncludes(world.report.open[0]!.detail, "no healthy instance");
  world.serve("archive", writesAll);
  producer.push(orders(4, 6));
  world.time.pass(20_000);
  assertShown(world, ["dead_letters"]);
  world.heal();
  assertEquals(kindsIn(world.report.ended), ["dead_letters"]);
  assertEquals(world.lines.map(({ message }) => message), [
    "Stage waiting",
    "Stage resumed",
    "Problem ended",
  ]);
});

Deno.test("a failure that comes and goes does not hide that the source is behind", () => {
  const world = new ProblemWorld();
  world.is.lag.ageMs = 3_600_000n;
  for (let round = 0; round < 10; round++) {
    world.is.pulls.set("orders", refused);
    world.time.pass(2_000);
    world.is.pulls.clear();
    world.time.pass(10_000);
  }
  assertShown(world, ["source_behind"]);
});

Deno.test("a run that always fails halfway stays one open problem, so that its alert can fire", () => {
  const world = new ProblemWorld();
  for (let round = 0; round < 10; round++) {
    world.is.pulls.set("orders", refused);
    world.time.pass(20_000);
    world.is.pulls.clear();
    world.time.pass(30_000);
  }
  assertShown(world, ["source_failing"]);
  world.time.pass(15_000);
  assertShown(world, []);
  assertEquals(world.report.ended.length, 2);
});

Deno.test("the column TROUBLE is not empty for a stage that hangs", () => {
  const world = new ProblemWorld();
  causes.stage_hanging(world);
  world.time.pass(2 * minuteMs);
  const row = { pipeline_id: "orders", stage_id: "archive", enabled: true };
  assertStringIncludes(troubleText(row, world.report.open), "stage_hanging");
});

Deno.test("advice quotes the id of a pipeline for the shell", () => {
  const world = new ProblemWorld();
  world.is.counts = [{ ...source, pipelineId: "Bob's orders", count: 1 }];
  assertStringIncludes(
    world.report.open[0]!.advice,
    `--pipeline 'Bob'\\''s orders'`,
  );
});

Deno.test("advice parts a dead sink only from a healthy one", () => {
  const world = new ProblemWorld();
  const parts = () =>
    world.report.open.map(({ advice }) => advice.includes("To part them"));
  world.flow.setPipeline(validPipeline({
    stages: [stage("orders", "source"), stage("a", "sink"), stage("b", "sink")],
    edges: [edge("orders", "a"), edge("orders", "b")],
  }));
  world.source().push(orders(1, 3));
  world.time.pass(minuteMs);
  assertEquals(parts(), [false, false]);
  world.serve("a", writesAll);
  world.time.pass(minuteMs);
  assertEquals(parts(), [true]);
});
