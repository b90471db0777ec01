// Pure
/** Hides the names of other teams in errors and other sentences. Each byte becomes `*`, so a message keeps its layout. */
import type { Reach } from "./reach.ts";

const encoder = new TextEncoder();

/** A name in quotes, with the word before it, or the id of a sidecar. */
const mention = /(\w+ )?"((?:[^"\\]|\\.)*)"|\b(sidecar )([^\s"]*[^\s",.:;)])/g;
/** These words introduce a user's own names, which can equal the name of another team's pipeline. */
const ownThing = /^(stage|table|column|field|key|option|topic) $/i;
/** A pipeline or a sidecar can be gone by now, so that nobody can look up its name. */
const goneThing = /^(pipeline|sidecar) $/i;

/** A list of names without quotes. Other routers of the cluster write these texts too, so they keep their form. */
interface Listing {
  /** Matches the list, and nothing around it. */
  readonly list: RegExp;
  readonly item: RegExp;
  readonly isShown: (item: string, reach: Reach) => boolean;
}

const shellWord = /'(?:[^']|'\\'')*'|[\w./:=@+-]+/g;
const betweenCommas = /(?<=^|, ).+?(?=, |$)/gs;

const listings: readonly Listing[] = [{
  // The readers of a source, which pause and resume together.
  list: new RegExp(
    `(?<=conveyor (?:disable|enable))(?: (?:${shellWord.source}))+(?="|$)`,
    "g",
  ),
  item: shellWord,
  isShown: (word, reach) =>
    ["--drain", "--leave"].includes(word) || reach.has(
      word.replace(/^'(.*)'$/s, "$1").replaceAll("'\\''", "'"),
      "pipeline",
    ),
}, {
  // The advice for a rename.
  list: /(?<="was: ).+?(?=" to the new file|"$)/gs,
  item: /.+/gs,
  isShown: (id, reach) => reach.has(id, "pipeline"),
}, {
  // The sources that a stage has lost.
  list: /(?<=has all partitions of: ).+/gs,
  item: betweenCommas,
  isShown: (id, reach) => reach.has(id),
}, {
  // The dead letters and files that keep an absent router in the cluster.
  list: /(?<=because only it has ).+/gs,
  item: betweenCommas,
  isShown: (kept, reach) =>
    /^and \d+ more$/.test(kept) ||
    reach.has(kept.replace(/^.*?(letters? of|of pipeline) /s, ""), "pipeline"),
}];

export function withoutForeignNames(text: string, reach: Reach): string {
  return withoutForeignItems(text, reach).replace(
    mention,
    (all, word = "", quoted?: string, sidecar?: string, id?: string) => {
      if (id !== undefined) {
        return reach.isForeign(id) ? sidecar + hidden(id) : all;
      }
      return !ownThing.test(word) && isForeign(word, quoted!, reach)
        ? `${word}"${hidden(quoted!)}"`
        : all;
    },
  );
}

function withoutForeignItems(text: string, reach: Reach): string {
  return listings.reduce(
    (shown, { list, item, isShown }) =>
      shown.replace(
        list,
        (all) =>
          all.replace(item, (it) => isShown(it, reach) ? it : hidden(it)),
      ),
    text,
  );
}

/** `quote` escapes a name, and cuts a long one. Nobody can look up a cut name, so it needs a pattern. */
function isForeign(word: string, quoted: string, reach: Reach): boolean {
  const name = quoted.replace(/\\(["\\])/g, "$1");
  return name.endsWith("…") || goneThing.test(word)
    ? !reach.has(name) && !reach.has(name, "pipeline")
    : reach.isForeign(name);
}

function hidden(name: string): string {
  return "*".repeat(encoder.encode(name).length);
}
