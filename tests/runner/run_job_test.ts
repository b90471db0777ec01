import { assertEquals } from "@std/assert";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { readJobs } from "./job_list.ts";
import { hasBash, runJob, runWithoutBash } from "./run_job.ts";
import { withCommands } from "./test_files.ts";

Deno.test(
  "runJob() kills a job at its time limit",
  { ignore: !hasBash() },
  () =>
    inFolder(async (folder) => {
      const { passed, output } = await runJob(
        "sleep 9999",
        {},
        `${folder}/log`,
        0.05,
      );
      assertEquals(
        [passed, output],
        [false, "\nThe job was killed after 0.05 s"],
      );
    }),
);

Deno.test("no job of the quick suite needs bash, which Windows lacks", () => {
  assertEquals(hasBash("windows"), false);
  const quick = withCommands(readJobs()).filter(({ tier }) => tier === "quick");
  for (const { name, runs = [] } of quick) {
    // Windows allows a variable 32,767 characters.
    const fits = runs.every(({ env }) => env.TEST_FILES!.length < 32_767);
    assertEquals([runs.length > 0, fits], [true, true], name);
  }
});

Deno.test("runWithoutBash() passes each text as it is, and ends at a failure or at its time limit", () =>
  inFolder(async (folder) => {
    const text = "C:\\a é\\'b' %PATH%\n$HOME";
    const run = (code: string) => ({
      args: ["eval", code],
      env: { OWN: text },
    });
    const outcome = async (secondsMax: number, ...codes: string[]) => {
      const { passed, output } = await runWithoutBash(
        codes.map(run),
        { SEED: "7" },
        `${folder}/log`,
        secondsMax,
      );
      return [passed, output];
    };
    const own = 'console.log(Deno.env.get("OWN"))';
    assertEquals(
      await outcome(60, own, 'console.error(Deno.env.get("SEED"))'),
      [
        true,
        `${text}\n7\n`,
      ],
    );
    assertEquals(await outcome(60, "Deno.exit(3)", own), [false, ""]);
    assertEquals(await outcome(0.05, "setInterval(() => {}, 999)"), [
      false,
      "\nThe job was killed after 0.05 s",
    ]);
  }));
