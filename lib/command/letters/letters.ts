/** The commands for the dead letters of a whole cluster. */
import {
  Code,
  ConveyorError,
  hasCode,
  invalidArgument,
  messageOf,
  notAccepted,
  quote,
} from "../../base/errors.ts";
import { msOf } from "../../base/wire_time.ts";
import type { Flags } from "../../cli/flags.ts";
import { Plan } from "../../plan/plan.ts";
import { warningsBehind } from "../../plan/replay_checks.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import {
  type DeadLetter,
  type DeadLetterCount,
  type DeadLetterFilter,
  type DeadLetterStats,
  ReplayStatus,
} from "../../../proto/messages/dead_letters.ts";
import type { Timestamp } from "../../../proto/messages/google.ts";
import { schema } from "../../../proto/schema.ts";
import { readTimestamp } from "../../../proto/time_text.ts";
import { letterForm } from "../../../clients/forms/letter_form.ts";
import { type Form, writeForm } from "../../../clients/forms/write_form.ts";
import type { Call } from "../command.ts";
import { load } from "../load.ts";
import { flagWords } from "../once/next_steps.ts";
import { type Column, rowsOf } from "../output.ts";
import { momentRule } from "../../apply/read_form.ts";
import { onEachHolder } from "./holders.ts";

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

/** Counts dead letters by pipeline, stage and kind of failure. */
export async function count(call: Call): Promise<void> {
  const filter = filterOf(call);
  const all: DeadLetterStats[] = [];
  const answered = await onEachHolder(call, async ({ letters, at }) => {
    all.push(await letters.stats({ ...filter, ...at }));
  });
  if (answered === "none") return;
  const kinds = Map.groupBy(
    all.flatMap(({ counts }) => counts),
    (each) => JSON.stringify([each.pipelineId, each.stageId, each.errorCode]),
  );
  const forms = Array.from(
    kinds.values(),
    (same) => ({ ...same[0]!, count: sumOf(same) }),
  ).sort((a, b) => Number(b.count - a.count))
    .map((each) => writeForm(countType, each, true));
  call.show({ forms, table: () => rowsOf(countColumns, forms) });
  const expiring = all.flatMap(({ expiring }) => expiring ?? []);
  if (expiring.length === 0) return;
  const first = new Date(
    Math.min(...expiring.map((each) => msOf(each.first)!)),
  );
  call.note(
    `Warning: ${
      sumOf(expiring)
    } dead letters expire soon, the first at ${first.toISOString()}`,
  );
}

function sumOf(some: readonly { readonly count: bigint }[]): bigint {
  return some.reduce((sum, { count }) => sum + count, 0n);
}

export async function list(call: Call): Promise<void> {
  const filter = filterOf(call);
  const limit = limitOf(call.flags);
  // One more shows whether there are more.
  const pageSize = limit + 1;
  let found: DeadLetter[] = [];
  const answered = await onEachHolder(call, async ({ letters, at }) => {
    const own = letters.list({ ...filter, ...at }, { pageSize });
    for await (const letter of own) found.push(letter);
    found = found.sort((a, b) => a.deadLetterId < b.deadLetterId ? -1 : 1)
      .slice(0, pageSize);
  });
  if (answered === "none") return;
  const forms = found.slice(0, limit).map(letterForm);
  call.show({ forms, table: () => rowsOf(letterColumns, forms) });
  if (found.length > limit) {
    call.note(`There are more than these ${limit}; use --limit to see more`);
  }
}

export async function get(call: Call): Promise<void> {
  const id = call.words[0]!;
  const found: Form[] = [];
  const answered = await onEachHolder(call, async ({ letters, at }) => {
    if (found.length > 0) return;
    try {
      found.push(letterForm(await letters.get(id, at)));
    } catch (error) {
      if (!hasCode(error, Code.NotFound)) throw error;
    }
  });
  if (found.length > 0) {
    call.show({ forms: found[0]!, table: () => rowsOf(letterColumns, found) });
  } else if (answered === "all") throw noLetter(id);
}

/** Prints the result of each dead letter. Fails unless all are settled. */
export async function replay(call: Call): Promise<void> {
  const filter = selective("replay", call);
  if (call.flags.text("data-dir") !== undefined) {
    const { replayLocally } = await load("./letters/local_commands");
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
  const warned = new Set<string>();
  let settled = 0;
  let others = 0;
  const answered = await onEachHolder(call, async ({ letters, at }) => {
    // A replay needs neither a leader nor the right to read pipelines, so it goes on without them.
    const warnings = await letters.stats({ ...filter, ...at })
      .then(({ counts }) => replayWarnings(call.session, counts, fromSource))
      .catch((error) => [
        `Warning: cannot tell whether the replay overwrites newer data: ${
          messageOf(error)
        }`,
      ]);
    for (const warning of new Set(warnings).difference(warned)) {
      warned.add(warning);
      call.note(warning);
    }
    for await (
      const result of letters.replay({ ...filter, ...at }, { fromSource })
    ) {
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
  if (answered === "none") return;
  if (answered === "all") {
    for (const id of missing) call.fail(noLetter(id));
  }
  call.say(`${settled} settled, ${others} kept`);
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
  const filter = selective("discard", call);
  let discarded = 0n;
  const answered = await onEachHolder(call, async ({ letters, at }) => {
    discarded += await letters.discard({ ...filter, ...at });
  });
  if (answered === "none") return;
  call.say(`${discarded} dead letters discarded`);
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
