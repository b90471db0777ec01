import { assertEquals } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { findProgram } from "../../fixtures/servers/server_program.ts";

Deno.test("stdout stages do not mix lines that are longer than the pipe", async () => {
  await using router = await HostedRouter.start();
  const letters = ["a", "b", "c"], length = 100_000, count = 20;
  for (const id of letters) {
    const generate = { rate: 50, count, template: id.repeat(length) };
    await router.apply(JSON.stringify({
      id,
      enabled: true,
      stages: [
        { id: "in", connector: { generate } },
        { id: "out", connector: "stdout" },
      ],
      edges: ["in -> out"],
    }));
  }
  await until(() =>
    router.process.stdout.length === letters.length * count * (length + 1)
  );
  const lines = router.process.stdout.trimEnd().split("\n");
  assertEquals(
    lines.filter((line) => line !== line[0]!.repeat(length)).length,
    0,
  );
});

const writer = `
  import { driver } from "./lib/connectors/stdout/sink.ts";
  import { stdoutSink } from "./lib/connectors/stdout/definition.ts";
  import { openSink, optionsOf, stageOf } from "./tests/fixtures/drivers/direct_stage.ts";
  const stage = { ...stageOf(), log: console };
  const sink = await openSink(driver, optionsOf(stdoutSink, {}), stage);
  await sink.write(Array(3000).fill("a".repeat(99)));
  await sink.write(Array(3000).fill("b".repeat(99)));`;

/** Reads the pipe only after the warning that it is full. */
const parent = `
import os, subprocess, sys
read, write = os.pipe()
os.set_blocking(write, False)
child = subprocess.Popen(sys.argv[1:], stdout=write, stderr=subprocess.PIPE)
os.close(write)
next(line for line in child.stderr if b"non-blocking" in line)
sys.stdout.write(os.fdopen(read).read())
sys.exit(child.wait())`;

testOrSkip(
  findProgram("python3") ? undefined : "python3 is not installed",
  "stdout waits for a full pipe that is non-blocking",
  async () => {
    const { code, stdout } = await new Deno.Command("python3", {
      args: ["-c", parent, Deno.execPath(), "eval", writer],
    }).output();
    const batch = (letter: string) => `${letter.repeat(99)}\n`.repeat(3000);
    const whole = `\n${batch("a")}${batch("b")}`;
    assertEquals(
      [code, new TextDecoder().decode(stdout).endsWith(whole)],
      [0, true],
    );
  },
);
