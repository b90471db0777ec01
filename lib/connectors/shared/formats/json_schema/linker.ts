/**
 * Follows the references of a JSON Schema, so that the result needs no other file, no id and no anchor.
 *
 * `order.json` has `{ "properties": { "to": { "$ref": "places.json#/$defs/city" } } }`. That schema becomes
 * part 0, and the city becomes part 1. The reference then is a pointer to part 1. If the city refers back to
 * `order.json`, it gets a pointer to part 0. A definition that no reference reaches is left out, so the files
 * that it names are not read. Each part keeps only the keywords that count in its draft.
 */
import { messageOf } from "../../../../base/errors.ts";
import { referencesOf, type Schema } from "../message_codec.ts";
import { isMembers, type Members } from "../typed_values.ts";
import {
  Documents,
  type Place,
  type Resource,
  type Source,
  split,
} from "./documents.ts";
import { withSubschemas } from "./keywords.ts";

/** Sets of dynamic anchors for which a schema is copied. A schema with more cannot be used. */
const dynamicScopesMax = 100;

const referenceWords = ["$ref", "$dynamicRef", "$recursiveRef"];
/** Only references need these keywords. */
const placeWords =
  /^(\$(schema|id|defs|anchor|dynamicAnchor|recursiveAnchor|vocabulary)|id|definitions)$/;
/** These stay beside a `$ref` in each draft. */
const loneRefWords = /^(\$ref|title|description)$/;

/** The dynamic anchors on the way to a schema. The first anchor of each name counts. */
interface Scope {
  readonly anchors: ReadonlyMap<string, Place>;
  readonly inner: Map<Resource, Scope>;
  readonly partNumbers: Map<unknown, number>;
}

/** A reference, and the object that gets its pointer. */
interface Link {
  readonly word: string;
  readonly reference: string;
  readonly from: Resource;
  readonly scope: Scope;
  readonly holder: Record<string, unknown>;
}

export interface Linked {
  /** The first part is the whole schema. */
  readonly parts: readonly unknown[];
  /** The `$schema` of the first part, if all parts mean the same in that draft. */
  readonly draftUri: string | undefined;
}

/** Throws if a reference leads nowhere. */
export function linked(
  documents: Documents,
  pointerTo: (part: number) => string,
): Linked {
  return new Linker(documents, pointerTo).link();
}

/** The text of one schema that has all parts. */
export function bundleOf(documents: Documents): string {
  const { parts: [first, ...others], draftUri } = linked(
    documents,
    (part) => part === 0 ? "#" : `#/definitions/part${part}`,
  );
  if (!isMembers(first)) return JSON.stringify(first);
  const definitions = Object.fromEntries(
    others.map((part, i) => [`part${i + 1}`, part]),
  );
  return JSON.stringify({ $schema: draftUri, ...first, definitions });
}

/** A schema with its references from a registry. `builtIn` has the schemas that need no reference. */
export function documentsOf(
  schema: Schema,
  builtIn: Source["referred"],
): Documents {
  const sources = new Map<Schema, Source>();
  const sourceOf = (each: Schema): Source => {
    const source = sources.get(each) ?? {
      text: each.text,
      referred(name: string): Source | undefined {
        const found = each.references.get(name);
        return found ? sourceOf(found) : builtIn(name);
      },
    };
    sources.set(each, source);
    return source;
  };
  const documents = new Documents(sourceOf(schema));
  for (const [name, each] of referencesOf(schema)) {
    documents.add(sourceOf(each), name);
  }
  return documents;
}

class Linker {
  readonly #documents: Documents;
  readonly #pointerTo: (part: number) => string;
  readonly #parts: unknown[] = [];
  readonly #links = new Set<Link>();
  #scopeCount = 0;
  #hasOneDraft = true;

  constructor(documents: Documents, pointerTo: (part: number) => string) {
    this.#documents = documents;
    this.#pointerTo = pointerTo;
  }

  link(): Linked {
    const { root } = this.#documents;
    this.#partAt({ schema: root.root, resource: root }, this.#scope(new Map()));
    while (this.#links.size > 0) this.#followLinks();
    const draftUri = this.#hasOneDraft ? root.draft.uri : undefined;
    return { parts: this.#parts, draftUri };
  }

  /** A link that fails stays for the next round, because a file that is read later can have its id. */
  #followLinks(): void {
    const faults: Error[] = [];
    let hasProgress = false;
    for (const link of this.#links) {
      let place: Place;
      try {
        place = this.#targetOf(link);
      } catch (error) {
        const name = `${link.word} ${JSON.stringify(link.reference)}`;
        faults.push(new Error(`its ${name} fails: ${messageOf(error)}`));
        continue;
      }
      link.holder.$ref = this.#pointerTo(this.#partAt(place, link.scope));
      this.#links.delete(link);
      hasProgress = true;
    }
    if (!hasProgress) throw faults[0];
  }

  #targetOf({ word, reference, from, scope }: Link): Place {
    const place = this.#documents.find(reference, from);
    const [, anchor] = split(reference);
    const isDynamic = word !== "$ref" &&
      place.resource.dynamicAnchors.has(anchor);
    return isDynamic ? scope.anchors.get(anchor) ?? place : place;
  }

  #partAt({ schema, resource }: Place, outer: Scope): number {
    const scope = this.#entered(resource, outer);
    const known = scope.partNumbers.get(schema);
    if (known !== undefined) return known;
    scope.partNumbers.set(schema, this.#parts.length);
    return this.#parts.push(this.#copy(schema, resource, scope)) - 1;
  }

  #copy(schema: unknown, outer: Resource, outerScope: Scope): unknown {
    if (!isMembers(schema)) return schema;
    const from = this.#documents.resourceOf(schema, outer);
    const scope = this.#entered(from, outerScope);
    const copy = withSubschemas(
      this.#rulesOf(schema, from),
      (each) => this.#copy(each, from, scope),
    );
    for (const word of referenceWords) {
      const reference = copy[word];
      if (typeof reference !== "string") continue;
      const holder = word === "$ref" ? copy : {};
      if (holder !== copy) {
        delete copy[word];
        copy.allOf = [copy.allOf ?? [], holder].flat();
      }
      this.#links.add({ word, reference, from, scope, holder });
    }
    return copy;
  }

  #rulesOf(schema: Members, { draft }: Resource): Members {
    const isLone = draft.hasLoneRef && "$ref" in schema;
    const entries = Object.entries(schema).filter(([word]) =>
      isLone
        ? loneRefWords.test(word)
        : !placeWords.test(word) && !draft.ignored.has(word)
    );
    const first = this.#documents.root.draft;
    const isOtherDraft = draft.uri !== undefined && draft.uri !== first.uri;
    if (isOtherDraft || entries.some(([word]) => first.ignored.has(word))) {
      this.#hasOneDraft = false;
    }
    return Object.fromEntries(entries);
  }

  #entered(resource: Resource, outer: Scope): Scope {
    const added = [...resource.dynamicAnchors]
      .filter(([name]) => !outer.anchors.has(name))
      .map(([name, schema]): [string, Place] => [name, { schema, resource }]);
    if (added.length === 0) return outer;
    const scope = outer.inner.get(resource) ??
      this.#scope(new Map([...outer.anchors, ...added]));
    outer.inner.set(resource, scope);
    return scope;
  }

  #scope(anchors: ReadonlyMap<string, Place>): Scope {
    this.#scopeCount++;
    if (this.#scopeCount > dynamicScopesMax) {
      throw new Error(
        `it combines dynamic anchors in over ${dynamicScopesMax} ways; use $ref`,
      );
    }
    return { anchors, inner: new Map(), partNumbers: new Map() };
  }
}
