// deno-lint-ignore-file no-console -- it reports on the console
/** Runs `deno task TASK NAME ARGS` for the tasks of `runner/programs.ts`. */
import { prepareRun } from "./runner/prepare_run.ts";
import { programOf, tasks } from "./runner/programs.ts";
import { runDeno } from "./runner/run_deno.ts";

prepareRun();

const [name, ...args] = Deno.args;
const task = tasks[name!]!;
const program = programOf(task, args);
if (program === undefined) {
  console.error(
    `Usage: deno task ${name} NAME [ARGS]\nThe names are: ${
      Object.keys(task.programs).join(", ")
    }`,
  );
  Deno.exit(64);
}
Deno.exit(await runDeno(program));
