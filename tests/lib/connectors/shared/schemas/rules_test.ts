import { assertEquals } from "@std/assert";
import {
  changesData,
  readRules,
  type Rule,
  rulesIn,
  writeRules,
} from "../../../../../lib/connectors/shared/schemas/rules.ts";

const outcome = (rules: readonly Rule[]) =>
  rules.some(changesData) ? "stops" : rules.length > 0 ? "refused" : "quiet";

Deno.test("each rule that a client must run is refused, and a transform also stops a stage", () => {
  const rule = {
    name: "r",
    kind: "TRANSFORM",
    type: "ENCRYPT",
    mode: "WRITEREAD",
  };
  // A sink, a source, and a source with a reader's schema.
  const cases: [unknown, string][] = [
    [{ domainRules: [rule] }, "stops stops stops"],
    [{ encodingRules: [rule] }, "stops stops stops"],
    [{ domainRules: [{ ...rule, mode: "WRITE" }] }, "stops quiet quiet"],
    [{ domainRules: [{ ...rule, mode: "READ" }] }, "quiet stops stops"],
    [
      { domainRules: [{ ...rule, kind: "CONDITION", mode: "WRITE" }] },
      "refused quiet quiet",
    ],
    [{ migrationRules: [{ ...rule, mode: "UPGRADE" }] }, "quiet quiet stops"],
    [{ domainRules: [{ ...rule, disabled: true }] }, "quiet quiet quiet"],
    [{ domainRules: [{ ...rule, name: "known" }] }, "quiet quiet quiet"],
    [{ domainRules: [rule], enableAt: "GATEWAY" }, "quiet quiet quiet"],
    [{ domainRules: null }, "quiet quiet quiet"],
    [null, "quiet quiet quiet"],
  ];
  for (const [ruleSet, expected] of cases) {
    const rules = rulesIn(ruleSet, ["known"]);
    const verdicts = [
      writeRules(rules),
      readRules(rules, false),
      readRules(rules, true),
    ];
    assertEquals(
      verdicts.map(outcome).join(" "),
      expected,
      JSON.stringify(ruleSet),
    );
  }
});
