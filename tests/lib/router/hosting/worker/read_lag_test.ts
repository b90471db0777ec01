import { assertEquals } from "@std/assert";
import { CursorLedger } from "../../../../../lib/sdk/cursors/cursor_ledger.ts";
import { ReadLag } from "../../../../../lib/router/hosting/worker/read_lag.ts";

/** A source with one read. `asked` has the cursor of each question to its server. */
function sourceWith(amount: number) {
  const asked: (string | undefined)[] = [];
  const reports: (number | "over")[] = [];
  const lag = new ReadLag({
    lag: {
      unit: "messages",
      measure(cursors) {
        asked.push(cursors.get(0));
        return Promise.resolve({ amount, end: 100 });
      },
    },
  }, {
    load: () => Promise.resolve({ cursor: "stored", reserved: 1n, epoch: 0 }),
    epoch: () => Promise.resolve(0),
    save: () => Promise.resolve(),
  }, (steady) => reports.push(steady?.lag?.amount ?? "over"));
  const read = { isEnding: false, ledger: new CursorLedger("settled", 1n) };
  const measure = async () =>
    (await lag.measure(
      { sourceId: "p/in", partitions: [0] },
      new AbortController().signal,
    ))!.amount;
  return { asked, reports, read, note: lag.watch(0, read), measure };
}

Deno.test("ReadLag asks no server while the read is idle and all is settled", async () => {
  const { asked, read, note, measure } = sourceWith(7);
  note({ kind: "idle" });
  assertEquals([await measure(), asked], [0, []]);
  read.ledger.add(7, () => "later");
  assertEquals([await measure(), asked], [7, ["settled"]]);
});

Deno.test("ReadLag asks once if a read that is caught up does not say so", async () => {
  const { asked, note, measure } = sourceWith(0);
  note({ kind: "progress", cursor: "settled" });
  await measure();
  await measure();
  assertEquals(asked.length, 1);
});

Deno.test("ReadLag keeps asking while a read waits at a gap, or has failed", async () => {
  const { asked, read, note, measure } = sourceWith(0);
  note({ kind: "gap", id: "1", what: "Lost" });
  await measure();
  await measure();
  note({ kind: "idle" });
  read.isEnding = true;
  await measure();
  assertEquals(asked, ["settled", "settled", "stored"]);
});

Deno.test("ReadLag reports a steady lag, and takes it back with the first news", async () => {
  const { reports, note, measure } = sourceWith(7);
  note({ kind: "idle" });
  await measure();
  note({ kind: "idle" });
  assertEquals(reports, [0]);
  note({ kind: "progress", cursor: "later" });
  note({ kind: "gap", id: "1", what: "Lost" });
  assertEquals([await measure(), reports], [7, [0, "over"]]);
});
