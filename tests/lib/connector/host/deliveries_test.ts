import { assertEquals, assertRejects } from "@std/assert";
import { ConveyorError } from "../../../../lib/base/errors.ts";
import type { Deliver } from "../../../../lib/connector/contract.ts";
import { Deliveries } from "../../../../lib/connector/host/deliveries.ts";
import { deliveredBytesMax } from "../../../../lib/connector/limits.ts";
import {
  Rejection,
  rejectionMessage,
} from "../../../../lib/records/flow/acks/rejection.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import { AckStatus } from "../../../../proto/messages/source.ts";

async function listening() {
  let deliver!: Deliver;
  const deliveries = new Deliveries({
    listen: (given) => void (deliver = given),
    close: () => {},
  });
  const pull = deliveries.pull({
    sourceId: "s",
    partitions: new Set([2]),
    positions: new Map(),
    signal: new AbortController().signal,
  });
  await pull.next();
  const ack = async (...acks: [AckStatus, Rejection?][]) => {
    const records = (await pull.next()).value as Record[];
    deliveries.acknowledge(
      acks.map(([status, reason = Rejection.None], at) => ({
        recordId: records[at]!.id!,
        status,
        errorMessage: rejectionMessage(reason),
      })),
    );
  };
  return { deliveries, deliver, ack };
}

Deno.test("Deliveries answers with the records that can never be accepted", async () => {
  const { deliver, ack } = await listening();
  const answer = deliver([{}, {}]);
  await ack([AckStatus.Accepted], [
    AckStatus.Rejected,
    Rejection.RecordTooLarge,
  ]);
  assertEquals(await answer, [rejectionMessage(Rejection.RecordTooLarge)]);
});

Deno.test("Deliveries asks the sender to try again unless every record is settled", async () => {
  const { deliveries, deliver, ack } = await listening();
  const again = (count: number) =>
    assertRejects(
      () => deliver(Array(count).fill({})),
      ConveyorError,
      "again later",
    );
  await Promise.all([again(1), ack([AckStatus.Duplicate])]);
  await Promise.all([again(1), ack([AckStatus.Rejected, Rejection.NoRoom])]);
  await Promise.all([
    again(2),
    ack([AckStatus.Accepted]).then(() => deliveries.close()),
  ]);
  await again(1);
});

Deno.test("Deliveries refuses records while too many bytes are unsettled", async () => {
  const { deliver, ack } = await listening();
  const large = deliver([{ payload: new Uint8Array(deliveredBytesMax) }]);
  await assertRejects(() => deliver([{}]), ConveyorError, "Too many records");
  await Promise.all([large, ack([AckStatus.Accepted])]);
  await Promise.all([deliver([{}]), ack([AckStatus.Accepted])]);
});
