import { assertEquals } from "@std/assert";
import { isFailureSign } from "../../../../../lib/connectors/shared/http/failure_signs.ts";

const signsIn = (members: object) =>
  Object.entries(members).filter((it) => isFailureSign(...it)).length;

Deno.test("isFailureSign() tells a failure from an unused member for one", () => {
  const failed = { status: "FAILED", ok: false, errors: 2, fault: { a: 1 } };
  const stored = { status: "ok", ok: true, errors: [], error: "", id: false };
  assertEquals([signsIn(failed), signsIn(stored)], [4, 0]);
});
