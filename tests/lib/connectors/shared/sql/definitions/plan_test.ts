import { assertEquals } from "@std/assert";
import { definedTable } from "../../../../../../lib/connectors/mysql/defined_table.ts";
import { definitionOf } from "../../../../../../lib/connectors/mysql/shown_table.ts";
import { copiedComment } from "../../../../../../lib/connectors/shared/sql/definitions/copied_table.ts";
import { planTable } from "../../../../../../lib/connectors/shared/sql/definitions/plan.ts";
import {
  copyPurpose,
  cutoverPurpose,
  type Purpose,
} from "../../../../../../lib/connectors/shared/sql/definitions/purposes.ts";

function planOf(purpose: Purpose, ...lines: readonly string[]) {
  const text = `CREATE TABLE \`t\` (\n${lines.join(",\n")}\n) ENGINE=InnoDB`;
  const table = definitionOf({ schema: "s", name: "t" }, text, true);
  const typed = table.columns.map(({ name, type }) => ({ name, shown: type }));
  return planTable(definedTable(table, typed), purpose);
}

Deno.test("planTable() cuts an index only if it is unique, or its values can be long", () => {
  const cutsOf = (key: string, purpose = copyPurpose) =>
    planOf(
      purpose,
      "`a` varchar(512)",
      "`b` varbinary(500)",
      "`c` varchar(513)",
      "`d` text",
      key,
    )
      .rules.filter((it) => it.kind === "index")
      .flatMap(({ parts }) => parts.filter((it) => it.isCut))
      .map(({ column }) => column);
  assertEquals(cutsOf("KEY `k` (`a`(5))"), []);
  assertEquals(cutsOf("KEY `k` (`c`(5),`d`(5),`b`(5))"), ["c", "d"]);
  assertEquals(cutsOf("UNIQUE KEY `k` (`a`(5))"), ["a"]);
  assertEquals(cutsOf("KEY `k` (`a`(5),`c`)"), ["a"]);
  assertEquals(cutsOf("KEY `k` (`a`(5),`b`(5))"), ["b"]);
  assertEquals(cutsOf("KEY `k` (`a`(5),`b`(5))", cutoverPurpose), []);
});

Deno.test("planTable() names each part that its purpose does not build", () => {
  const lines = [
    "`a` blob COMMENT 'Conveyor belt'",
    `\`b\` int COMMENT '${copiedComment("int")}'`,
    "KEY `k` (`a`(5))",
  ];
  assertEquals(planOf(copyPurpose, ...lines).losses, [
    ["comment", "a"],
    ["prefix", "k"],
  ]);
  assertEquals(planOf(cutoverPurpose, ...lines).losses, [["prefix", "k"]]);
});

Deno.test("planTable() lets an application omit a generated column", () => {
  const line = "`a` int GENERATED ALWAYS AS (1) STORED NOT NULL";
  assertEquals(planOf(copyPurpose, line).rules[0]?.kind, "not null");
  assertEquals(planOf(cutoverPurpose, line).rules, []);
});

Deno.test("planTable() names what only MySQL's columns have", () => {
  const { losses } = planOf(
    cutoverPurpose,
    "`a` enum('x') DEFAULT NULL",
    "`b` date DEFAULT '0000-00-00'",
    "`c` int(5) unsigned zerofill INVISIBLE DEFAULT NULL",
    "`d` text",
    "`e` text COLLATE utf8mb4_bin",
  );
  assertEquals(
    losses.map((it) => it.join(" ")),
    ["labels a", "zero default b", "zerofill c", "invisible c", "case d"],
  );
});
