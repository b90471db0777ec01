/** Bugs in the founding of a cluster, and in the changes that its leader makes by itself. */
import type { Mutant } from "./mutant.ts";

/** The simulation of pods finds each of these, in the test with that text in its name. */
const bugs: readonly [
  name: string,
  filter: string,
  file: string,
  from: string,
  to: string,
][] = [
  [
    "founds a cluster while a founder is silent",
    "two empty founders",
    "router/members/arrival_step.ts",
    "    if (greeting instanceof Error) {\n",
    "    if (greeting instanceof Error) continue;\n    if (greeting instanceof Error) {\n",
  ],
  [
    "founds a cluster beside a cluster without a leader",
    "two empty founders",
    "router/members/arrival_step.ts",
    "if (member !== undefined) {",
    "if (false) {",
  ],
  [
    "lets each founder begin a cluster",
    "start together",
    "router/members/arrival_step.ts",
    "address === founders[0]",
    "founders.includes(address)",
  ],
  [
    "founds a cluster before other members can greet",
    "without a vote that has the data",
    "router/members/arrival.ts",
    "equalLooks * lookMs >= foundingElections * seat.electionMs",
    "true",
  ],
  [
    "forgets a member that has greeted",
    "without a vote that has the data",
    "router/members/arrival.ts",
    '    if (member !== "") this.#heardFrom = member;\n',
    "",
  ],
  [
    "believes in a silent leader if it has no vote",
    "without a vote that has the data",
    "core/cluster/raft/step.ts",
    "return void (core.lead = 0);",
    "return;",
  ],
  [
    "takes writes before all founders vote",
    "a new cluster",
    "router/members/presence.ts",
    "      if (isNew() && voters.length < founders.length) continue;\n",
    "",
  ],
  [
    "gives an empty disk the id of the member at its address",
    "two empty founders",
    "router/members/steward.ts",
    "if (earlier?.run === run && earlier.nodeId === id) return id;",
    "if (id > 0) return id;",
  ],
  [
    "pushes a member out for a late request",
    "late copies",
    "router/members/steward.ts",
    "if (there.run !== run) {",
    "if (false) {",
  ],
  [
    "removes a router that alone has something",
    "a vote goes",
    "router/members/next_change.ts",
    "  if (keeps !== undefined) return `only it has ${keeps}`;\n",
    "",
  ],
];

const simulated: readonly Mutant[] = bugs.map((
  [name, filter, file, from, to],
) => ({
  name: `members: ${name}`,
  edits: [{ file: `lib/${file}`, from, to }],
  job: "simulation/pods/pods",
  filter,
}));

export const memberMutants: readonly Mutant[] = [...simulated, {
  name: "members: forwards a change that it has decided as the leader",
  edits: [{
    file: "lib/core/cluster/consensus/requests.ts",
    from: '.role !== "leader") return refusalError("noLeader");',
    to: '.role === undefined) return refusalError("noLeader");',
  }],
  job: "lib/core/cluster/consensus/driver",
  filter: "forwards no change",
}];
