/** The program `ctl`. For a binary, compile `clients/ctl.ts`. */
import { commandLine, exit } from "../../lib/base/platform.ts";
import { commands } from "../../lib/cli/commands.ts";
import { runCtl } from "../../lib/cli/run_ctl.ts";

// Deno reads the parts ahead, so this program needs no permission to read its own code.
void (() => import("../../lib/cli/parts.ts"));

/** Runs the command line, and ends the process. */
export async function main(): Promise<void> {
  exit(await runCtl("ctl", commands, commandLine()));
}

if (import.meta.main) await main();
