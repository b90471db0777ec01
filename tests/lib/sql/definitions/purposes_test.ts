import { assertEquals } from "@std/assert";
import {
  plannedType,
  typeNames,
} from "../../../../lib/builtin/mysql/type_names.ts";
import {
  copyPurpose,
  cutoverPurpose,
  mirrorPurpose,
  unreservedName,
} from "../../../../lib/sql/definitions/purposes.ts";
import {
  type IndexRule,
  ruleNames,
} from "../../../../lib/sql/definitions/rules.ts";

const purposes = [copyPurpose, mirrorPurpose, cutoverPurpose];

Deno.test("each purpose keeps its released types", () => {
  const typesOf = (type: string, size?: number, isCheckedJson = false) =>
    purposes.map((it) => plannedType({ type, size, isCheckedJson }, it))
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

Deno.test("each purpose keeps its released names", () => {
  assertEquals(purposes.map((it) => unreservedName("xmin", it)), [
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
  const namesOf = (isOwn: boolean) =>
    [copyPurpose, cutoverPurpose].map((it) =>
      ruleNames("t", index, isOwn, it).take(2).map(({ stem, suffix }) =>
        stem + suffix
      ).toArray().join(" ")
    );
  assertEquals(namesOf(true), ["a t_a", "a t_a"]);
  assertEquals(namesOf(false), ["t_a_b_idx t_a_b_idx_2", "t_a t_a_2"]);
});
