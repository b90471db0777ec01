/** Knows the ids and anchors of some JSON Schemas, and finds the place that a reference means. */
import { quote } from "../../../../base/errors.ts";
import { rawJSON } from "../../../../core/records/field.ts";
import { isMembers, type Members } from "../typed_values.ts";
import { isRounded } from "./decimals.ts";
import { anyDraft, type Draft, draftOf, innerObjects } from "./keywords.ts";

/** A file, a text, or a schema of a registry. */
export interface Source {
  readonly text: string;
  /** The source that this one has under a name. Throws if it cannot be read. */
  referred(name: string): Source | undefined;
}

/** A whole source, or a schema in it that has its own `$id`. */
export interface Resource {
  readonly source: Source;
  readonly url: string;
  readonly draft: Draft;
  readonly root: unknown;
  readonly anchors: Map<string, Members>;
  /** `$recursiveAnchor` has the empty name. */
  readonly dynamicAnchors: Map<string, Members>;
}

export interface Place {
  readonly schema: unknown;
  readonly resource: Resource;
}

/** The base of a schema without `$id`. Its folders leave room for `../`. */
const firstUrl = `schema://${"/_".repeat(32)}/`;

export class Documents {
  readonly root: Resource;
  readonly #bySource = new Map<Source, Resource>();
  readonly #bySchema = new Map<unknown, Resource>();
  readonly #byUrl = new Map<string, Resource[]>();

  constructor(source: Source) {
    this.root = this.#open(source, firstUrl, anyDraft);
  }

  /** Makes a source known by its ids, and by the name that `from` has for it. */
  add(source: Source, name: string, from: Resource = this.root): Resource {
    const url = urlOf(name, from.url);
    const { hasLoneRef } = from.draft;
    const resource = this.#bySource.get(source) ??
      this.#open(source, url, { ...anyDraft, hasLoneRef });
    this.#name(url, resource);
    return resource;
  }

  /** The resource that a schema within `outer` belongs to. */
  resourceOf(schema: unknown, outer: Resource): Resource {
    return this.#bySchema.get(schema) ?? outer;
  }

  /** Throws if the reference leads nowhere. */
  find(reference: string, from: Resource): Place {
    const [name, fragment] = split(reference);
    const resource = name ? this.#named(name, from) : from;
    // Generators give each part an id, and still point from the top of the file.
    const place = this.#placeIn(resource, fragment) ??
      this.#placeIn(this.#bySource.get(resource.source)!, fragment);
    if (place && (isMembers(place.schema) || isBoolean(place.schema))) {
      return place;
    }
    throw new Error(`${quote(`#${fragment}`)} names no schema there`);
  }

  /** An id in the same source comes first, then a file of that name, and then an id in another source. */
  #named(name: string, from: Resource): Resource {
    const all = this.#byUrl.get(urlOf(name, from.url)) ?? [];
    const own = all.filter(({ source }) => source === from.source);
    if (own.length > 0) return onlyOne(own);
    try {
      const source = from.source.referred(name);
      if (source) return this.add(source, name, from);
    } catch (error) {
      if (all.length === 0) throw error;
    }
    return onlyOne(all);
  }

  #placeIn(start: Resource, fragment: string): Place | undefined {
    let resource = start;
    let schema = start.root;
    if (fragment === "" || fragment === "/") return { schema, resource };
    if (!fragment.startsWith("/")) {
      const anchored = start.anchors.get(fragment);
      return anchored && { schema: anchored, resource };
    }
    for (const step of fragment.slice(1).split("/")) {
      const name = unescaped(step).replaceAll("~1", "/").replaceAll("~0", "~");
      if (!Object.hasOwn(Object(schema), name)) return undefined;
      schema = (schema as Members)[name];
      resource = this.resourceOf(schema, resource);
    }
    return { schema, resource };
  }

  #open(source: Source, url: string, outer: Draft): Resource {
    const root = parsed(source.text);
    const draft = draftOf(root, outer);
    const [id] = split(idOf(root, draft));
    const resource = this.#begin(source, root, urlOf(id, url), draft);
    this.#bySource.set(source, resource);
    if (isMembers(root)) this.#index(root, resource);
    return resource;
  }

  #begin(source: Source, root: unknown, url: string, draft: Draft): Resource {
    const resource: Resource = {
      source,
      url,
      draft,
      root,
      anchors: new Map(),
      dynamicAnchors: new Map(),
    };
    if (isMembers(root)) this.#bySchema.set(root, resource);
    this.#name(url, resource);
    return resource;
  }

  #name(url: string, resource: Resource): void {
    const all = this.#byUrl.get(url) ?? [];
    if (!all.includes(resource)) this.#byUrl.set(url, [...all, resource]);
  }

  #index(schema: Members, resource: Resource): void {
    const { $anchor, $dynamicAnchor, $recursiveAnchor } = schema;
    const [, fragment] = split(idOf(schema, resource.draft));
    for (const name of [fragment, $anchor, $dynamicAnchor]) {
      if (typeof name === "string") resource.anchors.set(name, schema);
    }
    if (typeof $dynamicAnchor === "string") {
      resource.dynamicAnchors.set($dynamicAnchor, schema);
    }
    if ($recursiveAnchor === true && schema === resource.root) {
      resource.dynamicAnchors.set("", schema);
    }
    for (const inner of innerObjects(schema)) {
      const draft = draftOf(inner, resource.draft);
      const url = urlOf(split(idOf(inner, draft))[0], resource.url);
      const own = url === resource.url
        ? resource
        : this.#begin(resource.source, inner, url, draft);
      this.#index(inner, own);
    }
  }
}

export function split(reference: string): [name: string, fragment: string] {
  const [name = "", ...rest] = reference.split("#");
  return [name, rest.join("#")];
}

/** A text with a stray `%` stays as it is. */
export function unescaped(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** A number that a double would change becomes raw JSON. */
function parsed(text: string): unknown {
  return JSON.parse(text, (_name, value, context?: { source: string }) => {
    const isLong = typeof value === "number" && isRounded(context!.source);
    return isLong ? rawJSON(context!.source) : value;
  });
}

/** Draft 4 has `id` for `$id`. Generators also write a pointer there, which names nothing. */
function idOf(schema: unknown, draft: Draft): string {
  if (!isMembers(schema)) return "";
  const id = schema.$id ?? (draft.ignored.has("id") ? "" : schema.id);
  return typeof id === "string" && !/#\/./.test(id) ? id : "";
}

/** A base such as a URN has no relative names. */
function urlOf(name: string, base: string): string {
  return name ? URL.parse(name, base)?.href ?? name : base;
}

function isBoolean(value: unknown): boolean {
  return typeof value === "boolean";
}

/** A bundle can have the same schema twice. */
function onlyOne(resources: readonly Resource[]): Resource {
  const [first, ...others] = resources;
  if (!first) {
    throw new Error(
      "no schema has that name, and Conveyor loads none from a URL. " +
        "Save it beside the schema's file and refer to it by a relative path, " +
        "or list it among the references in the registry",
    );
  }
  const text = others.length > 0 && JSON.stringify(first.root);
  if (others.every(({ root }) => JSON.stringify(root) === text)) return first;
  throw new Error('several schemas have that name; give each its own "$id"');
}
