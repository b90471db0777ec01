/** `once`: runs a pipeline in this process until its sources have no more records. */
import process from "node:process";
import { denoVersion } from "../../../lib/base/platform.ts";
import { runInDeno } from "../../../lib/cli/deno_launcher.ts";
import type { Command } from "../command.ts";
import { pipelineFlag } from "../pipeline_file/chosen_pipeline.ts";

export const onceCommand: Command = {
  name: "once",
  words: ["FILE"],
  help: "run a pipeline to the end of its input; needs no router",
  flags: [
    pipelineFlag,
    {
      name: "wait",
      value: "TIME",
      help: "how long a server may stay away (default: 1m)",
    },
    {
      name: "replay",
      value: "FILE",
      help: "send the refused records of an earlier run, and read no source",
    },
  ],
  run: async (call) => {
    if (denoVersion === undefined) process.exit(await runInDeno());
    await (await import("./once_job.ts")).runOnce(call);
  },
};
