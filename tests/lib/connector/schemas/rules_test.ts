import { assertEquals } from "@std/assert";
import {
  readVerdict,
  rulesIn,
  type RuleVerdict,
  writeVerdict,
} from "../../../../lib/connector/schemas/rules.ts";

const outcome = ({ refusal, warnings }: RuleVerdict) =>
  refusal ? "refused" : warnings.length > 0 ? "warned" : "quiet";

Deno.test("each rule that a client must run is refused or reported", () => {
  const rule = {
    name: "r",
    kind: "TRANSFORM",
    type: "ENCRYPT",
    mode: "WRITEREAD",
  };
  // A sink, a source, and a source with a reader's schema.
  const cases: [unknown, string][] = [
    [{ domainRules: [rule] }, "refused warned warned"],
    [{ encodingRules: [rule] }, "refused refused refused"],
    [{ domainRules: [{ ...rule, mode: "WRITE" }] }, "refused quiet quiet"],
    [{ domainRules: [{ ...rule, mode: "READ" }] }, "quiet warned warned"],
    [
      { domainRules: [{ ...rule, kind: "CONDITION", mode: "WRITE" }] },
      "warned quiet quiet",
    ],
    [{ migrationRules: [{ ...rule, mode: "UPGRADE" }] }, "quiet quiet warned"],
    [{ domainRules: [{ ...rule, disabled: true }] }, "quiet quiet quiet"],
    [{ domainRules: [{ ...rule, name: "known" }] }, "quiet quiet quiet"],
    [{ domainRules: [rule], enableAt: "GATEWAY" }, "quiet quiet quiet"],
    [{ domainRules: null }, "quiet quiet quiet"],
    [null, "quiet quiet quiet"],
  ];
  for (const [ruleSet, expected] of cases) {
    const rules = rulesIn(ruleSet, ["known"]);
    const verdicts = [
      writeVerdict(rules),
      readVerdict(rules, false),
      readVerdict(rules, true),
    ];
    assertEquals(
      verdicts.map(outcome).join(" "),
      expected,
      JSON.stringify(ruleSet),
    );
  }
});
