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
      [
        200,
        '{"status":"error","message":"Expired"}',
        '"status": "error", "message": "Expired"',
      ],
      [200, '{"error":"x","token":"t"}', '"error": "x"'],
      [200, '{"errors":{"id":["taken"]}}', '"errors": {"id":["taken"]}'],
      [
        200,
        '{"jsonrpc":"2.0","id":1,"error":{"code":1}}',
        '"error": {"code":1}',
      ],
      [200, '[{"success":true},null,{"success":false}]', '"success": false'],
      [
        200,
        '{"error":null,"errors":{},"errorCode":"0","error_message":"OK"}',
        undefined,
      ],
      [200, '{"success":true,"failed":0,"errors":0}', undefined],
      [201, '{"status":"failed"}', undefined, '{"job":{"status":"failed"}}'],
      [201, '[{"ok":false}]', undefined, '{"ok":true}\n{"ok":false}\n'],
      [201, '{"status":"failed"}', undefined, "id=1&status=failed"],
      [200, '{"status":"error"}', '"status": "error"', "id=1&status=failed"],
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
