import { assertEquals } from "@std/assert";
import { textOf } from "../../../fixtures/drivers/direct_stage.ts";

const root = new URL("../../../../", import.meta.url);

/** Three stages write more than a pipe holds. The second one times out before anybody reads. */
const program = `
  import { driver } from "${root}lib/connectors/stdout/sink.ts";
  import { batchOf } from "${root}tests/fixtures/drivers/batches.ts";
  const write = (letter, signal = new AbortController().signal) =>
    driver.open({ format: "text" }, { log: console })
      .write(batchOf([{ payload: Buffer.alloc(1_000_000, letter) }]), { signal });
  write("a");
  write("b", AbortSignal.timeout(1)).catch(() => console.error("timed out"));
  write("c");
`;

Deno.test("stdout sink leaves its thread free while the pipe is full, and mixes no lines", async () => {
  await using child = new Deno.Command(Deno.execPath(), {
    args: ["eval", "--quiet", program],
    cwd: root,
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const errors = child.stderr.getReader();
  assertEquals(textOf((await errors.read()).value), "timed out\n");
  errors.releaseLock();
  const text = textOf((await child.output()).stdout);
  assertEquals(
    text.replace(/a+|c+/g, (run) => run[0]! + run.length),
    "a1000000\nc1000000\n",
  );
});
