/** `test`: runs the cases that stand beside pipeline files. It needs no router and no server. */
import process from "node:process";
import { denoVersion } from "../../../lib/base/platform.ts";
import { runInDeno } from "../../../lib/cli/deno_launcher.ts";
import type { Command } from "../command.ts";

export const testCommand: Command = {
  name: "test",
  words: ["[PATH…]"],
  help: "run the cases in *.test.yaml on their pipelines; needs no server",
  flags: [{
    name: "case",
    value: "TEXT",
    help: "only the cases with this text in their name",
  }],
  run: async (call) => {
    if (denoVersion === undefined) process.exit(await runInDeno());
    await (await import("./suite.ts")).runSuite(call);
  },
};
