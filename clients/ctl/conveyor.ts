/**
 * Runs the program `conveyor`. Each command loads its own code when it runs. In a checkout, that needs
 * the permission to read `clients`, `lib` and `proto`. For a binary, compile `clients/conveyor.ts`.
 */
import { notAccepted } from "../../lib/base/errors.ts";
import {
  commandLine,
  denoVersion,
  exit,
  print,
} from "../../lib/base/platform.ts";
import type { Command as ServerCommand } from "../../lib/cli/process/run_server.ts";
import { complete } from "../../lib/cli/arguments/completion.ts";
import {
  completionAnswer,
  completionRequest,
  completionScript,
} from "../../lib/cli/arguments/completion_scripts.ts";
import type { Flag } from "../../lib/cli/arguments/flags.ts";
import { endWithLauncher } from "../../lib/cli/process/launcher_watch.ts";
import { flagsOf } from "../../lib/cli/settings/resolve_config.ts";
import type { Command } from "../../lib/cli/command.ts";
import { commands as ctlCommands } from "../../lib/cli/commands.ts";
import { globalFlags } from "../../lib/cli/global_flags.ts";
import { load } from "../../lib/cli/load.ts";
import { runCtl } from "../../lib/cli/run_ctl.ts";

/** A command that has settings instead of the flags of `ctl`. */
interface Server {
  readonly name: string;
  readonly help: string;
  readonly flags: () => Promise<readonly Flag[]>;
  readonly run: (args: readonly string[]) => Promise<number>;
}

const servers: readonly Server[] = [
  serverOf(
    "serve",
    "run a router, with the pipelines of a file or a folder if one is named",
    async () => (await load("./commands/serve/serve")).routerCommand,
  ),
  serverOf(
    "dev",
    "run a router and the programs of a Procfile, and restart what is edited",
    async () => (await load("./commands/dev/dev")).devCommand,
  ),
  serverOf(
    "sidecar",
    "run stages beside the services of a pod",
    async () => (await load("./process/sidecar_command")).sidecarCommand,
  ),
];

const commands: readonly Command[] = [
  ...servers.map(({ name, help }) => ({
    name,
    help,
    run: () =>
      Promise.reject(notAccepted(name, "it must come before all flags")),
  })),
  ...ctlCommands,
  {
    name: "completion",
    words: ["bash|zsh|fish"],
    help: "print the script that completes commands in a shell",
    run: ({ words: [shell], say }) =>
      Promise.resolve(say(completionScript(shell!))),
  },
];

/** Resolves with the exit code of the process. */
async function main(args: readonly string[]): Promise<number> {
  const [first, ...rest] = args;
  if (first === completionRequest) {
    const server = rest.length > 1 ? serverNamed(rest[0]) : undefined;
    const found = server
      ? complete([], await server.flags(), rest.slice(1))
      : complete(commands, globalFlags, rest);
    print("stdout", completionAnswer(found));
    return 0;
  }
  const server = serverNamed(first === "help" ? rest[0] : first);
  if (server) return await server.run(first === "help" ? ["--help"] : rest);
  return await runCtl("conveyor", commands, args);
}

function serverNamed(name: string | undefined): Server | undefined {
  return servers.find((server) => server.name === name);
}

function serverOf<Options>(
  name: string,
  help: string,
  loadCommand: () => Promise<ServerCommand<Options>>,
): Server {
  return {
    name,
    help,
    flags: async () => flagsOf((await loadCommand()).settings),
    run: async (args) => {
      if (denoVersion === undefined) {
        return await (await load("./process/deno_launcher")).runInDeno();
      }
      const { runCommand } = await load("./process/run_server");
      const command = await loadCommand();
      const usage = command.usage.replace(/^\S+/, `conveyor ${name}`);
      return await runCommand({ ...command, usage }, args);
    },
  };
}

await endWithLauncher();
exit(await main(commandLine()));
