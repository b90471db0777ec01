import { assertEquals } from "@std/assert";
import { GtidSet } from "../../../../../lib/connectors/mysql/binlog/gtid_set.ts";
import { resumption } from "../../../../../lib/connectors/mysql/changes/gaps.ts";
import type { ServerLog } from "../../../../../lib/connectors/mysql/changes/server_log.ts";

const source = "a".repeat(36);
const upTo = (last: number) => GtidSet.parse(`${source}:1-${last}`);

/** The gap of a source that has read five transactions from server 1. */
function gapAt(
  server: number,
  purged: number,
  executed: number,
): string | undefined {
  const cursor = { done: upTo(5), from: upTo(5), server: 1, number: 5 };
  const log = { server, purged: upTo(purged), executed: upTo(executed) };
  return resumption(cursor, log as ServerLog).gap?.id;
}

Deno.test("resumption() finds a gap if unread transactions were purged", () => {
  assertEquals(gapAt(1, 5, 9), undefined);
  assertEquals(gapAt(1, 7, 9), `purged ${source}:6-7`);
});

Deno.test("resumption() finds a gap if a new primary lacks transactions that were read", () => {
  assertEquals(gapAt(2, 2, 5), undefined);
  assertEquals(gapAt(2, 2, 3), `lacks ${source}:4-5`);
});
