import { assertEquals } from "@std/assert";
import { replayHarm } from "../../../../lib/pipelines/plan/replay_harms.ts";
import {
  generated,
  logged,
  planFrom,
  postgres,
} from "../../../fixtures/flow/plans.ts";

const http = (method: string) =>
  `connector: { http: { url: "http://127.0.0.1:1", method: ${method} } }`;
const fetching = 'function: { code: "(r) => r", hosts: ["127.0.0.1:1"] }';

Deno.test("replayHarm() says for which records a stage needs a confirmation", () => {
  const rows = [
    [postgres("table: a, on_conflict: update"), {}, "all"],
    [postgres("table: a, on_conflict: update, version: v"), {}, "none"],
    [postgres("table: a"), {}, "none"],
    [logged, {}, "none"],
    [http("PUT"), {}, "all"],
    [http("POST"), {}, "keyed"],
    [http("POST"), { parts: [] }, "none"],
    [http("POST"), { parts: ["json.id"] }, "all"],
    ["sink: store", {}, "keyed"],
    ["sink: store, replaces_by: [json.id]", {}, "all"],
    ["sink: store, replaces_by: [nothing]", {}, "none"],
    [fetching, { effect: "reads" }, "none"],
    [fetching, { effect: "writes" }, "keyed"],
    [fetching, { effect: "replaces" }, "all"],
  ];
  for (const [stage, seen, expected] of rows) {
    const plan = planFrom({
      in: generated,
      it: stage,
      ...stage === fetching && { out: logged },
    });
    const harm = replayHarm(plan, "it", ({ id }) => id === "it" ? seen : {});
    const found = !harm ? "none" : harm.needsKey ? "keyed" : "all";
    assertEquals(found, expected, `${stage} ${JSON.stringify(seen)}`);
  }
});

Deno.test("replayHarm() looks only at the stages that the record can reach", () => {
  const plan = planFrom({
    in: generated,
    blind: postgres("table: a, on_conflict: update"),
    other: logged,
  }, "in -> blind, in -> other");
  assertEquals(
    ["in", undefined, "other", "gone"].map((id) => !!replayHarm(plan, id)),
    [true, true, false, false],
  );
});
