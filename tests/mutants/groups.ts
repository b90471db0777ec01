/** Bugs in the routing of partitions to the members of a group. */
import type { Mutant } from "./mutant.ts";

const job = "integration/groups/groups";

export const groupMutants: readonly Mutant[] = [{
  name: "a group's partition moves during another router's call",
  job,
  filter: "call to its old member",
  edits: [{
    file: "lib/router/groups/group_routes.ts",
    from: ", ...answers.flat()",
    to: "",
  }],
}, {
  name: "a group's partition shares a call with that of another member",
  job,
  filter: "no call mixes members",
  edits: [{
    file: "lib/core/flow/stages/next_call.ts",
    from: "step % partitions !== 0",
    to: "false",
  }],
}];
