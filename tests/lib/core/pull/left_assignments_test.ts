import { assertEquals, assertRejects } from "@std/assert";
import { ConveyorError } from "../../../../lib/base/errors.ts";
import { LeftAssignments } from "../../../../lib/core/pull/left_assignments.ts";
import { claimed } from "../../../../lib/core/pull/assignment_record.ts";
import {
  assignmentKey,
  StoredAssignment,
} from "../../../../lib/core/pull/stored_assignment.ts";
import { StateCluster } from "../../../fixtures/state/state_cluster.ts";

const { signal } = new AbortController();
const keyOf = (partition: number) =>
  assignmentKey({ sourceId: "orders", partition });
const lost = { from: { epoch: 0 }, waitMs: 1 };

Deno.test("LeftAssignments releases unused assignments, and forgets the leases of an orderly stop", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const holders = [
    ["now"],
    ["now"],
    ["stopped"],
    ["stopped", "other"],
    ["crashed", "other"],
  ];
  const assignments = holders.map((_, at) =>
    new StoredAssignment(replicated, keyOf(at))
  );
  for (const [at, assignment] of assignments.entries()) {
    for (const id of holders[at]!) {
      await assignment.update((record) => claimed(record, id, lost), signal);
    }
  }
  const folder = await Deno.makeTempDir();
  try {
    new LeftAssignments(replicated, folder).noteEnded(["stopped"]);
    await new LeftAssignments(replicated, folder).release(
      "now",
      (key) => key === keyOf(0),
      signal,
    );
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
  assertEquals(
    assignments.map(({ record }) => [record!.holder, record!.doubts.length]),
    [["now", 0], [undefined, 0], [undefined, 0], ["other", 0], ["other", 1]],
  );
});

Deno.test("StoredAssignment gives an assignment to one of two routers that claim it at the same time", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const assignment = new StoredAssignment(replicated, keyOf(0));
  await Promise.all(
    ["a", "b"].map((id) =>
      assignment.update(
        (record) => record.holder ? record : claimed(record, id, lost),
        signal,
      )
    ),
  );
  assertEquals(assignment.record, claimed({ doubts: [] }, "a", lost));
  const saveCheckpoint = {
    serviceId: keyOf(0),
    checkpointId: "x",
    replaces: "older",
  };
  await assertRejects(
    () => replicated.change("save", { saveCheckpoint }),
    ConveyorError,
    "present checkpoint",
  );
});
