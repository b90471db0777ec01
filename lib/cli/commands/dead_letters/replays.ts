/** The commands that start, list and cancel replays. A replay is a job of the router. */
import {
  Code,
  ConveyorError,
  notAccepted,
  quote,
} from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import type {
  DeadLetterClient,
  LetterSelection,
} from "../../../../clients/dead_letter_client.ts";
import { writeForm } from "../../../../clients/forms/write_form.ts";
import {
  type ReplayJob,
  ReplayStatus,
} from "../../../../proto/messages/dead_letters.ts";
import { schema } from "../../../../proto/schema.ts";
import type { Call } from "../../command.ts";
import { load } from "../../load.ts";
import { flagWords } from "../once/next_steps.ts";
import { type Column, rowsOf } from "../../output.ts";
import { type Holder, noLetter, onEachHolder } from "./holders.ts";
import { selective } from "./selection.ts";

/** Time between the lines in which `letters replay` shows its progress. */
const replayProgressMs = 10_000;

const jobType = schema.lookupType("conveyor.router.ReplayJob");

const jobColumns: readonly Column[] = [
  ["ID", "replay_id"],
  ["PIPELINES", "pipeline_ids"],
  ["STARTED", "started"],
  ["ENDED", "ended"],
  ["SETTLED", "settled"],
  ["FAILED", "failed"],
  ["IN USE", "in_use"],
  ["OPEN", "open"],
  ["STOPPED", "stop_reason"],
];

/** Prints the result of each dead letter. Fails unless all are settled. */
export async function replay(call: Call): Promise<void> {
  const selection = selective("replay", call);
  if (call.flags.texts("service").length > 0 && !call.flags.text("file")) {
    throw notAccepted("--service", "it needs --file");
  }
  if (call.flags.text("data-dir") !== undefined) {
    const { replayLocally } = await load(
      "./commands/dead_letters/local_commands",
    );
    return await replayLocally(call, () => replayEach(call, selection));
  }
  const flag = ["file", "wait"].find((name) => call.flags.text(name));
  if (flag) throw notAccepted(`--${flag}`, "it needs --data-dir");
  await replayEach(call, selection);
}

async function replayEach(
  call: Call,
  selection: LetterSelection,
): Promise<void> {
  const { flags } = call;
  const dataDir = flags.text("data-dir");
  const options = {
    fromSource: flags.isSet("from-source"),
    force: flags.isSet("force"),
  };
  const missing = new Set(selection.deadLetterIds);
  const counts = { settled: 0, kept: 0, inUse: 0 };
  const ended = new AbortController();
  const watched = new Set<DeadLetterClient>();
  const work = async ({ letters, at }: Holder): Promise<void> => {
    if (dataDir === undefined && !watched.has(letters)) {
      watched.add(letters);
      void noteProgress(call, letters, ended.signal);
    }
    for await (const each of letters.replay({ ...selection, ...at }, options)) {
      const { deadLetterId: id, status, errorCode, errorMessage } = each;
      // Another router may have it.
      if (status === ReplayStatus.NotFound) continue;
      missing.delete(id);
      if (status === ReplayStatus.Settled) counts.settled++;
      else counts[each.isInUse ? "inUse" : "kept"]++;
      const word = (ReplayStatus[status] ?? `${status}`).toLowerCase();
      const why = errorCode === "" ? "" : `: ${errorCode}: ${errorMessage}`;
      call.say(`dead letter "${id}" ${word}${why}`);
    }
  };
  // All jobs start at once, so that each router's dead letters go on if the command ends.
  const answered = await onEachHolder(call, work, "at once")
    .finally(() => ended.abort());
  if (answered === "none") return;
  if (answered === "all") {
    for (const id of missing) call.fail(noLetter(id));
  }
  const { settled, kept, inUse } = counts;
  const others = inUse > 0 ? `, ${inUse} in another replay` : "";
  call.say(`${settled} settled, ${kept} kept${others}`);
  if (kept + inUse === 0) return;
  const command = kept > 0
    ? ["letters list", ...flagWords("data-dir", dataDir)].join(" ")
    : "letters replays";
  call.fail(
    new ConveyorError(
      Code.Aborted,
      `${kept + inUse} dead letters are not settled; "${command}" shows why`,
    ),
  );
}

/** A replay into a sink that is down has no results to print. */
async function noteProgress(
  { note }: Call,
  letters: DeadLetterClient,
  signal: AbortSignal,
): Promise<void> {
  while (true) {
    await pause(replayProgressMs, signal);
    if (signal.aborted) return;
    // The replay's own call reports a router that fails.
    const jobs = await letters.replays({ signal }).catch(() => []);
    for (const job of jobs.filter(({ ended }) => !ended)) {
      note(`${progressText(job)}. It goes on if you end this command`);
    }
  }
}

export async function replays(call: Call): Promise<void> {
  const jobs: ReplayJob[] = [];
  const answered = await onEachHolder(call, async ({ letters, at }) => {
    jobs.push(...await letters.replays(at));
  });
  if (answered === "none") return;
  const forms = jobs.sort((a, b) => a.replayId < b.replayId ? -1 : 1)
    .map((job) => writeForm(jobType, job, true));
  call.show({ forms, table: () => rowsOf(jobColumns, forms) });
}

export async function cancel(call: Call): Promise<void> {
  const id = call.words[0]!;
  let job: ReplayJob | undefined;
  const answered = await onEachHolder(call, async ({ letters, at }) => {
    job ??= await letters.cancelReplay(id, at);
  });
  if (job) {
    const state = job.ended ? "It has ended" : "It starts no further ones";
    call.say(`${progressText(job)}. ${state}`);
  } else if (answered === "all") {
    throw new ConveyorError(
      Code.NotFound,
      `There is no replay ${quote(id)}; "letters replays" lists them`,
    );
  }
}

function progressText({ replayId, settled, failed, open }: ReplayJob): string {
  return `Replay ${replayId}: ${settled} dead letters settled, ${failed} failed, ${open} open`;
}
