import { assertEquals } from "@std/assert";
import { GtidSet } from "../../../../../../lib/connectors/mysql/binlog/gtid_set.ts";
import { primaryOf } from "../../../../../../lib/connectors/mysql/changes/gaps.ts";
import type { ServerLog } from "../../../../../../lib/connectors/mysql/changes/server_log.ts";
import { Delivered } from "../../../../../../lib/connectors/shared/mirror/backfill/delivered.ts";
import { Memory } from "../../../../../integration/mirror/memory.ts";

/** The server has `has` transactions. Without `sent`, the router dies. */
interface Read {
  readonly server: number;
  readonly has: number;
  readonly sent?: number;
  readonly offset?: number;
}

const upTo = (last: number) => GtidSet.parse(`${"a".repeat(36)}:1-${last}`);

/** Whether each read finds that a target may be ahead of its server. */
async function doubtsOf(...reads: readonly Read[]): Promise<boolean[]> {
  const memory = new Memory(), doubts: boolean[] = [];
  for (const { server, has, sent, offset = 0 } of reads) {
    const delivered = new Delivered(memory);
    const log = { server, executed: upTo(has) } as ServerLog;
    doubts.push(await delivered.begin({ origin: "a", offset }, primaryOf(log)));
    if (sent) await delivered.end(`${upTo(sent)}`);
  }
  return doubts;
}

Deno.test("Delivered compares a new primary with what was sent", async () => {
  const first = { server: 1, has: 9, sent: 5 };
  assertEquals(await doubtsOf(first, { server: 2, has: 5 }), [false, false]);
  assertEquals(await doubtsOf(first, { server: 2, has: 4 }), [false, true]);
});

Deno.test("Delivered assumes that a router sent all before it died", async () => {
  assertEquals(
    await doubtsOf(
      { server: 1, has: 1 },
      { server: 1, has: 9, sent: 5 },
      { server: 2, has: 8 },
    ),
    [false, false, true],
  );
});

Deno.test("Delivered keeps a doubt until a cursor of the new copy is stored", async () => {
  const next = { server: 2, has: 9, sent: 9 };
  assertEquals(
    await doubtsOf({ server: 1, has: 1 }, next, next, { ...next, offset: 7 }),
    [false, true, true, false],
  );
});
