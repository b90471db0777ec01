import { AckStatus } from "../../proto/messages/source.ts";
import { assertDiesYoung } from "../fixtures/process/young_garbage.ts";

const clients = import.meta.resolve("../../clients");

Deno.test("PushQueue leaves settled records to a minor collection", async () => {
  await assertDiesYoung(`
    import { PushQueue } from "${clients}/push_queue.ts";
    const queue = new PushQueue(async () => []);
    const repeat = (data) => queue.add({ records: [{ data }], areFresh: true }, {});`);
});

Deno.test("PushLedger leaves settled records to a minor collection", async () => {
  await assertDiesYoung(`
    import { PushLedger } from "${clients}/push_ledger.ts";
    const ledger = new PushLedger("orders");
    async function repeat(data) {
      const id = { sequenceNumber: 1n };
      const settled = ledger.add([{ id, data }]);
      const { batchId } = await ledger.next(1);
      ledger.ack(batchId, [{ recordId: id, status: ${AckStatus.Accepted}, errorMessage: "" }]);
      await settled;
    }`);
});
