import { assertEquals, assertGreater } from "@std/assert";
import { thisSystem } from "../../../../lib/base/platform.ts";
import { testOrSkip } from "../../../fixtures/process/test_or_skip.ts";

/** The MiB that a trim returns, when every second buffer of 64 MiB is freed. */
async function trimmedMib(...flags: string[]): Promise<number> {
  const script = `
    import { openMallocTrim } from "${
      import.meta.resolve("../../../../lib/cli/process/malloc_trim.ts")
    }";
    const malloc = openMallocTrim();
    globalThis.buffers = Array.from({ length: 1_024 }, () => new Uint8Array(65_536).fill(1));
    for (let at = 0; at < 1_024; at += 2) buffers[at].buffer.transfer(0);
    const { rss } = Deno.memoryUsage();
    console.log(String(malloc?.look(rss) ? rss - Deno.memoryUsage().rss : 0));`;
  const { stdout, code } = await new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      ...flags,
      `data:text/javascript,${encodeURIComponent(script)}`,
    ],
  }).output();
  assertEquals(code, 0);
  return Number(new TextDecoder().decode(stdout)) / 2 ** 20;
}

const hasGlibc = thisSystem === "unix" && Deno.build.env === "gnu";

testOrSkip(
  hasGlibc ? undefined : "this system lacks glibc",
  "openMallocTrim() returns the holes between buffers, if the process may call glibc",
  async () => {
    assertGreater(await trimmedMib("--allow-ffi"), 16);
    assertEquals(await trimmedMib(), 0);
  },
);
