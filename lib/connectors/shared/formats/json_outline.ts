/**
 * Lists the members of a JSON document while its bytes pass. The elements of arrays are no members.
 *
 *   {"count": 2, "data": {"towns": [{"id": 1}, {"id": 2}], "tags": ["a"], "rivers": []}}
 *
 *   path     count   data.towns   data.tags   data.rivers
 *   kind     value   rows         value       empty
 *
 * An input that is no single object has no members, and is not read any further.
 */
import { decoderFor } from "../../../base/typed_text.ts";
import { jsonDepthMax, outlineMembersMax } from "./limits.ts";

/** Characters of a name or a value in that outline. */
const outlineValueCharsMax = 8_192;
/** The same for a value that can have the link to a next page. No request can have so long a URL. */
const outlineLinkCharsMax = 256 * 1024;

/** Only an outline with `isNeeded` gets deeper. It shortens those paths. */
const pathNamesMax = Math.sqrt(outlineMembersMax);

export interface JsonMember {
  /** As for `records_at`. */
  readonly path: string;
  readonly names: readonly string[];
  /** With `rows`, it is an array that has an object. */
  kind: "rows" | "empty" | "value";
  /** A string or an array that is too long has the empty text. */
  value?: unknown;
  /** How many elements of an array are objects. */
  objects: number;
}

export class JsonOutline {
  readonly members: JsonMember[] = [];
  /** True if further bytes change nothing. */
  hasEnded = false;
  /** True if the document has more members than the list. */
  isCut = false;
  readonly #encoding: string | undefined;
  readonly #isNeeded: ((path: string) => boolean) | undefined;
  #tokenCharsMax = outlineValueCharsMax;
  #decoder: TextDecoder | undefined;
  /** The name of the present member of each open object. */
  readonly #names: string[] = [];
  #hasBegun = false;
  /** The open brackets from the outermost array on. */
  #depth = 0;
  #token = "";
  #isInString = false;
  #isEscaped = false;

  /** With `isNeeded`, a large document is read to its end, and the other members make room for the needed ones. */
  constructor(
    encoding: string | undefined,
    isNeeded?: (path: string) => boolean,
  ) {
    this.#isNeeded = isNeeded;
    this.#encoding = encoding;
  }

  /** True if the bytes so far are one whole object. */
  get isComplete(): boolean {
    return this.#hasBegun && this.#names.length === 0 && !this.hasEnded;
  }

  /** The arrays of objects that `records_at` can name. */
  get tables(): JsonMember[] {
    return this.members.filter(({ kind, names }) =>
      kind === "rows" && names.every((name) => /^[^.]+$/.test(name))
    );
  }

  push(bytes: Uint8Array): void {
    if (this.hasEnded) return;
    this.#decoder ??= decoderFor(bytes, this.#encoding, { fatal: false });
    const text = this.#decoder.decode(bytes, { stream: true });
    for (let at = 0; at < text.length && !this.hasEnded; at++) {
      const char = text[at]!;
      if (this.#isInString) {
        this.#isInString = this.#isEscaped || char !== '"';
        this.#isEscaped = !this.#isEscaped && char === "\\";
        this.#keep(char);
      } else if (char > " ") {
        this.#isInString = char === '"';
        if (this.#depth > 0) this.#addInArray(char);
        else this.#addInObject(char);
      }
    }
  }

  #addInArray(char: string): void {
    const array = this.members.at(-1)!;
    if (this.#depth === 1 && char !== "]" && array.kind !== "rows") {
      array.kind = char === "{" ? "rows" : "value";
    }
    if (this.#depth === 1 && char === "{") array.objects++;
    if (char === "[" || char === "{") this.#depth++;
    else if (char === "]" || char === "}") this.#depth--;
    this.#keep(char);
    if (this.#depth === 0) array.value = this.#take();
  }

  #addInObject(char: string): void {
    const names = this.#names;
    if (names.length === 0 && (this.#hasBegun || char !== "{")) {
      this.members.length = 0;
      this.hasEnded = true;
    } else if (char === "{") {
      this.#hasBegun = true;
      names.push("");
    } else if (char === ":") names[names.length - 1] = `${this.#take()}`;
    else if (char === "[") {
      this.#depth = 1;
      this.#keep(char);
      this.#list("empty");
    } else if (char === "," || char === "}") {
      if (this.#token) this.#list("value", this.#take());
      if (char === "}") names.pop();
    } else this.#keep(char);
    const isFull = this.#isNeeded
      ? names.length > jsonDepthMax
      : this.members.length + names.length ** 2 > outlineMembersMax;
    if (isFull) this.hasEnded = this.isCut = true;
  }

  /** Keeps only the needed members and the tables. If they fill half of the list, the outermost stay. */
  #makeRoom(isNeeded: (path: string) => boolean): void {
    const kept = this.members
      .filter(({ kind, path }) => kind === "rows" || isNeeded(path))
      .sort((a, b) => a.names.length - b.names.length)
      .slice(0, outlineMembersMax / 2);
    this.members.splice(0, Infinity, ...kept);
  }

  #list(kind: JsonMember["kind"], value?: unknown): void {
    if (this.#isNeeded && this.members.length >= outlineMembersMax) {
      this.#makeRoom(this.#isNeeded);
    }
    const names = this.#names.slice(0, pathNamesMax);
    this.members.push({
      path: names.join("."),
      names,
      kind,
      value,
      objects: 0,
    });
  }

  #keep(char: string): void {
    if (this.#token.length >= this.#tokenCharsMax) return;
    this.#token += char;
    if (
      this.#token.length === outlineValueCharsMax &&
      this.#isNeeded?.(this.#names.join("."))
    ) {
      this.#tokenCharsMax = outlineLinkCharsMax;
    }
  }

  /** A value that is too long or broken counts as an empty text. */
  #take(): unknown {
    try {
      return JSON.parse(this.#token);
    } catch {
      return "";
    } finally {
      this.#token = "";
      this.#tokenCharsMax = outlineValueCharsMax;
    }
  }
}
