import { assertEquals, assertMatch } from "@std/assert";
import { progressName } from "../../../../../lib/core/flow/admission/progress_name.ts";
import {
  forgottenKeys,
  movesBackInTime,
  movesBackTo,
} from "../../../../../lib/router/handlers/checkpoint/reset_keys.ts";
import { erasKey } from "../../../../../lib/router/hosting/stages/stored_eras.ts";
import { commitOffsets } from "../../../../../lib/core/cluster/consensus/offset_changes.ts";
import {
  linePlan,
  machineWith,
  on,
} from "../../../../fixtures/state/stored_plans.ts";

/** A source whose last commit was at 08:00. */
function stateAt(cursor: string) {
  const saved = JSON.stringify({ cursor, epoch: 0, reserved: "1" });
  const checkpoint = {
    checkpointId: "conveyor/cursor",
    data: new TextEncoder().encode(saved),
  };
  return {
    checkpoints: {
      get: (key: string) => key === "p/in" ? checkpoint : undefined,
    },
    position: () => undefined,
    offsets: {
      get: () => ({ committedAtMs: Date.parse("2026-01-31T08:00Z") }),
    },
  };
}

function movesBack(present: string, hour: string, cursor: string): boolean {
  const time = `2026-01-31T${hour}:00:00Z`, cursors = new Map([[0, cursor]]);
  return movesBackInTime(stateAt(present), "p/in", time, cursors);
}

Deno.test("cursors with an order tell if a reset to a time goes back", () => {
  assertEquals(
    [4, 5, 6].map((to) => movesBack("kafka:t@1:5", "07", `kafka:t@2:${to}`)),
    [true, false, false],
  );
});

Deno.test("for other cursors, a time after the last commit does not go back", () => {
  assertEquals(movesBack("b", "07", "a"), true);
  assertEquals(movesBack("b", "07", "b"), false);
  assertEquals(movesBack("b", "09", "c"), false);
});

Deno.test("a reset to the time of the last commit goes back", () => {
  assertEquals(movesBack("b", "08", "a"), true);
});

Deno.test("if only one cursor has an order, the time decides", () => {
  assertEquals(movesBack("kafka:t@1:5", "09", "a"), false);
  assertEquals(movesBack("a", "07", "kafka:t@1:5"), true);
});

Deno.test("a reset to a time goes back if one partition or one topic does", () => {
  const goesBack = (present: string, ...cursors: string[]) =>
    movesBackInTime(
      stateAt(present),
      "p/in",
      "2026-01-31T09:00:00Z",
      new Map(cursors.entries()),
    );
  assertEquals(goesBack("kafka:t@1:5", "kafka:t@1:4", "kafka:t@1:9"), true);
  assertEquals(
    goesBack("kafka:t@1:5 kafka:u@1:5", "kafka:t@1:5 kafka:u@1:4"),
    true,
  );
});

/** A state with these pipelines and commits. */
async function stateWith(plans, ...commits) {
  const machine = machineWith(plans), { state } = machine;
  const change = (_, command) => Promise.resolve(machine.run(command).answer);
  if (commits.length > 0) await commitOffsets({ state, change }, commits);
  return state;
}

const at = (partition: number, offset: bigint | undefined, more = {}) => ({
  sourceId: "log",
  partition,
  offset,
  ...more,
});

Deno.test("a reset to a number goes back unless each of its partitions goes on there", async () => {
  const state = await stateWith([], at(0, 4n), at(1, 5n));
  assertEquals([0n, 4n, 5n].map((next) => movesBackTo(state, "log", 0, next)), [
    true,
    true,
    false,
  ]);
  assertEquals(movesBackTo(state, "log", undefined, 5n), true);
  assertEquals(movesBackTo(state, "unread", undefined, 0n), true);
});

Deno.test("a reset to a refused record goes back, because later records may have arrived", async () => {
  const hold = { first: 5n, last: 5n };
  const state = await stateWith([], at(0, 4n), at(1, 4n, { hold, epoch: 0 }));
  assertEquals(
    [0, 1, undefined].map((each) => movesBackTo(state, "log", each, 5n)),
    [false, true, true],
  );
});

Deno.test("a second reset to the end does not go back", async () => {
  const machine = machineWith([]), { state } = machine;
  const change = (_, command) => Promise.resolve(machine.run(command).answer);
  await commitOffsets({ state, change }, [at(0, 4n)]);
  machine.run({ resetOffsets: { sourceId: "log", next: 5n } });
  assertEquals(movesBackTo(state, "log", 0, 5n), false);
});

const dedupe = { dedupe: { key: "key", within: "1h" } },
  sink = { sink: "book" };
const deduped = (id: string, source: object, more = {}) =>
  linePlan(id, [source, dedupe, sink], more);
const buffer = { buffer: { disk: {} } };
const connector = on("generate");

/** The pipelines whose stage begins an era, and those that the command names. */
function losers(state, source: string, registered?: object) {
  const { eras, warnings } = forgottenKeys(
    state,
    { source: () => registered },
    source,
  );
  const ids = state.pipelines.list().map(({ pipelineId }) => pipelineId);
  return {
    eras: ids.filter((id) => eras.has(erasKey(id, "s1"))),
    warned: warnings.map((text) => /pipeline "(\w+)"/.exec(text)![1]),
  };
}

Deno.test("a reset concerns the dedupe stages behind its source, and the command names them", async () => {
  const state = await stateWith(
    [
      deduped("a", { source: "log" }),
      deduped("b", { source: "till" }),
      linePlan("c", [{ source: "log" }, sink]),
    ],
    at(0, 1n),
    at(0, 1n, { sourceId: "till" }),
  );
  assertEquals(losers(state, "log"), { eras: ["a"], warned: ["a"] });
  assertEquals(forgottenKeys(state, undefined, "log").warnings, [
    'The dedupe stage "s1" of pipeline "a" forgets its keys for this source, so each key passes once more',
  ]);
});

Deno.test("a reset for one pipeline leaves the keys of the others", async () => {
  const state = await stateWith(
    ["a", "b"].map((id) => deduped(id, { source: "log" })),
  );
  assertEquals(losers(state, "log").eras, ["a", "b"]);
  assertEquals(losers(state, progressName("log", "b")), {
    eras: ["b"],
    warned: ["b"],
  });
});

Deno.test("the reset of a service concerns the stages that select it, or that may while it is away", async () => {
  const state = await stateWith([
    deduped("a", { source: "shop" }),
    deduped("b", { source: "till" }, buffer),
    deduped("c", connector, buffer),
  ]);
  const shop = { name: "shop", groupIds: new Set(), labels: new Map() };
  assertEquals(losers(state, "pod-1", shop), { eras: ["a"], warned: ["a"] });
  assertEquals(losers(state, "pod-1"), { eras: ["a", "b"], warned: ["b"] });
  assertMatch(
    forgottenKeys(state, undefined, "pod-1").warnings[0],
    /for each source that can be this one/,
  );
});

Deno.test("the reset of a connector costs no other pipeline its keys", async () => {
  const state = await stateWith([
    deduped("a", connector, buffer),
    deduped("b", { source: "till" }, buffer),
  ]);
  assertEquals(losers(state, "a/s0"), { eras: ["a"], warned: ["a"] });
  assertEquals(
    [...forgottenKeys(state, undefined, "a/s0").eras.values()],
    [{ source: "a/s0", sourceIds: ["a/s0", "a/s0.from-buffer"] }],
  );
});

Deno.test("a stage with a named source keeps the keys of its other sources", async () => {
  const stages = [
    { id: "log", source: "log" },
    { id: "till", source: "till" },
    { id: "s1", ...dedupe },
    { id: "book", ...sink },
  ];
  const edges = ["log -> s1 -> book", "till -> s1"];
  const state = await stateWith([
    linePlan("a", [], { stages, edges, ...buffer }),
  ]);
  const [era] = forgottenKeys(state, undefined, "log").eras.values();
  assertEquals(era.sourceIds, ["log", "a/log.from-buffer"]);
});
