/**
 * The commands for dead letters. Every router keeps those of its own stages, so all routers named
 * by `--router` are asked.
 */
import {
  Code,
  ConveyorError,
  hasCode,
  invalidArgument,
  messageOf,
  notAccepted,
} from "../../../lib/base/errors.ts";
import type { Flags } from "../../../lib/cli/flags.ts";
import { Plan } from "../../../lib/plan/plan.ts";
import { warningsBehind } from "../../../lib/plan/replay_checks.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import {
  type DeadLetterCount,
  type DeadLetterFilter,
  ReplayStatus,
} from "../../../proto/messages/dead_letters.ts";
import type { Timestamp } from "../../../proto/messages/google.ts";
import { schema } from "../../../proto/schema.ts";
import { readTimestamp } from "../../../proto/time_text.ts";
import type { DeadLetterClient } from "../../dead_letter_client.ts";
import { letterForm } from "../../forms/letter_form.ts";
import { type Form, writeForm } from "../../forms/write_form.ts";
import type { Call } from "../command.ts";
import { noteUnasked, onEachRouter } from "../each_router.ts";
import { flagWords } from "../once/next_steps.ts";
import { type Column, rowsOf } from "../output.ts";
import { momentRule } from "../pipeline_file/read_form.ts";

const countType = schema.lookupType("conveyor.router.DeadLetterCount");
/** Default of `--limit`. */
const limitDefault = 100;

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

type Work = (letters: DeadLetterClient) => Promise<void>;

function onEach(call: Call, work: Work): Promise<number> {
  return onEachRouter(call, (router) => call.session.letters(router), work);
}

/** Counts dead letters by pipeline, stage and kind of failure. */
export async function count(call: Call): Promise<void> {
  const filter = filterOf(call);
  const forms: Form[] = [];
  const answered = await onEach(call, async (letters) => {
    const { counts } = await letters.stats(filter);
    forms.push(...counts.map((each) => writeForm(countType, each, true)));
  });
  if (answered > 0) {
    call.show({
      forms,
      table: () => rowsOf(countColumns, forms),
    });
    await noteUnasked(call);
  }
}

export async function list(call: Call): Promise<void> {
  const filter = filterOf(call);
  const limit = limitOf(call.flags);
  const forms: Form[] = [];
  const answered = await onEach(call, async (letters) => {
    if (forms.length > limit) return;
    // Asks for one more, to learn whether there are more.
    const pageSize = limit - forms.length + 1;
    for await (const letter of letters.list(filter, { pageSize })) {
      forms.push(letterForm(letter));
    }
  });
  if (answered === 0) return;
  const shown = forms.slice(0, limit);
  call.show({ forms: shown, table: () => rowsOf(letterColumns, shown) });
  if (forms.length > limit) {
    call.note(`There are more than these ${limit}; use --limit to see more`);
  }
  await noteUnasked(call);
}

export async function get(call: Call): Promise<void> {
  const id = call.words[0]!;
  const found: Form[] = [];
  const answered = await onEach(call, async (letters) => {
    if (found.length > 0) return;
    try {
      found.push(letterForm(await letters.get(id)));
    } catch (error) {
      if (!hasCode(error, Code.NotFound)) throw error;
    }
  });
  if (answered === 0) return;
  if (found.length === 0) {
    // A router that did not answer may have it.
    if (answered < call.session.routers.length) return;
    await noteUnasked(call);
    throw noLetter(id);
  }
  call.show({ forms: found[0]!, table: () => rowsOf(letterColumns, found) });
}

/** Prints the result of each dead letter. Fails unless all are settled. */
export async function replay(call: Call): Promise<void> {
  const filter = selective("replay", call);
  if (call.flags.text("data-dir") !== undefined) {
    const { replayLocally } = await import("./local_commands.ts");
    return await replayLocally(call, () => replayEach(call, filter));
  }
  const flag = ["file", "wait"].find((name) => call.flags.text(name));
  if (flag) throw notAccepted(`--${flag}`, "it needs --data-dir");
  await replayEach(call, filter);
}

async function replayEach(
  call: Call,
  filter: MessageInit<DeadLetterFilter>,
): Promise<void> {
  const fromSource = call.flags.isSet("from-source");
  const missing = new Set(filter.deadLetterIds);
  let settled = 0;
  let others = 0;
  const answered = await onEach(call, async (letters) => {
    // A replay needs neither a leader nor the right to read pipelines, so it goes on without them.
    const warnings = await letters.stats(filter)
      .then(({ counts }) => replayWarnings(call.session, counts, fromSource))
      .catch((error) => [
        `Warning: cannot tell whether the replay overwrites newer data: ${
          messageOf(error)
        }`,
      ]);
    for (const warning of warnings) call.note(warning);
    for await (const result of letters.replay(filter, { fromSource })) {
      const { deadLetterId: id, status, errorCode, errorMessage } = result;
      // Another router may have it.
      if (status === ReplayStatus.NotFound) continue;
      missing.delete(id);
      if (status === ReplayStatus.Settled) settled++;
      else others++;
      const word = (ReplayStatus[status] ?? `${status}`).toLowerCase();
      const why = errorCode === "" ? "" : `: ${errorCode}: ${errorMessage}`;
      call.say(`dead letter "${id}" ${word}${why}`);
    }
  });
  if (answered === 0) return;
  if (answered === call.session.routers.length) {
    for (const id of missing) call.fail(noLetter(id));
  }
  call.say(`${settled} settled, ${others} kept`);
  await noteUnasked(call);
  if (others > 0) {
    const place = flagWords("data-dir", call.flags.text("data-dir"));
    const command = ["letters list", ...place].join(" ");
    call.fail(
      new ConveyorError(
        Code.Aborted,
        `${others} dead letters are not settled; "${command}" shows why`,
      ),
    );
  }
}

/** Deletes dead letters for good. */
export async function discard(call: Call): Promise<void> {
  const filter = selective("discard", call);
  let discarded = 0n;
  const answered = await onEach(call, async (letters) => {
    discarded += await letters.discard(filter);
  });
  if (answered === 0) return;
  call.say(`${discarded} dead letters discarded`);
  await noteUnasked(call);
}

function filterOf({ words, flags }: Call): MessageInit<DeadLetterFilter> {
  return {
    deadLetterIds: words.filter((id) => id !== undefined),
    pipelineId: flags.text("pipeline"),
    stageId: flags.text("stage"),
    errorCode: flags.text("error-code"),
    failedFrom: timeOf(flags, "failed-from"),
    failedBefore: timeOf(flags, "failed-before"),
  };
}

/** Requires a selection, as the router does: a forgotten one must not mean all. */
function selective(what: string, call: Call): MessageInit<DeadLetterFilter> {
  const filter = filterOf(call);
  const { deadLetterIds, ...parts } = filter;
  const some = (deadLetterIds ?? []).length > 0 ||
    Object.values(parts).some((part) => part !== undefined);
  const all = call.flags.isSet("all");
  if (all !== some) {
    // `failedFrom` from the beginning of time: a selection that matches all.
    return all ? { ...filter, failedFrom: { seconds: 0n, nanos: 0 } } : filter;
  }
  throw new ConveyorError(
    Code.InvalidArgument,
    all
      ? 'Cannot accept "--all": it cannot be combined with other selections'
      : `Cannot ${what} dead letters: select them by ID, --pipeline, --stage or other ` +
        "flags, or use --all",
  );
}

function timeOf(flags: Flags, name: string): Timestamp | undefined {
  const text = flags.text(name);
  const time = text === undefined ? undefined : readTimestamp(text);
  if (time !== undefined || text === undefined) return time;
  throw invalidArgument(`--${name}`, momentRule, text);
}

function limitOf(flags: Flags): number {
  const text = flags.text("limit") ?? `${limitDefault}`;
  if (/^[1-9]\d{0,6}$/.test(text)) return Number(text);
  throw invalidArgument("--limit", "must be from 1 to 9999999", text);
}

function noLetter(id: string): ConveyorError {
  return new ConveyorError(Code.NotFound, `There is no dead letter "${id}"`);
}

/** Warns of each sink that the counted letters reach, and in which they can overwrite newer data. */
async function replayWarnings(
  session: Call["session"],
  counts: readonly DeadLetterCount[],
  fromSource: boolean,
): Promise<string[]> {
  const warnings: string[] = [];
  if (counts.length === 0) return warnings;
  await using admin = await session.admin();
  for (const [id, letters] of Map.groupBy(counts, (each) => each.pipelineId)) {
    const config = (await admin.getPipeline(id))?.config;
    if (!config) continue;
    const starts = fromSource
      ? config.stages.map(({ id }) => id)
      : letters.map(({ stageId }) => stageId);
    warnings.push(...warningsBehind(new Plan(config), starts));
  }
  return warnings;
}
