import { assertEquals } from "@std/assert";
import { raiseVersions } from "../../../../lib/connectors/elasticsearch/versions.ts";

const conflict = (present: bigint, provided: bigint) => ({
  status: 409,
  error: {
    type: "version_conflict_engine_exception",
    reason:
      `[a]: version conflict, current version [${present}] is higher or equal to the one provided [${provided}]`,
  },
});

Deno.test("a conflict raises the versions of its id from there on, in order", () => {
  const stored = { status: 200 }, high = 2n ** 62n;
  const refused = { status: 400, error: { type: "mapping", reason: "" } };
  const answers = [
    ["a", 1n, stored],
    ["a", 2n, conflict(4n, 2n)],
    ["b", 3n, conflict(high, 3n)],
    ["c", 4n, stored],
    ["a", 5n, refused],
    ["a", 6n, stored],
    ["set by a pipeline", 7n, conflict(9n, 8n)],
  ] as const;
  const again = raiseVersions(
    answers.map(([_id, version, item], i) => ({
      i,
      version,
      item: { _id, ...item },
    })),
  );
  assertEquals(again.map(({ i, version }) => [i, version]), [
    [1, 7n],
    [2, high + 1n],
    [5, 8n],
  ]);
});
