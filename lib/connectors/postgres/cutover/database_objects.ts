/** The objects of one database with their owners, and what each is a part of. */
import type { Catalog } from "./catalog.ts";
import type { SchemaObject } from "./schema/types.ts";

export const publicSchema = "schema public";

export class DatabaseObjects {
  /** A table that the user may not read has no statement. */
  readonly all: ReadonlyMap<string, SchemaObject>;
  readonly #tablesOfSequences = new Map<string, string | undefined>();

  /** `dumped` has owners and grants. */
  constructor(readonly catalog: Catalog, dumped: readonly SchemaObject[]) {
    const unread = catalog.unreadable.map(({ schema, name }) => ({
      ...{ key: `table ${schema}.${name}`, kind: "TABLE", schema, needs: [] },
      ...{ name: `${schema}.${name}`, text: "", create: "", drop: "" },
    }));
    this.all = new Map([...unread, ...dumped].map((it) => [it.key, it]));
    for (const { kind, host, needs } of dumped) {
      if (kind !== "SEQUENCE OWNED BY") continue;
      const table = needs.find((key) => key.startsWith("table "));
      this.#tablesOfSequences.set(host!, table);
    }
  }

  /** The key, and then the keys of all that the object is a part of. */
  lineOf(key: string): string[] {
    const { host, parent } = this.all.get(key) ?? {};
    const next = key.endsWith(` ${publicSchema}`)
      ? publicSchema
      : host ?? parent ?? this.#tablesOfSequences.get(key);
    return [key, ...next ? this.lineOf(next) : []];
  }

  wholeOf(key: string): string {
    return this.lineOf(key).at(-1)!;
  }

  /** Undefined for an extension, an event trigger, a cast, and grants on objects that no dump has. */
  ownerOf(key: string): string | undefined {
    const whole = this.wholeOf(key), object = this.all.get(whole);
    return object?.kind === "DEFAULT ACL"
      ? object.roles![0]
      : this.all.get(`owner of ${whole}`)?.text;
  }
}

/** The key without the kind: "public.orders". */
export function labelOf({ key, kind }: SchemaObject): string {
  return key.slice(kind.length + 1);
}
