import { assertDiesYoung } from "../../../../fixtures/process/young_garbage.ts";

const net = import.meta.resolve("../../../../../lib/core/net");

Deno.test("the gates of a server leave finished calls to a minor collection", async () => {
  await assertDiesYoung(`
    import { headerGate } from "${net}/rpc/header_gate.ts";
    import { decompressing, decompressingInTurn } from "${net}/runtime/compressed_calls.ts";
    const gates = [headerGate(() => undefined), decompressing({ name: "zstd" }), decompressingInTurn()];
    function repeat(data) {
      const call = { data, start() {}, decompressMessage() {} };
      for (const gate of gates) gate({ path: "/a.B/C" }, call);
    }`);
});
