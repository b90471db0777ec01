import { assertEquals } from "@std/assert";
import { feedersOf } from "../../../../lib/pipelines/plan/feeders.ts";
import { buffer, planFrom } from "../../../fixtures/flow/plans.ts";

Deno.test("a sink learns whether only databases feed it, or any sender", () => {
  const stages = {
    query: 'connector: { sqlite: { path: a.db, query: "select 1" } }',
    file: "connector: { file: { path: in.csv } }",
    hook: 'connector: { http: { listen: "127.0.0.1:8080" } }',
    log: "connector: { postgres: { url: postgres://db/shop, tables: [t] } }",
    poll:
      'connector: { sqlite: { path: a.db, query: "select * from t", cursor: at, key: [id] } }',
    polled: "connector: { sqlite: { path: b.db, table: polled } }",
    copy: "connector: { sqlite: { path: b.db, table: copy } }",
    one: "connector: { sqlite: { path: b.db, table: one } }",
    two: "connector: { sqlite: { path: b.db, table: two } }",
    all: "connector: { sqlite: { path: b.db, table: three } }",
  };
  const edges =
    "query -> one, query -> two, file -> two, query -> all, hook -> all, log -> copy, poll -> polled";
  for (const more of ["", buffer]) {
    const plan = planFrom(stages, edges, more);
    assertEquals(
      ["copy", "polled", "one", "two", "all", "unknown"].map((id) =>
        feedersOf(plan, id)
      ),
      ["changes", "changes", "databases", "others", "senders", "senders"],
    );
  }
});
