import { assertEquals } from "@std/assert";
import { writeFailed } from "../../../../../lib/core/cluster/store/write_failed.ts";

Deno.test("writeFailed() says how to solve a full disk", () => {
  const full = new Error("database or disk is full");
  const error = writeFailed("the store", full);
  assertEquals(
    error.message,
    "Cannot write to the store: database or disk is full; free some space on it; whether it was written is unknown",
  );
  assertEquals(
    [error.fault, error.cause, error.needsOperator],
    ["writeFailed", full, false],
  );
  assertEquals(
    writeFailed("the dead letters", new Error("disk I/O error")).message,
    "Cannot write to the dead letters: disk I/O error; whether it was written is unknown",
  );
});

Deno.test("writeFailed() asks for an operator if the file is read-only", () => {
  const reason = new Error("Can not write to a read-only database.");
  const error = writeFailed("the store", reason);
  assertEquals([error.fault, error.needsOperator], ["unusable", true]);
});
