import { assertEquals, assertMatch } from "@std/assert";
import { readOptions } from "../../../../../../lib/connectors/connector_options.ts";
import { Faults } from "../../../../../../lib/core/topology/faults.ts";

function faultsOf(given: object): string {
  const faults = new Faults();
  const options = JSON.stringify({
    url: "postgres://127.0.0.1/shop",
    ...given,
  });
  readOptions({ name: "postgres", role: "source", options }, "", faults);
  return faults.list().map(({ description }) => description).join();
}

Deno.test("the query of a source is one select, with any comments and a last semicolon", () => {
  for (
    const query of [
      "/* all; */ SELECT ';$1' as \";\" from t;; -- end;",
      "(select 1) union (select $a$;$a$)",
      "with a as (select 1) table a",
    ]
  ) assertEquals(faultsOf({ query }), "");
  for (
    const query of [
      "select 1; delete from t",
      "delete from t returning *",
      "-- select",
      "select * from t where id = $1",
    ]
  ) assertMatch(faultsOf({ query }), /must be one "select".*"lookup"/);
});

Deno.test("the options of a query source must fit together", () => {
  const query = "select 1", byId = { query, cursor: "id", key: ["id"] };
  for (
    const [options, words] of [
      [{ query, cursor: "id" }, /"cursor", which needs .* key: \[id\]/],
      [{ query, overlap: "1m" }, /"overlap", which needs "cursor"/],
      [{ ...byId, overlap: -1 }, /a time .* or a number of rows/],
      [{ ...byId, overlap: "soon" }, /a time .* or a number of rows/],
      [{ tables: ["t"], every: "1m" }, /"every", which needs "query"/],
      [{ query, tables: ["t"] }, /either a query or changes/],
      [{}, /"publication", or a "query"/],
    ] as const
  ) assertMatch(faultsOf(options), words);
});
