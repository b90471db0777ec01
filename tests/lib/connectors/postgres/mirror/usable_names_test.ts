import { assertEquals } from "@std/assert";
import {
  usableName,
  usableStep,
} from "../../../../../lib/connectors/postgres/mirror/usable_names.ts";

Deno.test("usableName() gives the names that targets have stored", () => {
  const long = "a".repeat(63);
  const names = [long, `${long}1`, `${long}2`, "é".repeat(32), "xmin", "XMIN"];
  const usable = names.map((it) => usableName(it, {}));
  assertEquals(usable, [
    long,
    `${"a".repeat(54)}_bf848065`,
    `${"a".repeat(54)}_1d1a0f5d`,
    `${"é".repeat(27)}_c0959039`,
    "source_xmin",
    "XMIN",
  ]);
  assertEquals(usable.map((it) => usableName(it, {})), usable);
});

Deno.test("usableStep() has the target's names", () => {
  assertEquals(
    usableStep({ kind: "rename column", from: "xmin", to: "ctid" }, {}),
    { kind: "rename column", from: "source_xmin", to: "source_ctid" },
  );
  assertEquals(usableStep({ kind: "empty column", name: "cmax" }, {}), {
    kind: "empty column",
    name: "source_cmax",
  });
});
