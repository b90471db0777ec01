import { assertEquals } from "@std/assert";
import {
  keepsUnnamedRows,
  keptRows,
  mirrorKeptPartitionsMax,
  presentRows,
} from "../../../../../../lib/connectors/shared/mirror/migrations/partitions.ts";
import {
  descriptionOf,
  planMigration,
  planStart,
} from "../../../../../../lib/connectors/shared/mirror/migrations/steps.ts";
import { announced } from "./announced.ts";

Deno.test("planMigration() joins the oldest kept partitions, and still spares their rows", () => {
  const by = { method: "range", columns: ["id"] } as const;
  const partitions = Array.from(
    { length: mirrorKeptPartitionsMax + 2 },
    (_, n) => ({
      ...{ id: `${n}`, schema: "s", name: "p", bound: "" },
      rows: [{ column: "id", from: `${n}`, below: `${n + 1}` }],
    }),
  );
  const before = descriptionOf(
    ...announced("1:id", { partitioning: { by, partitions } }),
  );
  const none = announced("1:id", {
    partitioning: { by, partitions: [], missing: "keep" },
  });
  const rows = keptRows(planMigration(before, ...none, "x").after);
  assertEquals(
    [rows.length, rows[0]],
    [mirrorKeptPartitionsMax, [{
      column: "id",
      from: "0",
      below: "3",
    }]],
  );
});

Deno.test("an archive names the rows of hash partitions by their parent, or else doubts all rows", () => {
  const by = { method: "list", columns: ["id"] } as const;
  const part = (id: string, more: object) => ({
    id,
    schema: "s",
    name: id,
    bound: "",
    ...more,
  });
  const among = (value: string) => [{ column: "id", among: [value] }];
  const two = part("two", { rows: among("2") }), rest = part("rest", {});
  const archive = (...partitions: typeof two[]) =>
    announced("1:id", {
      isArchive: true,
      partitioning: { by, partitions, missing: "keep" },
    });
  const first = descriptionOf(
    ...archive(
      part("one", { by, rows: among("1") }),
      part("hash", { parent: "one" }),
      two,
      rest,
    ),
  );
  const after = (next: ReturnType<typeof announced>) =>
    planMigration(first, ...next, "x").after;
  assertEquals(keptRows(after(archive(two, rest))), [among("1")]);
  assertEquals(presentRows(after(archive(two, rest))), [among("2")]);
  assertEquals(presentRows(after(archive(two))), []);
  assertEquals(presentRows(after(announced("1:id", { isArchive: true }))), []);
  assertEquals(presentRows(after(announced("1:id"))), undefined);
});

Deno.test("an archive doubts all rows once it had too many partitions to list or to remember", () => {
  const by = { method: "range", columns: ["id"] } as const;
  const listing = (length: number, missing: "keep" | "drop" = "keep") => {
    const partitions = Array.from({ length }, (_, n) => ({
      id: `${n}`,
      schema: "s",
      name: `p${n}`,
      bound: "",
      rows: [{ column: "id", from: `${2 * n}`, below: `${2 * n + 1}` }],
    }));
    return announced("1:id", {
      isArchive: true,
      partitioning: { by, partitions, missing },
    });
  };
  const unlisted = announced("1:id", { isArchive: true });
  const doubts = (first: typeof unlisted, ...later: typeof first[]) =>
    keepsUnnamedRows(later.reduce(
      (before, next) => planMigration(before, ...next, "x").after,
      planStart(...first).after,
    ));
  assertEquals(doubts(listing(mirrorKeptPartitionsMax), listing(0)), false);
  assertEquals(doubts(listing(mirrorKeptPartitionsMax + 1), listing(0)), true);
  assertEquals(doubts(unlisted, listing(1)), true);
  assertEquals(doubts(unlisted, listing(1, "drop")), false);
});
