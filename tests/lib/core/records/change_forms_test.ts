import { assertEquals } from "@std/assert";
import {
  asDelete,
  asInsert,
  rowChangeOf,
} from "../../../../lib/core/records/change_forms.ts";

const table = JSON.stringify({
  key: ["b", "a"],
  columns: [["a"], ["b"], ["mail"]],
});
const changeOf = (payload: string, described = table) =>
  rowChangeOf({
    recordType: "s.t.update",
    payload: new TextEncoder().encode(payload),
    metadata: { "conveyor.table": described },
  });
const textsOf = (
  { recordType, payload },
) => [recordType, new TextDecoder().decode(payload)];

Deno.test("a delete has only the old key, with its digits", () => {
  const after = '{"a":1.50,"b":2,"mail":"x"}',
    old = '{"a":1.50,"b":9007199254740993}';
  const change = changeOf(
    `{"op":"update","table":"s.t","before":${old},"after":${after}}`,
  );
  assertEquals(textsOf(asDelete(change)), [
    "s.t.delete",
    `{"op":"delete","table":"s.t","before":${old},"after":null}`,
  ]);
  assertEquals(new TextDecoder().decode(asDelete(change).key), old);
  assertEquals(textsOf(asInsert(change)), [
    "s.t.insert",
    `{"op":"insert","table":"s.t","before":${old},"after":${after}}`,
  ]);
});

Deno.test("an insert has no old row if the key stays", () => {
  const row = '{"a":1,"b":2}';
  assertEquals(
    textsOf(
      asInsert(
        changeOf(
          `{"op":"update","before":${row},"after":${row},"unchanged":["mail"]}`,
        ),
      ),
    )[1],
    `{"op":"insert","before":null,"after":${row},"unchanged":["mail"]}`,
  );
});

Deno.test("other records are no changes of a row", () => {
  for (
    const payload of [
      "text",
      '{"op":"truncate"}',
      '{"op":"update","after":{"a":1}}',
    ]
  ) {
    assertEquals(changeOf(payload), undefined);
  }
  assertEquals(
    changeOf('{"op":"update","after":{"a":1,"b":2}}', "{"),
    undefined,
  );
});
