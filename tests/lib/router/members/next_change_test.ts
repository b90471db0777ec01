/** Goal: votes go to the founders that answer, and a removal loses nothing. Method: tables of members. */
import { assertEquals } from "@std/assert";
import {
  freeId,
  nextChange,
  noteOn,
  type Standing,
} from "../../../../lib/router/members/next_change.ts";

const rules = { voters: 3, removeAfterMs: 600_000 };

/** One word for each member: f a founder, v it votes, a away, g gone, b behind, k it keeps something. */
function members(text: string): Standing[] {
  return text.split(" ").map((word, at) => ({
    id: at + 1,
    isFounder: word.includes("f"),
    votes: word.includes("v"),
    isCurrent: !/[agb]/.test(word),
    awayMs: word.includes("g") ? 600_000 : word.includes("a") ? 5_000 : 0,
    keeps: word.includes("k") ? "2 dead letters of orders" : undefined,
  }));
}

Deno.test("nextChange moves one vote at a time, and removes who is gone", () => {
  const changes = {
    "fv fv fv - -": undefined,
    "fv fb f": "addNode 3",
    "fv fv fva -": undefined,
    "fv fv fvg b -": "addNode 5",
    "fv fv fvg v": "addLearner 3",
    "fv fv fg v": "removeNode 3",
    "fv fv fgk v": undefined,
    "fv fv fvg": undefined,
    "fv fv fv a": undefined,
    "fv fv v f": "addNode 4",
    "fv fv v fv": "addLearner 3",
    "fv fva v fv": "addLearner 2",
    "fv fv - f": "addNode 4",
  };
  for (const [text, expected] of Object.entries(changes)) {
    const change = nextChange(members(text), rules);
    assertEquals(change && `${change.type} ${change.nodeId}`, expected, text);
  }
});

Deno.test("noteOn says when a member is removed, or why it stays", () => {
  assertEquals(members("a gk gv").map((each) => noteOn(each, rules)), [
    "away for 5 s; will be removed in 10 min",
    "away for 10 min; stays, because only it has 2 dead letters of orders",
    "away for 10 min; stays, because it has a vote until another router takes it",
  ]);
});

Deno.test("freeId gives a founder its place once, and no id twice", () => {
  const had = (...ids: number[]) =>
    ids.map((id) => ({ id, address: "", removed: id === 2 }));
  const founders = ["a", "b", "c"];
  assertEquals(freeId(had(1), founders, "c"), 3);
  assertEquals(freeId(had(1), founders, "d"), 4);
  assertEquals(freeId(had(1, 2, 3, 7), founders, "b"), 8);
  const latest = Array.from({ length: 1_000 }, (_, at) => 50 + at);
  assertEquals(freeId(had(1, ...latest), founders, "b"), 1_050);
});
