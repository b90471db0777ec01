import { assertEquals } from "@std/assert";
import { messageOf } from "../../../../../lib/base/errors.ts";
import { Rounds } from "../../../../../lib/base/rounds.ts";
import { partitionsLookMs } from "../../../../../lib/router/hosting/limits.ts";
import { changedState } from "../../../../../lib/router/hosting/worker/source_watch.ts";
import { ManualTime } from "../../../../fixtures/time/manual_time.ts";

Deno.test("one timer finds skipped input, new partitions and a dead server within one look", async () => {
  const time = new ManualTime();
  const rounds = new Rounds(partitionsLookMs, time);
  const closing = new AbortController();
  let isLater = false;
  const sources = {
    idle: {},
    skipping: { skipped: () => isLater ? "a file" : undefined },
    grown: { partitions: () => isLater ? 2 : 1 },
    dead: {
      partitions: () => isLater ? Promise.reject(new Error("refused")) : 1,
    },
  };
  const known = { sharing: 1, skipped: undefined };
  const reports: Record<string, unknown> = {};
  for (const [name, own] of Object.entries(sources)) {
    const source = { name, skipped: () => undefined, ...own };
    changedState(source, known, closing.signal, rounds).catch(messageOf)
      .then((report) => reports[name] = report);
  }
  await time.advance(20 * partitionsLookMs);
  assertEquals([reports, time.waiting], [{}, 1]);
  isLater = true;
  await time.advance(partitionsLookMs);
  assertEquals(reports, {
    skipping: { sharing: 1, skipped: "a file" },
    grown: { sharing: 2, skipped: undefined },
    dead: "refused",
  });
  closing.abort();
  assertEquals(time.waiting, 0);
});
