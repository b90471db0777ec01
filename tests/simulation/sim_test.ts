/** Runs the command as its users do. */
import { assert, assertEquals, assertMatch } from "@std/assert";

async function run(
  ...args: readonly string[]
): Promise<{ readonly code: number; readonly text: string }> {
  const url = new URL("./sim.ts", import.meta.url);
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--quiet", url.href, ...args],
    stdin: "null",
  }).output();
  const decoder = new TextDecoder();
  return { code, text: decoder.decode(stdout) + decoder.decode(stderr) };
}

Deno.test("deno task sim has one trace hash for a seed on any number of threads", async () => {
  const size = ["--seeds", "6", "--events", "1000", "--seed", "5"];
  const one = await run(...size, "--threads", "1");
  const two = await run(...size, "--threads", "2");
  assertEquals([one.code, two.code], [0, 0], one.text + two.text);
  const [hash, other] = [one, two].map(({ text }) =>
    /trace hash: \w{16}/.exec(text)?.[0]
  );
  assert(hash !== undefined);
  assertEquals(hash, other);
  assertMatch(one.text, /6 linearizable, 0 violations, 0 undecided/);
});

Deno.test("deno task sim names a flag that it refuses", async () => {
  for (const args of [["--seeds", "0"], ["--sed", "1"]]) {
    const { code, text } = await run(...args);
    assertEquals(code, 2);
    assert(text.includes(args[0]!), text);
  }
});
