import { assertEquals, assertThrows } from "@std/assert";
import { readArchive } from "../../../../../../lib/connectors/postgres/cutover/schema/archive.ts";

const int = (value: number) => [+(value < 0), Math.abs(value), 0, 0, 0];
const text = (value: string | null) =>
  value === null
    ? int(-1)
    : [...int(value.length), ...new TextEncoder().encode(value)];

function archiveOf(minor: number): Uint8Array {
  return new Uint8Array([
    [...new TextEncoder().encode("PGDMP"), 1, minor, 0, 4, 8, 1],
    minor < 15 ? int(-1) : [0],
    [1, 2, 3, 4, 5, 6, 7].map(int),
    ["shop", "15.1", "15.2"].map(text),
    [1, 9, 0].map(int),
    ["1259", "16384", "t", "TABLE"].map(text),
    int(2),
    ["CREATE", "DROP", null, "public", "", "heap"].map(text),
    minor < 16 ? [] : int(114),
    ["app", "false", "5", "7", null].map(text),
    Array(9).fill(0),
  ].flat(2));
}

Deno.test("readArchive() reads the formats of pg_dump 12 to 18", () => {
  for (const minor of [14, 15, 16]) {
    assertEquals(readArchive(archiveOf(minor)), [{
      ...{ id: 9, kind: "TABLE", schema: "public", tag: "t", owner: "app" },
      ...{ create: "CREATE", drop: "DROP", accessMethod: "heap" },
      needs: [5, 7],
    }]);
  }
});

Deno.test("readArchive() refuses a later format, and a cut archive", () => {
  assertThrows(() => readArchive(archiveOf(17)), Error, "the format 1.17");
  assertThrows(
    () => readArchive(archiveOf(16).slice(0, -1)),
    Error,
    "ends too early",
  );
});
