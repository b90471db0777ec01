/**
 * Goal: an interrupted replay loses no part of a dead letter. Method: a transform splits the replayed record, and the
 * sink refuses the parts. The store has room for one of them.
 */
import { assertEquals } from "@std/assert";
import { Code, ConveyorError, DeadLetterClient } from "@conveyor/grpc";
import { until } from "../fixtures/time/until.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../fixtures/routers/router_setup.ts";
import { numbersOf } from "../fixtures/services/picky_run.ts";

Deno.test("a dead letter stays whole while a part of its replay has no room", async () => {
  await using setup = await RouterSetup.start();
  const refusal = new ConveyorError(Code.InvalidArgument, "not yet");
  const stored: number[] = [];
  let refusing = "split";
  await setup.transform("split", (record) => {
    if (refusing === "split") throw refusal;
    return numbers(2, 11).map(({ payload }) => ({ ...record, payload }));
  });
  await setup.sink("store", (record) => {
    if (refusing === "store") throw refusal;
    stored.push(numberOf(record));
  });
  const admin = await setup.admin();
  const config = { ...line("split", "store"), deadLetter: { maxRecords: 1n } };
  await admin.createPipeline(config);
  await (await setup.source()).push(numbers(1));
  await using letters = await DeadLetterClient.connect(setup.url);
  const replay = () => Array.fromAsync(letters.replay({ pipelineId: "line" }));

  refusing = "store";
  const interrupted = Promise.allSettled([replay()]);
  await until(async () =>
    Deno.inspect(await admin.problems(), { depth: 9 })
      .includes("which is its limit")
  );
  // The list reads the disk, so it shows what a crash would leave.
  const left = numbersOf(await Array.fromAsync(letters.list()));
  await admin.deletePipeline("line", true);
  await interrupted;
  assertEquals(left, [1]);

  refusing = "";
  await admin.createPipeline(config);
  await replay();
  assertEquals(stored, [11, 12]);
});
