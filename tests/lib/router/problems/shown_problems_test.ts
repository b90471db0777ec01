import { assertEquals } from "@std/assert";
import { shownProblems } from "../../../../lib/router/problems/shown_problems.ts";
import type { ListedProblem } from "../../../../proto/messages/router.ts";
import { reachOf } from "../../../fixtures/net/team_tokens.ts";
import { relatedNames } from "../../../../lib/base/related.ts";

function problem(kind: string, more: Partial<ListedProblem> = {}) {
  const plain = {
    pipelineId: "",
    subject: "",
    text: "",
    detail: "",
    advice: "",
    related: [],
    places: ["router 1"],
  };
  return { ...plain, kind, ...more } as ListedProblem;
}

function shown(open: ListedProblem[]): readonly ListedProblem[] {
  const report = { open, ended: open, leftOut: 0, undecidedMs: 0 };
  const found = shownProblems(report, reachOf("shop*"));
  assertEquals(found.ended, found.open);
  return found.open;
}

Deno.test("shownProblems() keeps a team's own problems and the health of the cluster", () => {
  const own = [
    problem("stage_waiting", { pipelineId: "shop" }),
    problem("no_leader"),
    problem("no_news", { subject: "sidecar shop-1" }),
  ];
  const others = [
    problem("stage_waiting", { pipelineId: "hr" }),
    problem("no_news", { subject: "sidecar hr-1" }),
    problem("overloaded", { places: ["sidecar hr-1"] }),
    problem("calls_without_role"),
    problem("a kind of a later version"),
  ];
  assertEquals(shown([...own, ...others]), own);
});

Deno.test("shownProblems() does not say which pipelines hold the room", () => {
  const full = problem("room_short", { detail: "held by hr" });
  assertEquals(shown([full]), [problem("room_short")]);
});

Deno.test("shownProblems() filters the names beside a problem", () => {
  const related = [relatedNames("source", ["shop-eu", "hr-eu"])];
  const places = ["sidecar hr-1"];
  const [own] = shown([
    problem("source_failing", { pipelineId: "shop", related, places }),
  ]);
  assertEquals(own.related, [{ ...related[0], names: ["shop-eu"], hidden: 1 }]);
  assertEquals(own.places, ["sidecar (hidden)"]);
});
