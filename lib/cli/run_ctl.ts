/** Runs one command of `ctl`: reads the command line, and prints results and errors. */
import manifest from "../../deno.json" with { type: "json" };
import { ConveyorError, messageOf } from "../base/errors.ts";
import { exitCodeFor, OutputClosed } from "../base/exit_codes.ts";
import { denoVersion, type StandardStream } from "../base/platform.ts";
import { answers } from "../base/released_texts.ts";
import { setOptionStyle } from "../base/option_words.ts";
import { subcommandHelp } from "./arguments/help_text.ts";
import { readCommandLine } from "./arguments/subcommands.ts";
import { passwordHider } from "./arguments/typed_passwords.ts";
import type { Call, Command } from "./command.ts";
import { globalFlags, serviceFlags } from "./global_flags.ts";
import { helpGroups } from "./help_groups.ts";
import { load } from "./load.ts";
import {
  type Findings,
  type Output,
  printable,
  renderTable,
} from "./output.ts";
import { processTerminal, type Terminal } from "./terminal.ts";

/** Resolves with the exit code of the process. `program` is its name in the help. */
export async function runCtl(
  program: string,
  commands: readonly Command[],
  args: readonly string[],
  terminal: Terminal = processTerminal,
): Promise<number> {
  const { variable } = terminal, hide = passwordHider(args);
  // Standard output has data, which must not change.
  const print: Terminal["print"] = (to, text) =>
    terminal.print(
      to,
      to === "stderr" && typeof text === "string" ? hide(text) : text,
    );
  // A router may have sent control characters.
  const tell = (to: StandardStream, text: string): void =>
    void print(to, `${printable(text)}\n`);
  let code = 0;
  const fail = (error: unknown): void => {
    if (!(error instanceof OutputClosed)) tell("stderr", sentenceOf(error));
    code = error instanceof ConveyorError ? exitCodeFor(error) : 1;
  };
  try {
    const line = readCommandLine(commands, globalFlags, args);
    switch (line.kind) {
      case "help": {
        const { about } = line;
        const isService = about.every((it) => it.name === "check-service");
        const flags = isService ? serviceFlags : globalFlags;
        const details = about.length === 1 ? await about[0]!.details?.() : "";
        print(
          "stdout",
          subcommandHelp(program, commands, flags, about, helpGroups, details),
        );
        break;
      }
      case "version":
        print("stdout", `${manifest.name} ${manifest.version}\n`);
        break;
      case "run": {
        (await load("../core/net/runtime/deno_release")).warnAboutRelease();
        const { command, words, flags } = line;
        // Only Deno can open a data directory.
        const needsDeno = command.needsDeno || flags.text("data-dir");
        if (needsDeno && denoVersion === undefined) {
          return await (await load("./process/deno_launcher")).runInDeno();
        }
        const output = flags.text("output") ?? command.output ?? "table";
        const render = await rendererOf(output as Output);
        const { Session } = await load("./session");
        await using session = new Session(flags, variable);
        const call: Call = {
          words,
          flags,
          session,
          read: async (path) =>
            await (await load("../pipelines/files/files")).readText(path),
          print,
          isWatched: terminal.isWatched,
          say: (text) => tell("stdout", text),
          note: (text) => tell("stderr", text),
          show: (found) => print("stdout", render(found)),
          fail,
        };
        const names = command.flags?.map(({ name }) => name);
        using _words = names?.includes("encoding")
          ? setOptionStyle(names)
          : null;
        await command.run(call);
        break;
      }
      default:
        line satisfies never;
    }
  } catch (error) {
    fail(error);
  }
  return code;
}

async function rendererOf(
  output: Output,
): Promise<(found: Findings) => string> {
  if (output === "table") return renderTable;
  return (await load("./render")).render.bind(null, output);
}

/** The message of an error. The name of the call is left out if the router sent a full sentence. */
function sentenceOf(error: unknown): string {
  return messageOf(error).replace(answers.beforeSentence, "");
}
