import { assertEquals } from "@std/assert";
import { reroutedIds } from "../../../../lib/records/pipeline/route_changes.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import {
  edge,
  rule,
  stage,
  validPipeline,
} from "../../../fixtures/flow/pipelines.ts";

const [source, bill, mail] = [
  stage("in", "source"),
  stage("bill", "sink"),
  stage("mail", "sink"),
];
const [toBill, toMail] = [edge("in", "bill"), edge("in", "mail")];
const shop = { stages: [source, bill, mail], edges: [toBill, toMail] };
const refunds = { recordType: "refund" };
const rules = [rule(2, ["mail"], refunds), rule(1, ["bill"])];

const edits: [string, boolean, Partial<PipelineConfig>][] = [
  ["a branch that leaves", true, { stages: [source, bill], edges: [toBill] }],
  ["a condition", true, { edges: [toBill, edge("in", "mail", refunds)] }],
  ["a rule", true, {
    stages: [{ ...source, routingRules: rules }, bill, mail],
  }],
  ["another source", true, {
    stages: [{ ...stage("clicks", "source"), id: "in" }, bill, mail],
  }],
  ["a swap of targets", true, {
    stages: [source, { ...bill, id: "mail" }, { ...mail, id: "bill" }],
  }],
  ["a new target", false, {
    stages: [source, bill, { ...stage("post", "sink"), id: "mail" }],
  }],
  ["another order of lines", false, {
    stages: [mail, bill, source],
    edges: [toMail, toBill],
  }],
  ["a setting", false, { stages: [source, bill, { ...mail, parallelism: 3 }] }],
];

for (const [name, isRerouted, parts] of edits) {
  Deno.test(`reroutedIds() ${isRerouted ? "finds" : "ignores"} ${name}`, () => {
    const before = validPipeline(shop);
    const after = validPipeline({ ...shop, ...parts });
    assertEquals(reroutedIds([{ before, after }]).has(after.id), isRerouted);
  });
}
