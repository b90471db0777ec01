import { assertEquals } from "@std/assert";
import {
  type CopyState,
  follow,
  type MigrationOptions,
} from "../../../../../lib/connectors/postgres/backfill/copy_state.ts";
import type { TableMarks } from "../../../../../lib/connectors/postgres/backfill/table_marks.ts";
import { copied, tableOf } from "./marks.ts";

const whole = [{ table: 7 }];

function jobs(
  before: TableMarks,
  now: TableMarks,
  options: MigrationOptions = {},
  details: CopyState["details"] | "never" = "always",
): CopyState["queue"] {
  return follow(copied([before], details), [now], options).queue;
}

Deno.test("needsCopy() is true only if rows may have changed outside the WAL", () => {
  const table = tableOf("id mood"), [id, mood] = table.columns;
  const labelled = (...labels: string[]) => ({
    ...table,
    columns: [id!, {
      ...mood!,
      labels: labels.map((it, n) => [n, it] as const),
    }],
  });
  const before = labelled("a");
  for (const harmless of [{ file: 2 }, { altered: 2 }, labelled("a", "b")]) {
    assertEquals(jobs(before, { ...before, ...harmless }), []);
  }
  for (
    const harmful of [
      { file: 2, altered: 2 },
      labelled("b"),
      { shape: 2, publishing: 2 },
      { shape: 2, key: ["mood"] },
    ]
  ) assertEquals(jobs(before, { ...before, ...harmful }), whole);
});

Deno.test("needsCopy() follows the options, and the rules of a cursor that began without details", () => {
  const before = tableOf("id name !secret");
  const migrations = {
    added: tableOf("id name !secret note"),
    renamed: tableOf("id title !secret"),
    moved: tableOf("id name !secret", "people"),
    dropped: tableOf("id - !secret"),
    excluded: tableOf("id !name !secret"),
    included: tableOf("id name secret"),
  };
  const copies = (
    options: MigrationOptions,
    details?: CopyState["details"] | "never",
  ) =>
    Object.entries(migrations)
      .flatMap(([name, now]) =>
        jobs(before, now, options, details).map(() => name)
      ).join(" ");
  const byName = "renamed moved dropped excluded included";
  assertEquals(copies({}), "included");
  assertEquals(copies({ renames: "follow" }, "later"), "included");
  assertEquals(copies({ new_columns: "copy" }), "added included");
  assertEquals(copies({ renames: "copy" }), byName);
  assertEquals(copies({}, "later"), byName);
  assertEquals(copies({}, "never"), `added ${byName}`);
  const { added } = migrations;
  const columns = added.columns.map((it) => ({ ...it, hasKnownFill: false }));
  assertEquals(jobs(before, { ...added, columns }), whole);
});

Deno.test("partitionsToCopy() names new partitions, and the default one after a drop", () => {
  const partition = (id: number, more = {}) => ({
    id,
    file: 1,
    joined: 1,
    isDefault: id === 9,
    ...more,
  });
  const having = (...partitions: TableMarks["partitions"]) => ({
    ...tableOf("id"),
    partitions,
  });
  const before = having(partition(8), partition(9));
  assertEquals(
    jobs(before, having(partition(8), partition(9), partition(10))),
    [{ table: 7, partition: 10 }],
  );
  assertEquals(jobs(before, having(partition(9))), [{
    table: 7,
    partition: 9,
  }]);
  assertEquals(
    jobs(before, having(partition(9)), { old_partitions: "keep" }),
    [],
  );
  for (const change of [{ file: 2 }, { joined: 2 }]) {
    assertEquals(
      jobs(before, having(partition(8, change), partition(9))),
      whole,
    );
  }
});
