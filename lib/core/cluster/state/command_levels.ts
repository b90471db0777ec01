/**
 * Decides which commands can be written while routers of the previous release are members of the
 * cluster.
 *
 * All members must reach the same state from the same log, so what a command of the log does never
 * changes. A new kind of command, and a new field that changes what a command does, have a level.
 * The log stores the level at which each command was written, and every version applies the command
 * by the rules of that level.
 *
 * To add a kind or a field:
 * 1. Add it to proto/state.proto, under a number of its own. Put a new field directly into the
 *    command, not into a message within it.
 * 2. Add a row to `introduced`, with the level above `oldestLevel`. Raise `commandLevel` to it.
 *    tests/update/last_levels_test.ts checks that, also for options.
 *
 * Nothing else is needed. Until every member knows the new kind, `ReplicatedState.change()` refuses
 * it with FAILED_PRECONDITION and names the members that must be updated. A new field is left out
 * until then, and all members apply the command as if the field was not set.
 *
 * The first entry of a new level ends the way back to `previousRelease`. So write the new kind, or
 * set the new field, only when a user asks for the new feature.
 *
 * No row is needed for a field that the state only stores and returns, such as a label of a
 * service: each version keeps fields that it does not know.
 *
 * A pipeline has a level too, which the proposer derives from its settings. A new option of a
 * connector, or a new value of one, states its level with `since`. So does a new connector. A new option
 * of a stage gets its level in lib/pipelines/plan/pipeline_level.ts, and a sample in
 * tests/update/setting_levels.ts. docs/contributors/contributing.md has all steps.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Command } from "../../../../proto/messages/state.ts";
import { codecNamed } from "../../../../proto/schema.ts";

/** The kind of a command: the name of its field in `Command`. */
export type CommandKind = keyof Command;

/** A kind of command, or a field of it as "kind.field". */
export type CommandPart =
  | CommandKind
  | {
    [K in CommandKind]:
      & `${K}.${keyof NonNullable<Command[K]> & string}`
      & string;
  }[CommandKind];

/** The highest level that this version supports. */
export const commandLevel = 13;

/** A release, and the highest level that it supports. */
export interface Release {
  readonly commit: string;
  readonly level: number;
}

/** A cluster can go back to this release until its log has an entry of a higher level. */
export const previousRelease: Release = { commit: "bbfb0e626", level: 13 };

/** The number by which users know `previousRelease`. */
export const previousVersion = "0.3.0";

/** The floor: each member has at least this level, and each new entry is written at it or above. */
export const oldestLevel: number = previousRelease.level;

/** The level that introduced each kind or field, or else 0. Rows below the floor stay, because stored logs replay by them. */
const introduced: Levels = {
  "beginRestore.level": 1,
  changePipelines: 10,
  "commitOffsets.holds": 1,
  "createPipeline.author": 3,
  "createPipeline.homes": 4,
  deleteCheckpoint: 13,
  "deletePipeline.author": 3,
  "deletePipeline.gaps": 7,
  "finishRestore.keeps": 6,
  "joinGroup.handsOver": 1,
  "registerNode.dealsEvenly": 6,
  releasePartitions: 1,
  reportExclusions: 4,
  resetOffsets: 1,
  "saveCheckpoint.replaces": 4,
  "setPipelineEnabled.author": 3,
  "setPipelineEnabled.isCutOver": 4,
  skipRefused: 1,
  "updatePipeline.author": 3,
  "updatePipeline.gaps": 7,
  "updatePipeline.homes": 4,
};

type Levels = { readonly [part in CommandPart]?: number };

const codec = codecNamed<Command>("conveyor.state.Command");

/** The level that introduced a kind of command or a field. */
export function levelOf(part: CommandPart, levels = introduced): number {
  return levels[part] ?? 0;
}

/**
 * The levels at which a command can be written. `least` supports its kind. `full` also supports all
 * fields that are set.
 */
export function levelsOf(
  command: MessageInit<Command>,
  levels = introduced,
): { readonly full: number; readonly least: number } {
  const kind = Object.keys(command)[0] as CommandKind;
  const least = Math.max(
    levelOf(kind, levels),
    levelOfPipeline(command),
    levelOfSteps(command, levels),
  );
  let full = least;
  for (const field of newFields(kind, 0, levels)) {
    const value = (command[kind] as Fields)[field];
    if (isSet(value)) full = Math.max(full, levels[partOf(kind, field)]!);
  }
  return { full, least };
}

function levelOfPipeline(
  { createPipeline, updatePipeline, beginRestore }: MessageInit<Command>,
): number {
  return beginRestore?.level ??
    (createPipeline ?? updatePipeline)?.leastLevel ?? 0;
}

/** A step keeps all its fields, so every member must know them. */
function levelOfSteps(
  { changePipelines }: MessageInit<Command>,
  levels: Levels,
): number {
  return (changePipelines?.steps ?? []).reduce(
    (level, step) => Math.max(level, levelsOf(step, levels).full),
    0,
  );
}

/**
 * A command as `level` defines it, without later fields. Undefined if the level lacks this kind.
 */
export function atLevel(
  command: Command,
  level: number,
  levels = introduced,
): Command | undefined {
  const kind = Object.keys(command)[0] as CommandKind;
  if (levelOf(kind, levels) > level) return undefined;
  const later = newFields(kind, level, levels);
  if (later.length === 0) return command;
  const unset = codec.decode(codec.encode({ [kind]: {} }))[kind] as Fields;
  const fields = { ...command[kind] } as Fields;
  for (const field of later) {
    if (field in unset) fields[field] = unset[field];
    else delete fields[field];
  }
  return { [kind]: fields };
}

type Fields = Record<string, unknown>;

function partOf(kind: CommandKind, field: string): CommandPart {
  return `${kind}.${field}` as CommandPart;
}

/** The fields of a kind that were introduced after `level`. */
function newFields(
  kind: CommandKind,
  level: number,
  levels: Levels,
): readonly string[] {
  const fields: string[] = [];
  for (const part in levels) {
    if (!part.startsWith(`${kind}.`) || levels[part as CommandPart]! <= level) {
      continue;
    }
    fields.push(part.slice(kind.length + 1));
  }
  return fields;
}

/** True if a field differs from its default. */
function isSet(value: unknown): boolean {
  if (Array.isArray(value) || value instanceof Uint8Array) {
    return value.length > 0;
  }
  return Boolean(value);
}
