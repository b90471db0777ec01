/** Runs the job that the flags of `once` describe, and prints its outcome. Only Deno can import this file. */
import type { ConnectorWorkers } from "../../../router/hosting/stages/connector_workers.ts";
import { raiseFileLimit } from "../../process/file_limit.ts";
import { trimWhenLarge } from "../../process/heap_trim.ts";
import { returnFreePages } from "../../process/malloc_trim.ts";
import type { Call } from "../../command.ts";
import type { FilePipeline } from "../../../pipelines/files/pipeline_file.ts";
import { limitNote } from "./limit_note.ts";
import { endSignal, waitOf } from "./local_job.ts";
import { type Manner, runJob } from "./once_job.ts";
import { reportRun } from "./once_report.ts";
import { clearLine, ProgressLine } from "./progress_line.ts";

export async function onceCommand(
  call: Call,
  pipeline: FilePipeline,
  workers: ConnectorWorkers,
  manner: Manner = {},
): Promise<void> {
  const { flags, note, session } = call;
  const replay = flags.text("replay"), fromSource = flags.isSet("from-source");
  const wait = waitOf(flags);
  raiseFileLimit();
  await using stack = new AsyncDisposableStack();
  stack.use(trimWhenLarge());
  const prints = pipeline.plan.stages.some(({ facts }) => facts.prints);
  const isWatched = Deno.stderr.isTerminal();
  // A program that reads the report may have joined both outputs.
  const notes = manner.notesProgress &&
    (isWatched || (flags.text("output") ?? "table") === "table");
  const logs = notes && !isWatched;
  const line = stack.use(new ProgressLine(prints, logs ? note : undefined));
  const borrowed: string[] = [];
  const signal = endSignal(call, stack, borrowed);
  const noteLimit = notes ? limitNote(note) : undefined;
  const job = stack.use(new AsyncDisposableStack());
  const outcome = await runJob(pipeline, {
    dataDir: flags.text("data-dir"),
    replay,
    fromSource,
    force: flags.isSet("force"),
    ...wait,
    workers,
    borrowed,
    needsServers: manner.needsServers,
    variables: manner.variables,
    abandoned: manner.abandoned,
    storing: session.patient,
    signal,
    progress: (now) => {
      noteLimit?.(now);
      line.show(now);
    },
    // A sink that joins files needs memory, and cannot use what the threads of the sources have freed.
    onSettled: returnFreePages,
    onWarning: (warning) => {
      clearLine();
      note(`Warning: ${warning}`);
    },
  }, job);
  clearLine();
  const columns = await manner.columns?.(outcome, job);
  reportRun(call, outcome, { ...manner, columns });
}
