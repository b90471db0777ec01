import { assert, assertEquals, assertMatch } from "@std/assert";
import { gunzipSync } from "node:zlib";
import { configureLog } from "../../../../lib/base/log.ts";
import { RunningReplays } from "../../../../lib/router/dead_letters/running_replays.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

/** Commit 014029bb4 has written this file. Never write it again. */
const stored = gunzipSync(Deno.readFileSync(
  new URL("../../../fixtures/running_replays/replays.json.gz", import.meta.url),
));

async function openStored(folder: string): Promise<RunningReplays> {
  await Deno.writeFile(`${folder}/replays.json`, stored);
  return await RunningReplays.open(folder);
}

Deno.test("RunningReplays lists a stored replay as cut off", () =>
  inFolder(async (folder) => {
    const [job] = (await openStored(folder)).cutOff;
    const { started, ended, stopReason, ...rest } = job;
    assertEquals(rest, {
      replayId: "myhq8k2a-1",
      pipelineIds: ["shop"],
      author: "owner (dashboard)",
      settled: 64n,
      failed: 3n,
      inUse: 1n,
      open: 52n,
      errorMessage: "",
    });
    assert(started!.seconds < ended!.seconds);
    assertMatch(stopReason, /cut off/);
  }));

Deno.test("RunningReplays keeps only the replays that run at the stop, without their errors", () =>
  inFolder(async (folder) => {
    const notes = await openStored(folder);
    const running = (replayId: string) => () => [
      {
        ...notes.cutOff[0],
        replayId,
        ended: undefined,
        errorMessage: "card 4111",
      },
    ];
    notes.keep(running("finished"));
    notes.keep(running("long"));
    const closing = notes.close();
    // The stop ends each replay.
    notes.keep(() => []);
    await closing;
    const { cutOff } = await RunningReplays.open(folder);
    assertEquals(cutOff.map(({ replayId }) => replayId), [
      "myhq8k2a-1",
      "long",
    ]);
    assert(
      !(await Deno.readTextFile(`${folder}/replays.json`)).includes("4111"),
    );
  }));

Deno.test("RunningReplays starts empty if its file is damaged", () =>
  inFolder(async (folder) => {
    using stack = new DisposableStack();
    const warnings: string[] = [];
    configureLog({ write: (line) => void warnings.push(line) });
    stack.defer(() => void configureLog());
    for (const text of ["[{", "7", "[{}]"]) {
      await Deno.writeTextFile(`${folder}/replays.json`, text);
      assertEquals((await RunningReplays.open(folder)).cutOff, []);
    }
    assertMatch(warnings[0], /Cannot read the replays/);
  }));
