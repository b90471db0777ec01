import { assertEquals } from "@std/assert";
import {
  methodRoles,
  permittedAt,
} from "../../../../../lib/core/net/access/method_roles.ts";
import {
  rolesPage,
  roleTable,
  roleTablePattern,
} from "../../../../fixtures/manual/role_table.ts";
import { servedPaths } from "../../../../fixtures/net/role_tokens.ts";

Deno.test("methodRoles has a row for each method of the wire contract, and for no other", () => {
  const rows = Object.entries(methodRoles).flatMap(([service, methods]) =>
    Object.keys(methods).map((method) => `/${service}/${method}`)
  );
  assertEquals(
    [...new Set(rows).symmetricDifference(new Set(servedPaths()))],
    [],
    "add the row to lib/core/net/access/method_roles.ts, and run: deno task roles",
  );
});

Deno.test("permittedAt() leaves a method without a row to operators", () => {
  assertEquals(permittedAt("/conveyor.router.RouterAdmin/New"), ["operator"]);
});

Deno.test("the manual has the table of roles that the code has", () => {
  const [table = ""] =
    roleTablePattern.exec(Deno.readTextFileSync(rolesPage)) ?? [];
  const cells = (text: string) => text.replaceAll(/([ -])\1+/g, "$1");
  assertEquals(cells(table), roleTable(), "run: deno task roles");
});

Deno.test("permittedAt() keeps records and dead letters from viewers, sources and services", () => {
  const paths = [
    "/conveyor.tail.RecordTail/Tail",
    "/conveyor.tail.RecordTail/GetStageErrors",
    "/conveyor.router.DeadLetters/List",
    "/conveyor.router.DeadLetters/Search",
  ];
  for (const path of paths) {
    assertEquals([...permittedAt(path)].sort(), ["node", "operator"], path);
  }
});
