import { assertEquals } from "@std/assert";
import { openKvStore } from "../../../../lib/core/cluster/store/open_kv_store.ts";
import { firstState } from "../../../../lib/router/members/membership.ts";
import {
  giveUpHistory,
  noteReported,
  unreported,
} from "../../../../lib/router/recovery/aside.ts";

async function contentOf(directory: string) {
  const identity = { clusterId: "a", nodeId: 2 };
  const first = firstState([{ id: 2, address: "" }]);
  await using store = await openKvStore({ directory, identity, first });
  return { storeId: store.storeId, lastIndex: store.view.lastIndex() };
}

Deno.test("giveUpHistory() empties a store under its id, and keeps the last three states", async () => {
  const directory = await Deno.makeTempDir();
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => Deno.remove(directory, { recursive: true }));
  const { storeId } = await contentOf(directory);
  await giveUpHistory(directory);
  assertEquals(await contentOf(directory), { storeId, lastIndex: 0 });
  assertEquals(await contentOf(`${directory}/aside/1`), {
    storeId,
    lastIndex: 1,
  });
  for (let time = 0; time < 3; time++) await giveUpHistory(directory);
  const asides = await unreported(directory);
  assertEquals(asides.map(({ folder }) => folder.at(-1)), ["2", "3", "4"]);
  await noteReported(asides[0]!);
  assertEquals(await unreported(directory), asides.slice(1));
});
