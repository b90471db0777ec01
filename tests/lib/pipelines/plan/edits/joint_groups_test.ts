import { assertEquals } from "@std/assert";
import {
  jointGroups,
  type ReaderChange,
} from "../../../../../lib/pipelines/plan/edits/joint_groups.ts";
import { linePlan } from "../../../../fixtures/state/stored_plans.ts";

const reader = (id: string, source: unknown, more = {}, sink = {}) =>
  linePlan(id, [{ source }, { sink: id, ...sink }], more).config;
const created = (id: string, source: unknown, more = {}) => ({
  before: undefined,
  after: reader(id, source, more),
});
const edited = (id: string, source: string, more = {}, sink = {}) => ({
  before: reader(id, "x"),
  after: reader(id, source, more, sink),
});
const tuned = (id: string) => edited(id, "x", {}, { parallelism: 2 });
const off = { enabled: false };
const address = { url: "http://127.0.0.1:1" };

const cases: readonly [string, ReaderChange[], string[]][] = [
  ["two starts", [created("a", "x"), created("b", "x")], ["ab"]],
  ["a start and a stop", [created("a", "x"), edited("b", "x", off)], ["ab"]],
  ["two sources", [created("a", "x"), created("b", "y")], []],
  ["a disabled reader", [created("a", "x"), created("b", "x", off)], []],
  ["an address", [created("a", address), created("b", address)], []],
  ["a name and an id", [created("a", "x"), created("b", "x-1")], ["ab"]],
  ["tuned readers", [tuned("a"), tuned("b"), created("c", "x")], []],
  [
    "a sink that moves to a new reader",
    [edited("a", "x", {}, { sink: "other" }), tuned("b"), created("c", "x")],
    ["abc"],
  ],
  [
    "a reader that moves between two sources",
    [created("a", "y"), created("b", "x"), edited("c", "y")],
    ["abc"],
  ],
  [
    "the heir of a freed id",
    [created("a", "x", { was: "c" }), created("b", "x"), created("c", "y")],
    ["abc"],
  ],
];

for (const [name, changes, expected] of cases) {
  Deno.test(`jointGroups() decides about ${name}`, () => {
    const groups = jointGroups(changes, ({ service }) => [`${service}-1`]);
    const ids = groups.map((all) => all.map((it) => it.after.id).join(""));
    assertEquals(ids, expected);
  });
}
