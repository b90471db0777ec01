// Pure
/**
 * A sentence about a pipeline names only what the file of that pipeline names. All other names travel beside it, where
 * `shownRelated` can filter them. The last step before a person reads the sentence joins the two:
 *
 *   In the pod: no answer            sidecar a                  In the pod: no answer (sidecar "a")
 *   run "conveyor enable PIPELINES"  pipelines a and b          run "conveyor enable a b"
 *   run "conveyor enable PIPELINES"  pipeline a, and 1 hidden   ask an operator whose token reaches them
 */
import { quote, type RelatedNames } from "./errors.ts";
import { shellWord } from "./option_words.ts";

export function relatedNames(
  kind: "pipeline" | "source" | "service" | "sidecar",
  names: readonly string[],
  command = "",
): RelatedNames {
  return { kind, names: [...new Set(names)], hidden: 0, command };
}

/** `command` is a name, which flags can follow. */
export function commandLine(command: string, names: readonly string[]): string {
  const [name, ...flags] = command.split(" ");
  const words = names.map((each) => shellWord(each));
  return ["conveyor", name, ...words, ...flags].join(" ");
}

/** The words with which a sentence advises a command for related pipelines. */
export function relatedStep(command: string): string {
  return `run "${commandLine(command, ["PIPELINES"])}"`;
}

export function withRelated(
  sentence: string,
  related: readonly RelatedNames[] = [],
): string {
  return withRelatedNames(withRelatedSteps(sentence, related), related);
}

/** A problem as a person reads it. */
export function problemWithRelated<Problem extends RelatingProblem>(
  problem: Problem,
): Problem {
  const { detail, advice, related } = problem;
  return {
    ...problem,
    detail: withRelatedNames(detail, related),
    advice: withRelatedSteps(advice, related),
  };
}

interface RelatingProblem {
  readonly detail: string;
  readonly advice: string;
  readonly related: readonly RelatedNames[];
}

/** The names of several processes, with one entry for each kind and command. */
export function mergedRelated(
  related: readonly RelatedNames[],
): RelatedNames[] {
  const groups = Map.groupBy(related, (it) => `${it.kind} ${it.command}`);
  return Array.from(groups.values(), (same) => ({
    ...same[0]!,
    names: [...new Set(same.flatMap(({ names }) => names))],
    hidden: Math.max(...same.map(({ hidden }) => hidden)),
  }));
}

/** A command with only some of its names would do something else. */
function withRelatedSteps(
  text: string,
  related: readonly RelatedNames[],
): string {
  return related.filter(({ command }) => command !== "").reduce(
    (told, { command, names, hidden }) =>
      told.replace(
        relatedStep(command),
        () =>
          hidden > 0
            ? "ask an operator whose token reaches them"
            : `run "${commandLine(command, names)}"`,
      ),
    text,
  );
}

function withRelatedNames(
  text: string,
  related: readonly RelatedNames[],
): string {
  const named = related.filter(({ command }) => command === "")
    .flatMap(({ kind, names }) => names.map((it) => `${kind} ${quote(it)}`));
  return named.length > 0 ? `${text} (${named.join(", ")})` : text;
}
