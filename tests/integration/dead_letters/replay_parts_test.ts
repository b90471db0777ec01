/**
 * Goal: an interrupted replay loses no part of a dead letter. Method: a transform splits the replayed record, and the
 * sink refuses the parts. The store has room for one of them.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { Code, ConveyorError, DeadLetterClient } from "@conveyor/grpc";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { numbersOf } from "../../fixtures/services/picky_run.ts";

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
  const [refused] = await replay();
  assertStringIncludes(refused!.errorMessage, "which is its limit");
  assertEquals(numbersOf(await Array.fromAsync(letters.list())), [1]);

  refusing = "";
  await replay();
  assertEquals(stored, [11, 12]);
});
