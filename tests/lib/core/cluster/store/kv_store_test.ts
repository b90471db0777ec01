/** Runs the store contract against the store in a Deno KV file. */
import { openKvStore } from "../../../../../lib/core/cluster/store/open_kv_store.ts";
import { storeContract } from "../../../../contract/store_contract.ts";
import { memoryDirectory } from "../../../../fixtures/process/memory_directory.ts";
import { noPause } from "../../../../fixtures/time/no_pause.ts";

storeContract("KvStore", async () => {
  const directory = await memoryDirectory();
  return {
    open: (identity, first) =>
      openKvStore({
        directory,
        identity,
        scheduler: noPause,
        ...(first && { first }),
      }),
    [Symbol.asyncDispose]: () => Deno.remove(directory, { recursive: true }),
  };
});
