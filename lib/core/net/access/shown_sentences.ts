// Pure
/** What a limited token gets of a sentence: the sentence itself, and the related names that the token reaches. */
import type { Related } from "../../../../proto/messages/common.ts";
import { withRelated } from "../../../base/related.ts";
import type { Reach } from "./reach.ts";

export const hiddenName = "(hidden)";
export const withheldSentence =
  "An older version wrote this text with names beyond your token. A token without limits shows it";

export function shownRelated(
  related: readonly Related[],
  reach: Reach | undefined,
): Related[] {
  return related.map((each) => {
    const kind = each.kind === "pipeline" ? "pipeline" : "name";
    const names = each.names.filter((name) => reach?.has(name, kind) ?? true);
    const hidden = each.hidden + each.names.length - names.length;
    return { ...each, names, hidden };
  });
}

/** `process` is `router ID` or `sidecar ID`. A sidecar with a node token can serve several teams. */
export function shownProcess(
  process: string,
  reach: Reach | undefined,
): string {
  return reach?.hasProcess(process) === false
    ? `sidecar ${hiddenName}`
    : process;
}

/**
 * Stored dead letters and ended problems can have these sentences, which name what a pipeline's file does not. A form
 * without a name has a list. No code writes such a sentence, so the forms are complete.
 */
const releasedForms: readonly RegExp[] = [
  /(?:In the pod of|Cannot pass the call through) sidecar "(.*?)": /g,
  / of sidecar "(.*?)"(?: is not in this pod|: add ")/g,
  /UNAVAILABLE: the \w+ ".*?" (?:of|is behind) sidecar "(.*?)"/g,
  /^the \w+ ".*?" (?:of|is behind) sidecar "(.*?)"/g,
  /partition \d+ of group ".*?" (?:belongs to|waits for|waits for the last call to) "(.*?)"/g,
  /": service "(.*?)" has that address now/g,
  /\(UNAVAILABLE, service "[^"]*", service "(.*?)"/g,
  /it belongs to (?:Conveyor )?pipeline "(.*?)"(?:\. Only for|; choose a new name)/g,
  /: stage ([^"]*?)\/[^"/]* keeps the copy of /g,
  /^no working replica has all partitions of: /g,
  /If its work is done, run "conveyor disable [^ "]+ /g,
];

/** The whole sentence or nothing of it. */
export function shownSentence(text: string, reach: Reach | undefined): string {
  if (reach === undefined || reach.patterns.matchesAll) return text;
  const namesOthers = releasedForms.some((form) =>
    text.matchAll(form).some(([, name]) => !name || !reach.has(name))
  );
  return namesOthers ? withheldSentence : text;
}

/** For an answer that has no field for related names. */
export function sentenceFor(
  text: string,
  related: readonly Related[] = [],
  reach?: Reach,
): string {
  return withRelated(shownSentence(text, reach), shownRelated(related, reach));
}
