// Pure: no I/O, no clock, no randomness.
/**
 * The server compares the texts of a foreign key by their collation, which no target has. But for plain texts, the
 * usual collations differ only in whether they ignore case. So the source watches such columns for other texts.
 */
import type { CatalogColumn } from "./columns.ts";

const usual =
  /^(utf8(mb[34])?|latin1|ascii)_((general|unicode(_520)?|swedish|0900|uca1400)_)?(nopad_)?(bin|(a[is]_)?c[is])$/;

/** True for visible ASCII without a space at its end. */
export function isPlain(view: DataView, start: number, end: number): boolean {
  for (let at = start; at < end; at++) {
    const byte = view.getUint8(at);
    if (byte < (at === end - 1 ? 33 : 32) || byte > 126) return false;
  }
  return true;
}

/** True if a target finds the same equal values in this column as the server, as long as its texts are plain. */
export function isComparable({ form, collation }: CatalogColumn): boolean {
  return form === "text"
    ? usual.test(collation!)
    : /^(number|bytes|uuid)$/.test(form);
}

export function ignoresCase({ form, collation }: CatalogColumn): boolean {
  return form === "text" && collation!.endsWith("_ci");
}
