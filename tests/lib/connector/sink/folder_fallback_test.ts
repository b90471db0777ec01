import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import type { Failure, Writer } from "../../../../lib/connector/contract.ts";
import { FolderFallback } from "../../../../lib/connector/sink/folder_fallback.ts";
import { batchOf } from "../../../fixtures/drivers/batches.ts";
import {
  bytesOf,
  stageOf,
  textOf,
} from "../../../fixtures/drivers/direct_stage.ts";

const call = {
  signal: new AbortController().signal,
  timeoutMs: 1,
  deadlineMs: 1,
};
const refusal = new ConveyorError(Code.InvalidArgument, "No such column");

/** Refuses the fields `year` and `bad`, record by record or for the whole batch. */
function strictWriter(stored: string[], throws: boolean): Writer {
  return {
    write(batch) {
      const failures: Failure[] = [], good: string[] = [];
      for (let i = 0; i < batch.count; i++) {
        const text = textOf(batch.payload(i));
        if (!/year|bad/.test(text)) good.push(text);
        else failures.push({ from: i, to: i + 1, error: refusal });
      }
      if (throws && failures.length > 0) return Promise.reject(refusal);
      stored.push(...good);
      return Promise.resolve(failures);
    },
  };
}

const added = (text: string) => ({
  payload: bytesOf(text),
  metadata: { folder_columns: '["year"]' },
});

Deno.test("FolderFallback stores a refused record without the columns of its folders", async () => {
  const stage = stageOf(), stored: string[] = [];
  const failures = await new FolderFallback(stage).write(
    strictWriter(stored, false),
    batchOf([
      added('{"n":1.10,"year":1}'),
      added('{"bad":2,"year":1}'),
      { payload: bytesOf('{"n":3,"year":1}') },
      added('{"year":1, "n":4,"m":5}'),
    ]),
    call,
  );
  assertEquals(stored, ['{"n":1.10}', '{"n":4,"m":5}']);
  assertEquals(failures.map(({ from }) => from).sort(), [1, 2]);
  assertMatch(stage.logged.join(), /refuses the columns.*No such column/s);
});

Deno.test("FolderFallback changes a whole batch only after one record has needed it", async () => {
  const fallback = new FolderFallback(stageOf()), stored: string[] = [];
  const write = (...texts: string[]) =>
    fallback.write(strictWriter(stored, true), batchOf(texts.map(added)), call);
  const [first, second] = ['{"n":1,"year":1}', '{"n":2,"year":1}'] as const;
  await assertRejects(() => write(first, second));
  assertEquals([await write(first), await write(first, second)], [[], []]);
  await assertRejects(() => write(first, '{"bad":1,"year":1}'));
  assertEquals(stored, ['{"n":1}', '{"n":1}', '{"n":2}']);
});

Deno.test("FolderFallback leaves out only the columns that the target names", async () => {
  const stored: string[] = [];
  const writer: Writer = {
    write(batch) {
      const text = textOf(batch.payload(0)), name = /month|day/.exec(text);
      if (name) throw new ConveyorError(Code.InvalidArgument, `No ${name}`);
      stored.push(text);
      return Promise.resolve([]);
    },
  };
  const batch = batchOf([{
    payload: bytesOf('{"n":1,"year":1,"month":2,"day":3}'),
    metadata: { folder_columns: '["year","month","day"]' },
  }]);
  await new FolderFallback(stageOf()).write(writer, batch, call);
  assertEquals(stored, ['{"n":1,"year":1}']);
});
