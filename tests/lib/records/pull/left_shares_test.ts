import { assertEquals, assertRejects } from "@std/assert";
import { ConveyorError } from "../../../../lib/base/errors.ts";
import { LeftShares } from "../../../../lib/records/pull/left_shares.ts";
import { claimed } from "../../../../lib/records/pull/share_record.ts";
import {
  shareKey,
  StoredShare,
} from "../../../../lib/records/pull/stored_share.ts";
import { StateCluster } from "../../../fixtures/state/state_cluster.ts";

const { signal } = new AbortController();
const keyOf = (partition: number) =>
  shareKey({ sourceId: "orders", partition });
const lost = { from: { epoch: 0 }, waitMs: 1 };

Deno.test("LeftShares releases unused shares, and forgets the leases of an orderly stop", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const holders = [["now"], ["now"], ["stopped"], ["stopped", "other"], [
    "crashed",
    "other",
  ]];
  const shares = holders.map((_, at) => new StoredShare(replicated, keyOf(at)));
  for (const [at, share] of shares.entries()) {
    for (const id of holders[at]!) {
      await share.update((record) => claimed(record, id, lost), signal);
    }
  }
  const folder = await Deno.makeTempDir();
  try {
    new LeftShares(replicated, folder).noteEnded(["stopped"]);
    await new LeftShares(replicated, folder).release(
      "now",
      (key) => key === keyOf(0),
      signal,
    );
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
  assertEquals(
    shares.map(({ record }) => [record!.holder, record!.doubts.length]),
    [["now", 0], [undefined, 0], [undefined, 0], ["other", 0], ["other", 1]],
  );
});

Deno.test("StoredShare gives a share to one of two routers that claim it at the same time", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const share = new StoredShare(replicated, keyOf(0));
  await Promise.all(
    ["a", "b"].map((id) =>
      share.update(
        (record) => record.holder ? record : claimed(record, id, lost),
        signal,
      )
    ),
  );
  assertEquals(share.record, claimed({ doubts: [] }, "a", lost));
  const saveCheckpoint = {
    serviceId: keyOf(0),
    checkpointId: "x",
    replaces: "older",
  };
  await assertRejects(
    () => replicated.change("save", { saveCheckpoint }),
    ConveyorError,
    "present checkpoint",
  );
});
