import { assertEquals, assertRejects } from "@std/assert";
import { append } from "../../../../lib/connectors/file/append.ts";
import type { WriteCall } from "../../../../lib/connectors/shared/contract/contract.ts";
import { thisSystem } from "../../../../lib/base/platform.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const call = {
  signal: new AbortController().signal,
  deadlineMs: Infinity,
} as WriteCall;

Deno.test("append() writes at the end, and cuts off a failed write, in the mode of each system", async () => {
  for (const system of ["windows", thisSystem] as const) {
    using stack = new DisposableStack();
    const path = stack.adopt(Deno.makeTempFileSync(), Deno.removeSync);
    const add = (rows: string) =>
      append(path, bytes("id\n"), bytes(rows), call, undefined, system);
    await add("1\n");
    Deno.writeTextFileSync(path, "2", { append: true });
    await Promise.all([add("3\n"), add("3\n")]);

    const { prototype } = Deno.FsFile, { syncData } = prototype;
    stack.defer(() => void (prototype.syncData = syncData));
    prototype.syncData = () => Promise.reject(new Error("disk fault"));
    await assertRejects(() => add("4\n"), Error, "disk fault");
    assertEquals(Deno.readTextFileSync(path), "id\n1\n2\n3\n3\n", system);
  }
});
