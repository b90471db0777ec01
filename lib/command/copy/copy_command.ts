/** `copy`: builds a pipeline from two addresses, and prints it or runs it as `once` does. Only Deno can import this file. */
import { stringify } from "yaml";
import { messageOf } from "../../base/errors.ts";
import { configureLog, onLine } from "../../base/log.ts";
import { addressOf } from "../../builtin/addresses.ts";
import type { ConnectorWorkers } from "../../hosting/stages/connector_workers.ts";
import { prepareWorkers } from "../../once/prepare_workers.ts";
import type { Pipeline } from "../../../clients/forms/pipeline.ts";
import type { Call } from "../command.ts";
import { load } from "../load.ts";
import { clearLine } from "../once/progress_line.ts";
import { loadGiven } from "../../apply/pipeline_file.ts";
import { type Copy, copyOf, kindOf, pipelineOf } from "./copy_pipeline.ts";
import { copyError, letterStep } from "./copy_error.ts";
import { CopyNotes } from "./copy_notes.ts";
import { givenOptions } from "./given_options.ts";
import { HiddenSecrets } from "./hidden_secrets.ts";
import { typeNotes } from "./lost_types.ts";
import { surroundings, withVariables } from "./surroundings.ts";

export async function copyCommand(
  call: Call,
  workers: ConnectorWorkers,
): Promise<void> {
  const around = await surroundings(call.words),
    secrets = new HiddenSecrets(around.variables, call.words);
  const [from, to] = call.words.map((word, at) =>
    addressOf(
      word!,
      around,
      givenOptions(call.flags, at === 0 ? "read" : "write"),
    )
  );
  const { source, sink, ...rest } = copyOf(from!, to!, call.flags);
  const copy = {
    ...rest,
    source: { ...source, options: secrets.hide(source.options, "FROM") },
    sink: { ...sink, options: secrets.hide(sink.options, "TO") },
  };
  const { flags, note } = call;
  for (const { warning } of [from!, to!]) {
    if (warning) note(`Warning: ${warning}`);
  }
  const fail = (error: unknown) => call.fail(copyError(error));
  // JSON leaves out the options without a value.
  const formOf = (copy: Copy): Pipeline =>
    JSON.parse(JSON.stringify(pipelineOf(copy)));
  const form = formOf(copy), timeoutMs = call.session.patient.timeoutMs!;
  const target = { to: to!, copy, timeoutMs };
  try {
    let pipeline = await loadGiven(form);
    if (flags.isSet("print")) {
      const notes = secrets.added.keys().map((name) =>
        `# Set the variable ${name}, which has a secret.\n`
      );
      const text = stringify(form, { lineWidth: 0 });
      return void call.print("stdout", [...notes, text].join(""));
    }
    prepareWorkers(workers, pipeline.plan);
    using _variables = withVariables(secrets);
    const table = to!.database && !from!.database && flags.text("table");
    if (table) {
      const look = await load("./peek/set_tables");
      const warning = await look.unreadPart(
        from!,
        copy.source,
        table,
        timeoutMs,
      );
      if (warning) note(`Warning: ${warning}`);
    }
    if (copy.sink.options.keep_types) {
      const look = await load("./copy/target_columns");
      pipeline = await loadGiven(
        formOf(await look.withTargetTypes(target, from!)),
      );
    }
    const notes = new CopyNotes();
    using _log = logAsNotes(notes, note);
    const { onceCommand } = await load("./once/once_command");
    await onceCommand({ ...call, fail }, pipeline, workers, {
      needsServers: flags.text("wait") === undefined,
      letterStep: (result) => letterStep(result, flags),
      columns: async ({ result: { written }, copied, atSource }) => {
        const look = await load("./copy/target_columns");
        try {
          const warning = await look.mergeWarning(target, written);
          if (warning) note(`Warning: ${warning}`);
          const columns = await look.targetColumns(target, copied);
          // With definitions, the sink names the types of all tables.
          if (copy.source.options.definitions) return columns;
          const declared = await look.sourceType(
            target,
            from!,
            atSource,
            columns,
          );
          for (const text of typeNotes(declared, columns, kindOf(to!, flags))) {
            notes.last.push(`Note: ${text}`);
          }
          return columns;
        } catch (error) {
          note(`The columns are not shown. ${messageOf(error)}`);
        }
      },
    });
  } catch (error) {
    fail(error);
  }
}

function logAsNotes(notes: CopyNotes, note: Call["note"]): Disposable {
  configureLog({ write: () => {} });
  const stop = onLine((line) => {
    const text = notes.noteOf(line);
    if (!text) return;
    clearLine();
    note(text);
  });
  return {
    [Symbol.dispose]() {
      stop();
      configureLog();
      for (const text of notes.last) note(text);
    },
  };
}
