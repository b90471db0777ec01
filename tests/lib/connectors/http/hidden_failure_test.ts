import { assertEquals } from "@std/assert";
import { hiddenFailureOf } from "../../../../lib/connectors/http/hidden_failure.ts";
import { bytesOf } from "../../../fixtures/drivers/direct_stage.ts";

Deno.test("hiddenFailureOf() names a failure behind a status of success", () => {
  for (
    const [status, body, hiddenFailure, sent = "{}"] of [
      [200, "", undefined],
      [200, "{ok", undefined],
      [200, '{"ok":true,"errors":[],"data":{"ok":false}}', undefined],
      [207, "[]", "some records may have failed"],
      [200, '{"ok":false}', '"ok": false'],
      [202, '{"success":false}', '"success": false'],
      [200, '\ufeff\n {"ok":false}', '"ok": false'],
      [200, '{"errors":true}', '"errors": true'],
      [200, '{"errors":[{}],"token":"t"}', '"errors": [{}]'],
      [201, '{"id":7,"success":false}', undefined, '{"success":false}'],
      [201, '{"errors":["a"]}', undefined, '{"errors":["a"]}'],
      [200, '{"errors":["b"]}', '"errors": ["b"]', '{"errors":["a"]}'],
      [
        200,
        '{"ok":false,"error":"x"}',
        '"ok": false, "error": "x"',
        '{"ok":false}',
      ],
      [200, "\n<!DOCTYPE html>", "a web page"],
    ] as const
  ) {
    const answer = { origin: "", ok: true, status, headers: new Headers() };
    const found = hiddenFailureOf(
      { ...answer, body: bytesOf(body) },
      bytesOf(sent),
    );
    assertEquals(found, hiddenFailure);
  }
});
