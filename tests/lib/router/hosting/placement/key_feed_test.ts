import { assertEquals } from "@std/assert";
import { entryBytes } from "../../../../../lib/core/dedupe/key_table.ts";
import { dedupeChunkKeys } from "../../../../../lib/core/limits.ts";
import {
  keyBacklogBytesMax,
  KeyFeed,
} from "../../../../../lib/router/hosting/placement/key_feed.ts";
import { until } from "../../../../fixtures/time/until.ts";

const stage = { pipelineId: "p", createdAtMs: 1, stageId: "new" };
const keys = (count: number) => new Uint8Array(count * entryBytes);

class Other {
  readonly feed = new KeyFeed(this);
  /** The number of keys in each call that it has taken. */
  readonly got: number[] = [];
  state: "takes" | "down" = "takes";
  calls = 0;
  fetches = 0;

  send(_stage, entries: Uint8Array): Promise<void> {
    this.calls++;
    if (this.state === "down") return Promise.reject(new Error("down"));
    this.got.push(entries.length / entryBytes);
    return Promise.resolve();
  }

  offerAll(): Promise<boolean> {
    this.fetches++;
    return Promise.resolve(true);
  }
}

Deno.test("KeyFeed sends new keys together, also after an outage, and a stop sends only the rest", async () => {
  const other = new Other();
  other.state = "down";
  for (const count of [1, 2, dedupeChunkKeys]) {
    other.feed.add(stage, keys(count));
  }
  await until(() => other.calls > 0);
  other.state = "takes";
  await until(() => other.got.length === 2);
  other.feed.add(stage, keys(4));
  await other.feed.finish();
  assertEquals([other.got, other.fetches], [[3, dedupeChunkKeys, 4], 0]);
});

Deno.test("a router whose backlog was dropped fetches all keys once", async () => {
  const other = new Other();
  const part = keys(dedupeChunkKeys);
  for (let n = 0; n < keyBacklogBytesMax / part.length + 1; n++) {
    other.feed.add(stage, part);
  }
  await until(() => other.fetches === 1);
  await other.feed.finish();
  assertEquals([other.got, other.fetches], [[dedupeChunkKeys], 1]);
});
