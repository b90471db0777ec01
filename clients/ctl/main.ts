/** The program `ctl`. For a binary, compile `clients/ctl.ts`. */
import { commandLine, exit } from "../../lib/base/platform.ts";
import { commands } from "../../lib/command/commands.ts";
import { runCtl } from "../../lib/command/run_ctl.ts";

// Deno reads the parts ahead, so this program needs no permission to read its own code.
void (() => import("../../lib/command/parts.ts"));

/** Runs the command line, and ends the process. */
export async function main(): Promise<void> {
  exit(await runCtl("ctl", commands, commandLine()));
}

if (import.meta.main) await main();
