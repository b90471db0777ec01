/**
 * Runs commands of `conveyor` in one process, because a start costs more than a small run. The argument is the
 * folder of a version. Each line of the input is a folder and words, as JSON. The output of a command ends with NUL,
 * its exit code and a line end. This file imports nothing of ours, so it runs with the libraries of that version.
 */
import { createInterface } from "node:readline";
import process from "node:process";

const code = `${Deno.args[0]}lib/cli`;
const { runCtl } = await import(`${code}/run_ctl.ts`);
const { commands } = await import(`${code}/commands.ts`);
for await (const line of createInterface(process.stdin)) {
  const [folder, ...words] = JSON.parse(line);
  Deno.chdir(folder);
  process.stdout.write(`\0${await runCtl("conveyor", commands, words)}\n`);
}
Deno.exit();
