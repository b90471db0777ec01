import { assertStringIncludes } from "@std/assert";
import { oldTimesWords } from "../../../../lib/connectors/mysql/old_times.ts";

Deno.test("oldTimesWords() has a statement for each table, with quoted names", () => {
  assertStringIncludes(
    oldTimesWords([{ schema: "a", name: "b`c" }, { schema: "d.e", name: "f" }]),
    "ALTER TABLE `a`.`b``c` FORCE; ALTER TABLE `d.e`.`f` FORCE;",
  );
});
