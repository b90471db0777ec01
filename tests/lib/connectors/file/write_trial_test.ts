import { assertEquals } from "@std/assert";
import { textOf } from "../../../fixtures/drivers/direct_stage.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";
import { fileModesMissing } from "../../../fixtures/process/system_lacks.ts";
import { testOrSkip } from "../../../fixtures/process/test_or_skip.ts";

const lib = new URL(
  "../../../../lib/connectors/file",
  import.meta.url,
);
const fixtures = new URL("../../../fixtures/drivers", import.meta.url);

/** Root may write anywhere, so the checks run in a process that gives up its rights. */
const program = `
  import { fileSink } from "${lib}/definition.ts";
  import { driver } from "${lib}/sink_driver.ts";
  import { optionsOf, stageOf } from "${fixtures}/direct_stage.ts";
  if (Deno.uid() === 0) process.seteuid(65534);
  for (const given of JSON.parse(Deno.args[0])) {
    console.log(await driver.check(optionsOf(fileSink, given), stageOf()).then(
      (warnings) => warnings.length > 0 ? "warned" : "passed",
      ({ message }) => /Permission denied/.test(message) ? "refused" : message,
    ));
  }`;

testOrSkip(
  fileModesMissing,
  "file check refuses a place that the router may not write, and leaves nothing",
  () =>
    inFolder(async (folder) => {
      const open = `${folder}/open`, shut = `${folder}/shut`;
      for (const each of [open, shut]) Deno.mkdirSync(each);
      for (
        const [path, mode] of [
          [`${open}/a.jsonl`, 0o444],
          [`${shut}/a.jsonl`, 0o666],
        ] as const
      ) {
        Deno.writeTextFileSync(path, "");
        Deno.chmodSync(path, mode);
      }
      for (
        const [path, mode] of [
          [folder, 0o755],
          [open, 0o777],
          [shut, 0o555],
        ] as const
      ) {
        Deno.chmodSync(path, mode);
      }
      const trials = [
        [{ folder: `${open}/new/deeper` }, "passed"],
        [{ path: `${open}/b.jsonl` }, "passed"],
        [{ path: `${shut}/a.jsonl` }, "passed"],
        [{ path: `${open}/a.jsonl` }, "refused"],
        [{ path: `${shut}/new/b.jsonl` }, "refused"],
        [{ folder: shut }, "refused"],
        [{ path: `${shut}/{{key}}.jsonl` }, "warned"],
      ] as const;
      const { stdout } = await new Deno.Command(Deno.execPath(), {
        args: [
          "eval",
          "--quiet",
          program,
          JSON.stringify(trials.map(([given]) => given)),
        ],
        stderr: "inherit",
      }).output();
      Deno.chmodSync(shut, 0o755);
      assertEquals(
        textOf(stdout).trim().split("\n"),
        trials.map(([, outcome]) => outcome),
      );
      assertEquals(Array.from(Deno.readDirSync(open), ({ name }) => name), [
        "a.jsonl",
      ]);
    }),
);
