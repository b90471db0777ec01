/**
 * Decides what an edit does to the position of each source.
 *
 * The stage `read` follows the table `orders`, and an edit calls it `changes`, without `was`.
 * No stage keeps the id `read`, and `changes` is new to the same table. So `changes` is the heir of `read`.
 * It has no position, so it would skip all that `read` has not read. The edit is refused.
 * With `was: read`, the heir has the stored id `read`, and goes on at that position.
 */
import { quote } from "../../../base/errors.ts";
import { connectorOf } from "../../../core/topology/hosted_settings.ts";
import { Plan } from "../plan.ts";
import {
  type Effect,
  type Known,
  nameOf,
  type Skip,
  wasFault,
} from "./effect.ts";
import {
  changedOption,
  covers,
  isSameKind,
  overlap,
  placeOf,
  type Source,
  sourcesIn,
} from "./inputs.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import { resetCommand } from "../checks/rewind_checks.ts";

export function sourceEffects(
  before: Plan,
  plan: Plan,
  earlier: readonly PipelineConfig[],
  known: Known,
): readonly Effect[] {
  const olds = sourcesIn(before), news = sourcesIn(plan);
  const starting = news.filter((it) => !olds.some((old) => goesOn(old, it)));
  const started = olds.filter((old) => hasStarted(old, known));
  const heirs = new Set<Source>();
  const ofOlds = started.flatMap((old) => {
    const same = news.find((each) => goesOn(old, each));
    if (same) return editedEffects(old, same, known);
    const able = starting.filter((each) => selectSame(old, each, known));
    const heir = able.find((each) => !heirs.has(each)) ?? able[0];
    if (heir === undefined) return [droppedEffect(old, plan)];
    heirs.add(heir);
    // A stored pipeline can have had a rename without `was`. A late `was` asks for the position before it.
    const isBack = heir.stage.config.was !== undefined &&
      !olds.some(({ stage }) => stage.id === heir.stage.id) &&
      (findsPosition(heir, earlier, known) || hasKeptStart(heir, known));
    return isBack
      ? [takeBackEffect(old, heir)]
      : [wasFault(old.stage, heir.stage, plan, handoverHarm(heir))];
  });
  const ofNews = starting.filter((each) => !heirs.has(each)).flatMap((each) =>
    started.some(({ stage }) => stage.id === each.stage.id)
      ? [restartEffect(each)]
      : findsPosition(each, earlier, known)
      ? [returnEffect(each)]
      : []
  );
  return [...ofOlds, ...ofNews];
}

/** A slot keeps changes as soon as its pipeline is enabled. */
export function hasStarted({ plan, stage }: Source, known: Known): boolean {
  return !!stage.facts.holdsLog && plan.config.enabled ||
    known.hasRun(plan, stage) ||
    known.hasPosition(plan, stage);
}

export function readSame(a: Source, b: Source, known: Known): boolean {
  return overlap(a, b) && shareServer(a, b, known);
}

/** A source with another query is another source, even in the same table. */
export function selectSame(a: Source, b: Source, known: Known): boolean {
  return readSame(a, b, known) &&
    !changedOption(a.input.selection, b.input.selection);
}

/** What happens to a source that does not get the position of its predecessor. */
export function handoverHarm(heir: Source): string {
  const { stage, input } = heir, place = placeOf(input);
  const harm = input.startsAtEnd
    ? `the unread data of ${place} would be skipped`
    : `${place} would be read again, with new idempotency keys`;
  const again = input.startsAtEnd || stage.facts.cannotGoBack
    ? ""
    : `. To read all again, add "was", apply, and run: ${resetCommand(heir)}`;
  return `Without "was", ${harm}${again}`;
}

/** True if an earlier stage with the id of a new source has left a position in the same data. */
export function findsPosition(
  source: Source,
  earlier: readonly PipelineConfig[],
  known: Known,
): boolean {
  const { plan, stage } = source;
  if (!known.hasPosition(plan, stage)) return false;
  const last = earlier.find((it) =>
    it.stages.some(({ id }) => id === stage.id)
  );
  return !last || sourcesIn(new Plan(last)).some((old) =>
    goesOn(old, source) &&
    !changedOption(old.input.selection, source.input.selection)
  );
}

export function returnEffect(source: Source): Effect {
  const { stage, input } = source;
  return {
    text: `Stage ${nameOf(stage)} goes on from the position in ${
      placeOf(input)
    } that an earlier stage with its id has left behind, so the data before it is never read by the new stage`,
    advice: stage.facts.cannotGoBack
      ? undefined
      : `To read all: ${resetCommand(source)}`,
    resumes: stage.id,
  };
}

/** Undefined for a service, which cannot say what it has. */
export function skipOf(
  { plan, stage, input }: Source,
  more: Partial<Skip> = {},
  options: object = {},
): Skip | undefined {
  const connector = stage.config.connector && connectorOf(stage.config);
  if (connector === undefined || input.names.length === 0) return undefined;
  const name = { pipelineId: plan.config.id, stageId: stage.id };
  const all = { ...JSON.parse(connector.options || "{}"), ...options };
  const source = { ...connector, ...name, options: JSON.stringify(all) };
  return { plan, source, place: placeOf(input), gapAt: name, ...more };
}

/** A source of changes goes on from its first start until it has a cursor. */
function hasKeptStart({ plan, stage, input }: Source, known: Known): boolean {
  return !!input.isLog && known.hasRun(plan, stage) &&
    !known.hasPosition(plan, stage);
}

function goesOn(old: Source, next: Source): boolean {
  return old.stage.id === next.stage.id &&
    (old.input.isLog ? isSameKind(old, next) : overlap(old, next));
}

function shareServer(a: Source, b: Source, known: Known): boolean {
  const ofB = known.serversOf(b.stage);
  return ofB.length === 0 ||
    known.serversOf(a.stage).some((each) => ofB.includes(each));
}

function editedEffects(
  old: Source,
  next: Source,
  known: Known,
): readonly Effect[] {
  const stage = `Stage ${nameOf(next.stage)}`, place = placeOf(next.input);
  if (!shareServer(old, next, known)) return [movedEffect(next)];
  if (old.input.isLog && old.input.keeper !== next.input.keeper) {
    const text = `${stage} starts again with ${next.input.keeper}`;
    if (!next.input.startsAtEnd) {
      return [{ text: `${text}, so ${place} is read again` }];
    }
    // The driver finds this gap by its cursor.
    const isFound = known.hasPosition(old.plan, old.stage);
    return [{ text, skip: skipOf(old, isFound ? { gapAt: undefined } : {}) }];
  }
  const option = changedOption(old.input.selection, next.input.selection);
  const text =
    `${stage} starts at the beginning after the edit of "${option}", so ${place} is read again`;
  const ofCursor = option ? [{ text }] : startEffects(old, next);
  return [
    ...known.hasPosition(old.plan, old.stage) ? ofCursor : [],
    ...narrowedEffects(old, next),
  ];
}

/** Only the running source can tell a new address from a new server. */
function movedEffect(next: Source): Effect {
  const stage = `Stage ${nameOf(next.stage)} has a new address`;
  if (next.stage.config.address) {
    return {
      text:
        `${stage}, and goes on from its offsets. If that is another source, its first records are never read`,
      advice: `To read them: ${resetCommand(next)}`,
    };
  }
  const again = next.input.startsAtEnd
    ? ""
    : `, and ${placeOf(next.input)} is read again`;
  return {
    text:
      `${stage}. If that is another server, the unread data of the old one is never read${again}`,
  };
}

function startEffects(old: Source, next: Source): readonly Effect[] {
  const { start = {} } = next.input;
  return Object.entries(start).flatMap(([option, value]) => {
    if (value === old.input.start?.[option]) return [];
    const text = `Stage ${
      nameOf(next.stage)
    } goes on from its cursor, so the edit of "${option}" has no effect on its position`;
    const to = option === "since"
      ? value ?? "earliest"
      : value === "beginning" && "earliest";
    const advice = `To move it: ${resetCommand(next, `${to}`)}`;
    return to ? [{ text, advice }] : value ? [{ text }] : [];
  });
}

/** The source no longer reads some of its names. */
function narrowedEffects(old: Source, next: Source): readonly Effect[] {
  const { names, excluded, isLog, keeper } = old.input;
  const dropped = names.filter((name) => !covers(next.input.names, name));
  const hidden = (next.input.excluded ?? [])
    .filter((name) => !covers(excluded ?? [], name));
  if (dropped.length + hidden.length === 0) return [];
  const isPart = next.input.names.some((name) => covers(dropped, name));
  const place = (isPart ? "the rest of " : "") +
    placeOf(old.input, [...dropped, ...hidden]);
  const text = `Stage ${
    nameOf(next.stage)
  } no longer reads ${place}, so further data there is never read`;
  if (isLog) {
    // A slot still sends the earlier changes of a table, and a mirror is expected to give a table up.
    const isSkipped = !keeper && !old.stage.facts.feedsMirror;
    const only = hidden.length === 0 ? { tables: dropped } : {};
    return [{
      text,
      skip: isSkipped ? skipOf(old, { place }, only) : undefined,
    }];
  }
  if (!excluded || dropped.length === 0) return [{ text }];
  const exclude = [...excluded, ...next.input.names];
  return [{ text, skip: skipOf(old, { place }, { exclude }) }];
}

function droppedEffect(old: Source, plan: Plan): Effect {
  const same = plan.stages.find(({ id }) => id === old.stage.id);
  return {
    text: `Stage ${nameOf(same ?? old.stage)} ${
      same ? "reads something else" : "is removed"
    }, and its position in ${placeOf(old.input)} is left behind`,
    skip: skipOf(old),
  };
}

function restartEffect({ stage, input }: Source): Effect {
  const lead = `Stage ${nameOf(stage)} has no position in ${placeOf(input)}`;
  return {
    text: input.startsAtEnd
      ? `${lead}, so it starts at the end, and earlier data is never read`
      : `${lead}, so any data that it has sent from there before is read again`,
  };
}

function takeBackEffect(old: Source, heir: Source): Effect {
  const { id } = heir.stage;
  return {
    text: `Stage ${nameOf(heir.stage)} goes on from the position that ${
      quote(id)
    } has left behind. What the pipeline has read of ${
      placeOf(old.input)
    } after that position is read again, with other idempotency keys`,
    resumes: id,
    // A source that started at the beginning has not read all that its heir has delivered already.
    skip: old.input.startsAtEnd ? skipOf(old, { heirId: id }) : undefined,
  };
}
