import { assertEquals } from "@std/assert";
import { nodeNote } from "../../../../../lib/cli/commands/cluster/cluster.ts";

Deno.test("nodes names the removal of a silent router, if the leader has said that it is silent", () => {
  const notesWith = (isLeaderHeard: boolean) => {
    const nodes = [
      { node_id: 1, role: "leader", healthy: isLeaderHeard },
      { node_id: 2, role: "follower", healthy: false },
      { node_id: 3, role: "learner", healthy: false, note: "leaves soon" },
    ];
    return nodes.map((node) => nodeNote(node, nodes));
  };
  assertEquals(notesWith(true), [
    "",
    'if it is gone for good, run "conveyor nodes remove 2"',
    "leaves soon",
  ]);
  assertEquals(notesWith(false), ["", "", "leaves soon"]);
});
