import { assert, assertEquals } from "@std/assert";
import {
  requestsKeptBytesMax,
  requestsKeptMax,
  RequestTable,
} from "../../../../../lib/core/cluster/consensus/request_table.ts";

Deno.test("RequestTable keeps the answer to each request", () => {
  const table = new RequestTable();
  table.set("a", new Uint8Array([1]));
  table.set("b", new Uint8Array([]));
  assertEquals(table.get("a"), new Uint8Array([1]));
  assertEquals(table.get("b"), new Uint8Array([]));
  assertEquals(table.get("c"), undefined);
  assertEquals(table.entries().map(([key]) => key), ["a", "b"]);
});

Deno.test("RequestTable drops the oldest answers above its maximum number", () => {
  const table = new RequestTable();
  for (let i = 0; i <= requestsKeptMax; i++) {
    table.set(`${i}`, new Uint8Array(0));
  }
  assertEquals(table.size, requestsKeptMax);
  assertEquals(table.get("0"), undefined);
  assertEquals(table.get("1")?.length, 0);
});

Deno.test("RequestTable drops the oldest answers above its maximum size", () => {
  const table = new RequestTable();
  const third = Math.ceil(requestsKeptBytesMax / 3) + 1;
  for (const key of ["a", "b", "c"]) table.set(key, new Uint8Array(third));
  assertEquals(table.entries().map(([key]) => key), ["b", "c"]);
});

Deno.test("RequestTable keeps dropping the oldest answers, also after it was empty", () => {
  const table = new RequestTable();
  table.set("too large", new Uint8Array(requestsKeptBytesMax + 1));
  assertEquals(table.size, 0);
  const count = 3 * requestsKeptMax;
  for (let i = 0; i < count; i++) table.set(`${i}`, new Uint8Array(0));
  const keys = table.entries().map(([key]) => key);
  assertEquals(keys.length, requestsKeptMax);
  assertEquals(keys[0], `${count - requestsKeptMax}`);
  assertEquals(keys.at(-1), `${count - 1}`);
});

/** If each answer kept its block, the table would take up to 512 MiB. */
Deno.test("RequestTable takes under 16 MiB when it is full of answers that share their blocks with other messages", async () => {
  const script = `
    import { RequestTable } from "${
      import.meta.resolve(
        "../../../../../lib/core/cluster/consensus/request_table.ts",
      )
    }";
    import { WireWriter } from "${
      import.meta.resolve("../../../../../proto/wire_writer.ts")
    }";
    const used = () => {
      gc();
      gc();
      const { heapUsed, external } = Deno.memoryUsage();
      return heapUsed + external;
    };
    const before = used();
    const table = new RequestTable();
    for (let i = 0; i < ${requestsKeptMax}; i++) {
      for (let other = 0; other < 7; other++) new WireWriter();
      const answer = new WireWriter().double(i).double(i).finish();
      table.set(answer.toHex(), answer);
    }
    console.log((used() - before) / table.size);`;
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", "--v8-flags=--expose-gc", script],
  }).output();
  const bytes = Number(new TextDecoder().decode(stdout));
  assert(bytes > 0 && bytes < 256, `${bytes} bytes for each request`);
});
