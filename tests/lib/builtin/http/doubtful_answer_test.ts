import { assertEquals } from "@std/assert";
import { doubtOf } from "../../../../lib/builtin/http/doubtful_answer.ts";
import { bytesOf } from "../../../fixtures/drivers/direct_stage.ts";

Deno.test("doubtOf() names a failure behind a status of success", () => {
  for (
    const [status, body, doubt] of [
      [200, "", undefined],
      [200, "{ok", undefined],
      [200, '{"ok":true,"errors":[],"data":{"ok":false}}', undefined],
      [207, "[]", "the status 207"],
      [200, '{"ok":false}', '"ok": false'],
      [202, '{"success":false}', '"success": false'],
      [200, '{"errors":true}', '"errors"'],
      [200, '{"errors":[{}]}', '"errors"'],
      [200, `{"errors":["${"x".repeat(100_000)}"]}`, '"errors"'],
      [200, "\n<!DOCTYPE html>", "a web page"],
    ] as const
  ) {
    const answer = { origin: "", ok: true, status, headers: new Headers() };
    assertEquals(doubtOf({ ...answer, body: bytesOf(body) }), doubt);
  }
});
