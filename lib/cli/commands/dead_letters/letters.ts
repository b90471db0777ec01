/** The commands for the dead letters of a whole cluster. */
import {
  Code,
  ConveyorError,
  hasCode,
  invalidArgument,
  notAccepted,
  quote,
} from "../../../base/errors.ts";
import { shellWord } from "../../../base/option_words.ts";
import { msOf } from "../../../base/wire_time.ts";
import { recordNameChars } from "../../../core/limits.ts";
import type { Flags } from "../../arguments/flags.ts";
import type {
  DeadLetter,
  DeadLetterStats,
  KeepingBuffer,
} from "../../../../proto/messages/dead_letters.ts";
import { schema } from "../../../../proto/schema.ts";
import type { LetterSelection } from "../../../../clients/dead_letter_client.ts";
import { bufferNotes } from "../../../../clients/forms/buffer_notes.ts";
import { letterForm } from "../../../../clients/forms/letter_form.ts";
import { type Form, writeForm } from "../../../../clients/forms/write_form.ts";
import { sumOfStats } from "../../../../clients/letter_sums.ts";
import type { Call } from "../../command.ts";
import { type Column, rowsOf } from "../../output.ts";
import { type Answered, noLetter, onEachHolder } from "./holders.ts";
import { selectionOf, selective, untestedWarning } from "./selection.ts";

const countType = schema.lookupType("conveyor.router.DeadLetterCount");
/** Default of `--limit`. */
const limitDefault = 100;
/** The name of a blocked record. The id of a dead letter is longer. */
const recordNameForm = new RegExp(`^[0-9a-f]{${recordNameChars}}$`);

const letterColumns: readonly Column[] = [
  ["ID", "dead_letter_id"],
  ["PIPELINE", "pipeline_id"],
  ["STAGE", "stage_id"],
  ["ERROR", "error_code"],
  ["ATTEMPTS", "attempts"],
  ["LAST FAILURE", "last_failure"],
  ["MESSAGE", "error_message"],
];
const countColumns: readonly Column[] = [
  ["PIPELINE", "pipeline_id"],
  ["STAGE", "stage_id"],
  ["ERROR", "error_code"],
  ["LETTERS", "count"],
];

/** Counts dead letters by pipeline, stage and kind of failure. */
export async function count(call: Call): Promise<void> {
  const stats = await statsOf(call, selectionOf(call));
  if (stats === undefined) return;
  showCounts(call, stats);
  const { expiring } = stats;
  if (expiring === undefined) return;
  const first = new Date(msOf(expiring.first)!).toISOString();
  call.note(
    `Warning: ${expiring.count} dead letters expire soon, the first at ${first}`,
  );
}

/** Undefined if no router has answered. */
async function statsOf(
  call: Call,
  selection: LetterSelection,
): Promise<DeadLetterStats | undefined> {
  using warning = untestedWarning(call);
  const all: DeadLetterStats[] = [];
  const answered = await onEachHolder(call, async ({ letters, at }) => {
    all.push(await letters.stats({ ...selection, ...at }, warning.options));
  });
  return answered === "none" ? undefined : sumOfStats(all);
}

function showCounts(call: Call, { counts }: DeadLetterStats): void {
  const forms = counts.map((each) => writeForm(countType, each, true));
  call.show({ forms, table: () => rowsOf(countColumns, forms) });
}

export async function list(call: Call): Promise<void> {
  const limit = limitOf(call.flags);
  // One more shows whether there are more.
  const { found, answered } = await oldest(call, selectionOf(call), limit + 1);
  if (answered === "none") return;
  const forms = found.slice(0, limit).map(letterForm);
  call.show({ forms, table: () => rowsOf(letterColumns, forms) });
  if (found.length > limit) {
    call.note(`There are more than these ${limit}; use --limit to see more`);
  }
}

async function oldest(
  call: Call,
  selection: LetterSelection,
  pageSize: number,
): Promise<{ readonly found: DeadLetter[]; readonly answered: Answered }> {
  using warning = untestedWarning(call);
  const options = { ...warning.options, pageSize };
  let found: DeadLetter[] = [];
  const answered = await onEachHolder(call, async ({ letters, at }) => {
    const own = letters.list({ ...selection, ...at }, options);
    for await (const letter of own) found.push(letter);
    found = found.sort((a, b) => a.deadLetterId < b.deadLetterId ? -1 : 1)
      .slice(0, pageSize);
  });
  return { found, answered };
}

export async function get(call: Call): Promise<void> {
  const selection = selectionOf(call);
  const { deadLetterIds: [id] = [], ...filters } = selection;
  const isFiltered = Object.keys(filters).length > 0;
  if (id === undefined && !isFiltered) {
    throw notAccepted("letters get", "it needs an ID, or a filter");
  }
  const letter = id !== undefined && recordNameForm.test(id)
    ? await blocked(call, id)
    : isFiltered
    ? await onlyMatch(call, selection)
    : await withId(call, id!);
  if (letter === undefined) return;
  const form: Form = letterForm(letter);
  call.show({ forms: form, table: () => rowsOf(letterColumns, [form]) });
}

async function blocked(
  { session, note }: Call,
  name: string,
): Promise<DeadLetter> {
  await using letters = await session.letters();
  const letter = await letters.blocked(name);
  note(
    `This record blocks its stage. To make it a dead letter: conveyor letters set-aside ${
      shellWord(letter.pipelineId)
    } ${name}`,
  );
  return letter;
}

/** Undefined if a router that has failed may have it. */
async function withId(call: Call, id: string): Promise<DeadLetter | undefined> {
  let found: DeadLetter | undefined;
  const answered = await onEachHolder(call, async ({ letters, at }) => {
    try {
      found ??= await letters.get(id, at);
    } catch (error) {
      if (!hasCode(error, Code.NotFound)) throw error;
    }
  });
  if (found === undefined && answered === "all") throw noLetter(id);
  return found;
}

/** Undefined if a router that has failed may have it. */
async function onlyMatch(
  call: Call,
  selection: LetterSelection,
): Promise<DeadLetter | undefined> {
  const { found, answered } = await oldest(call, selection, 2);
  if (found.length > 1) {
    const rule =
      'several dead letters match; "letters list -o yaml" prints all';
    throw notAccepted("letters get", rule);
  }
  if (found.length === 1 || answered !== "all") return found[0];
  throw new ConveyorError(Code.NotFound, "No dead letter matches");
}

export async function setAside(
  { words, flags, session, say }: Call,
): Promise<void> {
  if (flags.text("data-dir") !== undefined) {
    throw notAccepted(
      "--data-dir",
      'only a running router holds records. For "once", set "on_error: dead_letter" on the stage',
    );
  }
  const [pipelineId, name] = words;
  await using letters = await session.letters();
  const { stageId, isRepeat } = await letters.setAside(pipelineId!, name!);
  const outcome = isRepeat ? "was set aside before" : "is now a dead letter";
  say(`record ${quote(name)} of stage ${quote(stageId)} ${outcome}`);
}

/** Deletes dead letters for good. */
export async function discard(call: Call): Promise<void> {
  const selection = selective("discard", call);
  const yes = call.flags.isSet("yes");
  if (!yes && !selection.deadLetterIds) return await refuse(call, selection);
  using warning = untestedWarning(call);
  const buffers: KeepingBuffer[] = [];
  const onBuffer = (buffer: KeepingBuffer) => buffers.push(buffer);
  let discarded = 0n;
  let inUse = 0n;
  const answered = await onEachHolder(call, async ({ letters, at }) => {
    const own = { ...selection, ...at };
    discarded += await letters.discard(own, {
      ...warning.options,
      yes,
      onBuffer,
    });
    // Only a router with dead letters in use is searched again.
    if ((await letters.stats(at)).inUse === 0n) return;
    inUse += (await letters.stats(own)).inUse;
  });
  if (answered === "none") return;
  call.say(`${discarded} dead letters discarded`);
  for (const line of bufferNotes(buffers)) call.say(line);
  if (inUse === 0n) return;
  throw new ConveyorError(
    Code.Aborted,
    `${inUse} dead letters are kept, because a replay has them. Discard them when "letters replays" shows its end`,
  );
}

/** Shows what a discard by a filter would delete. */
async function refuse(call: Call, selection: LetterSelection): Promise<void> {
  const stats = await statsOf(call, selection);
  if (stats === undefined) return;
  showCounts(call, stats);
  const description =
    `it would delete ${stats.count} dead letters for good; confirm with --yes`;
  throw new ConveyorError(
    Code.InvalidArgument,
    `Cannot discard by a filter: ${description}`,
    { details: [{ field: "--yes", description }] },
  );
}

function limitOf(flags: Flags): number {
  const text = flags.text("limit") ?? `${limitDefault}`;
  if (/^[1-9]\d{0,6}$/.test(text)) return Number(text);
  throw invalidArgument("--limit", "must be from 1 to 9999999", text);
}
