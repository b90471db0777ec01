import { assertEquals } from "@std/assert";
import { typeNames } from "../../../../../../lib/connectors/mysql/type_names.ts";
import { postgresNames } from "../../../../../../lib/connectors/postgres/mirror/sql_names.ts";
import { columnName } from "../../../../../../lib/connectors/shared/sql/column_names.ts";
import { ruleName } from "../../../../../../lib/connectors/shared/sql/definitions/names.ts";
import { planColumn } from "../../../../../../lib/connectors/shared/sql/definitions/plan.ts";
import {
  copyPurpose,
  cutoverPurpose,
  mirrorPurpose,
} from "../../../../../../lib/connectors/shared/sql/definitions/purposes.ts";
import type { IndexRule } from "../../../../../../lib/connectors/shared/sql/definitions/rules.ts";

const purposes = [copyPurpose, mirrorPurpose, cutoverPurpose];

Deno.test("each purpose keeps the types that targets have", () => {
  const typesOf = (type: string, size?: number, isCheckedJson = false) =>
    purposes.map((it) => planColumn({ type, size, isCheckedJson }, it).type)
      .map((it) => it.replace(/ with.*|character /, "")).join(" ");
  assertEquals(typesOf(typeNames.text, 6), "varying(6) text varying(6)");
  assertEquals(typesOf(typeNames.text, 0), "text text text");
  assertEquals(typesOf(typeNames.text, undefined, true), "text text jsonb");
  assertEquals(typesOf(typeNames.interval, 0), "interval text time(0)");
  assertEquals(typesOf(typeNames.local, 6), "timestamp(6) timestamp timestamp");
  assertEquals(
    typesOf(typeNames.instant, 0),
    "timestamp timestamp timestamp(0)",
  );
});

Deno.test("each purpose keeps the names that targets have", () => {
  assertEquals(purposes.map((it) => columnName("xmin", postgresNames, it)), [
    "xmin_",
    "source_xmin",
    "source_xmin",
  ]);
  const index: IndexRule = {
    kind: "index",
    name: "a",
    isUnique: false,
    isPlain: true,
    parts: ["a", "b"].map((column) => ({
      column,
      prefix: 0,
      isDescending: false,
    })),
  };
  const namesOf = (isOwn: boolean, rule = index) =>
    [copyPurpose, cutoverPurpose].map((it) => {
      const first = ruleName("t", rule, isOwn, it, () => false);
      const second = ruleName("t", rule, isOwn, it, (name) => name === first);
      return `${first} ${second}`;
    });
  const long = { ...index, name: "n".repeat(64) };
  assertEquals(namesOf(true, long).map((it) => it.split(" ")[0]), [
    "n".repeat(63),
    `${"n".repeat(54)}_b8c09a22`,
  ]);
  assertEquals(namesOf(true), ["a t_a", "a t_a"]);
  assertEquals(namesOf(false), ["t_a_b_idx t_a_b_idx_2", "t_a t_a_2"]);
});
