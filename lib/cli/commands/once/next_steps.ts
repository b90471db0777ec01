// Pure: no I/O, no clock, no randomness.
/** The commands that a run advises. A shell runs each as it is printed. */
import { referencesOf } from "../../../connectors/shared/secrets/secret_references.ts";
import type { Flags } from "../../arguments/flags.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { routerCommand } from "../../../base/released_texts.ts";
import { shellWord } from "../../../base/option_words.ts";
import { shownId } from "../../../pipelines/plan/shown_ids.ts";
import { configPieces } from "../../../core/topology/config_references.ts";

const storedNote =
  "The server has answered with a status of success, so it may have stored these records. A replay would repeat those";

export interface Run {
  readonly plan: Plan;
  /** The file of the pipeline. */
  readonly path: string;
  readonly flags: Pick<Flags, "text" | "texts">;
}

/** What a replay of the dead letters of a run would do. */
export interface ReplayFacts {
  /** True if it would keep the output of a stage that was corrected. */
  readonly mayStartLate: boolean;
  /** True if it may overwrite newer data, so that it needs `--force`. */
  readonly overwrites: boolean;
  readonly overwritesFromSource: boolean;
  /** True if a server may have stored a record, so that it would get a repeat. */
  readonly mayBeStored: boolean;
}

/** `file` has the dead letters. With a data directory it is the name for an export. */
export function letterSteps(
  { plan, path, flags }: Run,
  file: string,
  facts: ReplayFacts,
): readonly string[] {
  const { mayStartLate, overwrites, overwritesFromSource } = facts;
  const doubt = facts.mayBeStored
    ? ", if you have seen that the server lacks them"
    : "";
  const given = (name: string) => flagWords(name, flags.text(name));
  const calls = [
    ...flags.texts("service").flatMap((each) => flagWords("service", each)),
    ...given("wait"),
  ];
  const once = [
    ...["once", pathWord(path), ...given("pipeline"), ...calls],
    ...[...given("data-dir"), ...flagWords("replay", file)],
  ];
  const place = [
    ...flagWords("pipeline", shownId(plan.config)),
    ...given("data-dir"),
  ];
  const hasDirectory = flags.text("data-dir") !== undefined;
  const replay = hasDirectory
    ? ["letters replay", ...place, ...flagWords("file", path), ...calls]
    : once;
  return [
    facts.mayBeStored && storedNote,
    hasDirectory && step("list them", "letters list", ...place),
    replayStep(`replay them${doubt}`, replay, overwrites),
    mayStartLate && replayStep(
      "send them through a corrected earlier stage, and to all sinks again",
      [...replay, "--from-source"],
      overwritesFromSource,
    ),
    ...hasDirectory
      ? [
        step("correct them in a file", "letters export", file, ...place),
        replayStep(`replay that file${doubt}`, once, overwrites),
        step("discard them", "letters discard", ...place, "--yes"),
      ]
      : [],
  ].filter((line) => typeof line === "string");
}

export function gapSteps({ plan, flags }: Run): readonly string[] {
  const place = flagWords("data-dir", flags.text("data-dir"));
  if (place.length === 0) return [];
  const id = shellWord(shownId(plan.config));
  return [step("accept the loss", "gaps accept", id, ...place)];
}

/** The way out of a gap, or a warning, names a command for a router. */
export function onDirectory(
  dataDir: string | undefined,
  wayOut: string,
): string {
  const place = flagWords("data-dir", dataDir);
  return wayOut.replace(
    routerCommand,
    (command) => [command, ...place].join(" "),
  );
}

/** A job of cron has a folder and variables that the reader's shell may lack. */
export function surroundings({ config }: Plan, folder: string): string {
  const texts = config.stages.flatMap((stage) => [
    stage.connector?.options,
    ...Object.values(stage.function?.secrets ?? {}),
    ...Object.values(configPieces(stage) ?? stage.config).flat(),
  ]);
  const names = new Set(
    referencesOf(
      [...texts, config.buffer?.options, config.deadLetter?.connector?.options]
        .join("\n"),
    )
      .filter(({ kind }) => kind === "env").map(({ name }) => name),
  );
  return `Run these commands in the folder ${shellWord(folder)}${
    names.size > 0 ? `, with the variables ${[...names].join(", ")}` : ""
  }`;
}

function replayStep(
  goal: string,
  words: readonly string[],
  overwrites: boolean,
): string {
  return overwrites
    ? step(`${goal}, even over newer data`, ...words, "--force")
    : step(goal, ...words);
}

function step(goal: string, ...words: readonly string[]): string {
  return `To ${goal}: conveyor ${words.join(" ")}`;
}

export function flagWords(name: string, value: string | undefined): string[] {
  if (value === undefined) return [];
  const word = shellWord(value);
  return /^-./.test(value) ? [`--${name}=${word}`] : [`--${name}`, word];
}

export function pathWord(path: string): string {
  return shellWord(path.replace(/^-(?=.)/, "./-"));
}
