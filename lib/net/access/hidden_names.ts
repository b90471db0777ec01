// Pure
/** Hides the names of other teams in errors and other sentences. Each byte becomes `*`, so a message keeps its layout. */
import type { Reach } from "./reach.ts";

const encoder = new TextEncoder();

/** A name in quotes, with the word before it, or the id of a sidecar. */
const mention = /(\w+ )?"((?:[^"\\]|\\.)*)"|\b(sidecar )([^\s"]*[^\s",.:;)])/g;
/** These words introduce a user's own names, which can equal the name of another team's pipeline. */
const ownThing = /^(stage|table|column|field|key|option|topic) $/i;

export function withoutForeignNames(text: string, reach: Reach): string {
  return text.replace(
    mention,
    (all, word = "", quoted?: string, sidecar?: string, id?: string) => {
      if (id !== undefined) {
        return reach.isForeign(id) ? sidecar + hidden(id) : all;
      }
      return !ownThing.test(word) && isForeign(quoted!, reach)
        ? `${word}"${hidden(quoted!)}"`
        : all;
    },
  );
}

/** `quote` escapes a name, and cuts a long one. Nobody can look up a cut name, so it needs a pattern. */
function isForeign(quoted: string, reach: Reach): boolean {
  const name = quoted.replace(/\\(["\\])/g, "$1");
  return name.endsWith("…") ? !reach.has(name) : reach.isForeign(name);
}

function hidden(name: string): string {
  return "*".repeat(encoder.encode(name).length);
}
