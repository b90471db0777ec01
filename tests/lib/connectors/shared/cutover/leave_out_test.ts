import { assertEquals } from "@std/assert";
import {
  isLeftOut,
  leaveOutFlags,
} from "../../../../../lib/connectors/shared/cutover/leave_out.ts";

Deno.test("a pattern matches a printed name, with or without its kind", () => {
  const objects = [
    "schema auth",
    "schema oauth",
    "materialized view auth.Sales",
    "function public.f(integer[])",
  ];
  const matched = (...patterns: string[]) =>
    objects.flatMap((each, at) => isLeftOut(patterns, each) ? at : []);
  assertEquals(matched(), []);
  assertEquals(matched("auth"), [0]);
  assertEquals(matched("schema *"), [0, 1]);
  assertEquals(matched("auth.*", "public.f(integer[])"), [2, 3]);
  assertEquals(matched("auth.sales", "auth.Sale", "table auth.*"), []);
});

Deno.test("the printed flags survive a shell", () => {
  assertEquals(
    leaveOutFlags(["schema a", "view it's"]),
    `--leave-out 'schema a' --leave-out 'view it'\\''s'`,
  );
});
