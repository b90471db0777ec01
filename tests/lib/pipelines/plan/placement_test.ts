import { assertEquals, assertMatch } from "@std/assert";
import {
  type Checks,
  chooseHome,
  elsewhereReason,
  homeOf,
  Presence,
  stageFindings,
} from "../../../../lib/pipelines/plan/placement.ts";
import type { StageCheck } from "../../../../proto/messages/placement.ts";

const source = { named: [], folder: "in", role: "source" } as const;
const cluster = { home: undefined, members: [1, 2, 3] };
const files = { presence: Presence.Files },
  folder = { presence: Presence.Folder };

function checks(...results: Partial<StageCheck>[]): Checks {
  const passed = {
    stageId: "s",
    lack: "",
    fault: "",
    warnings: [],
    presence: 0,
  };
  return new Map(results.map((each, at) => [at + 1, { ...passed, ...each }]));
}

Deno.test("chooseHome() takes the router with the files, and keeps a home that has the folder or is away", () => {
  const around = (nodeId: number) => ({ kind: "around", nodeId } as const);
  assertEquals(chooseHome(source, checks(folder, files, {})), around(2));
  assertEquals(chooseHome(source, checks(folder, folder)), around(1));
  assertEquals(chooseHome(source, checks(folder, files), [1]), around(1));
  assertEquals(chooseHome(source, checks({}, files), [1]), around(2));
  assertEquals(chooseHome(source, checks(files, files), [3]), {
    kind: "previous",
  });
  assertEquals(chooseHome(source, checks({}, {})), { kind: "none" });
});

Deno.test("chooseHome() prefers a voter, unless another router has the files", () => {
  const chosen = (first: Partial<StageCheck>) =>
    chooseHome(source, checks(first, folder), [], [], [2]);
  assertEquals(chosen(folder), { kind: "around", nodeId: 2 });
  assertEquals(chosen(files), { kind: "around", nodeId: 1 });
});

Deno.test("a home ends with its last member", () => {
  const homes = { stages: [{ stageId: "s", nodeIds: [1, 2] }] };
  assertEquals(
    elsewhereReason(source, homeOf(homes, "s", [2, 4]), 4),
    "its files are on router 2",
  );
  assertEquals(elsewhereReason(source, homeOf(homes, "s", [4]), 4), undefined);
});

Deno.test("stageFindings() warns of a lack, and refuses a fault of one router or a lack of all", () => {
  const of = (...results: Partial<StageCheck>[]) =>
    stageFindings({ named: [] }, checks(...results), cluster);
  const lack = { lack: "no secret" }, down = { warnings: ["down"] };
  assertMatch(
    of({}, lack, lack).warnings.join(),
    /^It cannot run on routers 2 and 3: no secret/,
  );
  assertEquals(of(lack, lack, lack).fault, "cannot work: no secret");
  assertEquals(
    of({}, {}, { fault: "denied" }).fault,
    "cannot work on router 3: denied",
  );
  assertEquals(of(down, down, down).warnings, ["down"]);
  assertEquals(of({}, down, {}).warnings, ["On router 2: down"]);
});
