// Pure
/**
 * Finds the steps that give the target the source's schema. An object that differs is dropped with all that
 * needs it, and created again. A table is moved aside instead, and its rows go into the new one. Each step
 * leaves the mirror its tables with their rows and keys, so a run can end after any step.
 */
import {
  addedColumns,
  alteration,
  extraColumns,
  refill,
  renaming,
  rowsOf,
  unnamed,
} from "./alterations.ts";
import { inheritedTables, isRowKey, primaryKeyOf } from "./links.ts";
import { lastName, plainName, schemaName } from "./sql_text.ts";
import type { SchemaObject, Step } from "./types.ts";

export interface Schemas {
  readonly wanted: readonly SchemaObject[];
  readonly found: readonly SchemaObject[];
  /** The keys of the target's objects that must stay. */
  readonly foreign: ReadonlySet<string>;
  /** The keys of objects that are equal, although their texts differ. */
  readonly respelled: ReadonlySet<string>;
  /** The names of the tables and types in the schema "conveyor". */
  readonly taken: ReadonlySet<string>;
  /** The role that runs the steps. */
  readonly user: string;
}

/** These parts go with their host, so they need no statement then. */
const passiveKinds =
  /^(COMMENT|ACL|OWNER|SECURITY LABEL|NOT NULL|SETTING|ROW SECURITY|(TABLE|INDEX) ATTACH)$/;

export function schemaSteps(schemas: Schemas): Step[] {
  return new Planner(schemas).plan();
}

interface Draft {
  readonly statements: string[];
  readonly creates: string[];
  readonly discards: SchemaObject[];
  readonly alters: SchemaObject[];
  readonly keeps: string[];
  /** The tables that are moved aside, with their new names. */
  readonly aside: Map<SchemaObject, string>;
  /** The keys of the tables that have lost the key of their rows. */
  readonly keyless: Set<string>;
}

class Planner {
  readonly #schemas: Schemas;
  readonly #wanted: ReadonlyMap<string, SchemaObject>;
  /** The wanted objects by their hosts, and those of partitions by their parents. */
  readonly #parts: ReadonlyMap<string | undefined, SchemaObject[]>;
  readonly #children: ReadonlyMap<string | undefined, SchemaObject[]>;
  /** What the target has after the steps so far. */
  readonly #present = new Map<string, SchemaObject>();
  readonly #dependents = new Map<string, Set<string>>();
  /** The wanted objects that are present and equal, or in work. */
  readonly #settled = new Set<string>();
  readonly #taken: Set<string>;
  readonly #steps: Step[] = [];
  #draft!: Draft;

  constructor(schemas: Schemas) {
    const { wanted, found, taken } = this.#schemas = schemas;
    this.#wanted = new Map(wanted.map((each) => [each.key, each]));
    this.#parts = Map.groupBy(wanted, ({ host }) => host);
    this.#children = Map.groupBy(wanted, ({ parent }) => parent);
    this.#taken = new Set(taken);
    for (const object of found) this.#note(object);
  }

  plan(): Step[] {
    const { wanted, found, foreign } = this.#schemas;
    // A column gets no default while it is an identity, whatever name its sequence has.
    const extras = found.filter(({ key, kind, host }) =>
      this.#wanted.has(key)
        ? kind === "SEQUENCE" && host !== this.#wanted.get(key)!.host
        : !foreign.has(key)
    );
    const renames = this.#renames(extras), renamed = new Set(renames.values());
    const gone = extras.filter((each) => !renamed.has(each));
    const remove = (object: SchemaObject) =>
      this.#step(object, "extra", () => this.#remove(object));
    // A type can go only after its tables have changed, and a table that is built again takes its parts along.
    const isFirst = ({ kind, name, host = "" }: SchemaObject) =>
      /^(TYPE|DOMAIN|COLLATION|SCHEMA)$/.test(kind)
        ? wanted.some((each) => each.name === name)
        : !passiveKinds.test(kind) || !this.#willBeRebuilt(host);
    gone.filter((each) => isFirst(each) && !isRowKey(each)).forEach(remove);
    for (const [object, old] of renames) {
      this.#step(object, "different", () => this.#rename(old, object));
    }
    gone.filter(isRowKey).forEach(remove);
    const ensureAll = (isLate: boolean) => {
      for (const object of wanted) {
        if (Boolean(object.isLate) !== isLate) continue;
        const state = this.#present.has(object.key) ? "different" : "missing";
        this.#step(object, state, () => this.#ensure(object), isLate);
      }
    };
    ensureAll(false);
    gone.filter(({ key }) => !this.#wanted.has(key)).forEach(remove);
    // A step can drop an object that an earlier one has found equal.
    ensureAll(false);
    ensureAll(true);
    return this.#steps;
  }

  #willBeRebuilt(key: string): boolean {
    const found = this.#present.get(key), wanted = this.#wanted.get(key);
    return found?.kind === "TABLE" && wanted !== undefined &&
      found.text !== wanted.text && !addedColumns(found, wanted);
  }

  /** For each missing index or constraint, an extra one with the same definition. */
  #renames(extras: readonly SchemaObject[]): Map<SchemaObject, SchemaObject> {
    const spare = Map.groupBy(extras, unnamed);
    spare.delete(undefined);
    return new Map(this.#schemas.wanted.flatMap((object) => {
      if (this.#present.has(object.key)) return [];
      const old = spare.get(unnamed(object))?.shift();
      return old ? [[object, old] as const] : [];
    }));
  }

  #step(
    { key }: SchemaObject,
    state: Step["state"],
    work: () => void,
    isLate = false,
  ): void {
    const { aside, keyless, ...step } = this.#draft = {
      ...{ statements: [], creates: [], discards: [], alters: [], keeps: [] },
      aside: new Map(),
      keyless: new Set(),
    } as Draft;
    work();
    const old: string[] = [];
    for (const [table, name] of aside) {
      if (this.#replace(table, name)) old.push(name);
    }
    if (old.length > 0) this.#run(`DROP TABLE ${old.join(", ")}`);
    for (const table of keyless) {
      this.#parts.get(table)?.filter(isRowKey)
        .forEach((each) => this.#ensureFamily(each));
    }
    if (step.statements.length === 0) return;
    this.#steps.push({ key, state, isLate, ...step });
  }

  #ensure(object: SchemaObject): void {
    const { key, kind, text } = object;
    if (this.#settled.has(key)) return;
    this.#settled.add(key);
    this.#ensureNeeds(object);
    const found = this.#present.get(key);
    const isEqual = found &&
      (found.text === text || this.#schemas.respelled.has(key));
    if (isEqual) return;
    if (found && this.#alter(found, object)) return this.#note(object);
    if (found) this.#remove(found);
    if (this.#isOfNestedDomain(object)) {
      this.#remove(this.#present.get(object.host!)!);
    }
    const parts = this.#parts.get(key) ?? [];
    const inline = parts.filter(({ isInline }) => isInline);
    this.#settled.add(key);
    // The removal may have taken a host or a parent along.
    for (const each of [object, ...inline]) this.#ensureNeeds(each);
    if (this.#present.has(key)) return;
    if (kind === "TABLE ATTACH") this.#beforeAttach(key.replace(" attach", ""));
    this.#run(object.create);
    const own = parts.filter((part) =>
      part.kind === "OWNER" && part.text === this.#schemas.user &&
      kind !== "OWNER"
    );
    for (const each of [object, ...inline, ...own]) {
      this.#note(each);
      this.#settled.add(each.key);
      this.#draft.creates.push(each.key);
    }
  }

  /** The server adds no rule to a domain that is inside another type. */
  #isOfNestedDomain({ kind, host = "" }: SchemaObject): boolean {
    const domain = this.#present.get(host);
    return domain?.kind === "DOMAIN" &&
      /^(CHECK CONSTRAINT|NOT NULL)$/.test(kind) &&
      !this.#draft.creates.includes(host) &&
      this.#dependentsOf(domain).some(({ kind, columns }) =>
        kind === "TYPE" || kind === "DOMAIN" ||
        columns?.some(({ type }) => type === `${domain.name}[]`)
      );
  }

  #ensureNeeds({ needs }: SchemaObject): void {
    for (const key of needs) {
      const other = this.#wanted.get(key);
      if (other) this.#ensure(other);
    }
  }

  /** Ensures a table or an index, and those of its partitions. */
  #ensureFamily(object: SchemaObject): void {
    this.#ensure(object);
    for (const child of this.#children.get(object.key) ?? []) {
      this.#ensureFamily(child);
    }
    for (const part of this.#parts.get(object.key) ?? []) {
      if (part.kind.endsWith(" ATTACH")) this.#ensure(part);
    }
  }

  /** The server would give a partition the indexes of its table under names of its own. */
  #beforeAttach(partition: string): void {
    for (const part of this.#parts.get(partition) ?? []) {
      if (part.kind === "TABLE ATTACH") this.#ensure(part);
      if (!this.#present.has(part.parent ?? "")) continue;
      this.#ensure(part);
      this.#children.get(part.key)?.forEach((it) => this.#ensureFamily(it));
    }
  }

  /** Returns false if the object cannot be changed in place. */
  #alter(found: SchemaObject, wanted: SchemaObject): boolean {
    if (wanted.kind !== "TABLE") {
      const statement = alteration(found, wanted);
      if (statement) this.#run(statement);
      if (statement) this.#draft.creates.push(wanted.key);
      return statement !== undefined;
    }
    const added = addedColumns(found, wanted);
    if (!added) return false;
    const extras = extraColumns(found, wanted);
    // The server would refuse to drop a column that one of these uses, or drop them with it.
    for (const other of extras.length > 0 ? this.#dependentsOf(found) : []) {
      const isOutdated = this.#wanted.get(other.key)?.text !== other.text;
      if (isOutdated && !/^(TABLE|NOT NULL|OWNER)$/.test(other.kind)) {
        this.#remove(other);
      }
    }
    this.#draft.alters.push(found);
    this.#keepColumns(found, found.name, wanted);
    const changes = [
      ...extras.map(({ name }) => `DROP COLUMN ${name}`),
      ...added.map(({ definition }) => `ADD COLUMN ${definition}`),
    ];
    this.#run(`ALTER TABLE ${found.name} ${changes.join(", ")}`);
    return true;
  }

  #rename(found: SchemaObject, wanted: SchemaObject): void {
    if (!this.#present.delete(found.key)) return;
    this.#run(renaming(found, wanted));
    this.#note(wanted);
    for (const { key } of this.#dependentsOf(found)) this.#depend(key, wanted);
  }

  #remove(object: SchemaObject): void {
    const { key, kind, host = "", parent = "", drop } = object;
    const present = this.#present;
    if (!present.has(key) || this.#schemas.foreign.has(key)) return;
    const carrier = present.get(parent) ??
      (drop === undefined ? present.get(host) : undefined);
    if (carrier) return this.#remove(carrier);
    present.delete(key);
    this.#settled.delete(key);
    for (const other of this.#dependentsOf(object)) this.#remove(other);
    if (isRowKey(object)) this.#draft.keyless.add(host);
    if (kind === "TABLE") {
      if (!parent) this.#draft.alters.push(object);
      this.#draft.aside.set(object, this.#moveAside(object));
    } else if (kind === "TYPE" || kind === "DOMAIN") this.#removeType(object);
    else if (
      drop && !parent &&
      (!passiveKinds.test(kind) || present.has(host) || !host)
    ) {
      this.#run(drop);
      if (!this.#wanted.has(key)) this.#draft.discards.push(object);
    }
  }

  /** Tables that were set aside can still have the type. A range cannot move, because its functions would stay. */
  #removeType(type: SchemaObject): void {
    const [multirange] =
      /(?<=multirange_type_name = )[^,\n]+/.exec(type.create) ?? [];
    if (!multirange) return void this.#moveAside(type);
    for (const [{ columns, parent }, name] of this.#draft.aside) {
      for (const column of parent ? [] : columns!) {
        if (![type.name, multirange].includes(column.type.replace("[]", ""))) {
          continue;
        }
        this.#run(`ALTER TABLE ${name} ALTER COLUMN ${column.name} TYPE text`);
      }
    }
    this.#run(type.drop!);
  }

  /** Returns the new name. */
  #moveAside({ kind, name }: SchemaObject): string {
    const free = this.#freeName(name);
    this.#run(`ALTER ${kind} ${name} RENAME TO ${free}`);
    this.#run(`ALTER ${kind} ${schemaName(name)}.${free} SET SCHEMA conveyor`);
    return `conveyor.${free}`;
  }

  /** Builds the table that takes the place of an old one. Returns true if the old one can then be dropped. */
  #replace(old: SchemaObject, name: string): boolean {
    // A partition shares the fate of its table.
    if (old.parent) return false;
    const wanted = this.#wanted.get(old.key);
    if (!wanted || wanted.parent) {
      this.#keepTable(old, name);
      return false;
    }
    this.#ensureFamily(wanted);
    this.#run(refill(old, name, wanted));
    this.#keepColumns(old, name, wanted);
    this.#run(`ANALYZE ${wanted.name}`);
    return true;
  }

  /** Queries of the tables from which it inherits would show its rows. */
  #keepTable(old: SchemaObject, name: string): void {
    const { aside, keeps } = this.#draft;
    keeps.push(name);
    for (const parent of inheritedTables(old)) {
      const moved = aside.entries().find(([{ name }]) => name === parent);
      this.#run(`ALTER TABLE ${name} NO INHERIT ${moved?.[1] ?? parent}`);
    }
  }

  #keepColumns(old: SchemaObject, name: string, wanted: SchemaObject): void {
    const columns = extraColumns(old, wanted).map(({ name }) => name).join(
      ", ",
    );
    if (!columns) return;
    const key = this.#parts.get(wanted.key)?.flatMap(primaryKeyOf) ?? [];
    const hasKey = key.length > 0 &&
      key.every((each) => old.columns!.some(({ name }) => name === each));
    const kept = `conveyor.${this.#freeName(old.name)}`;
    this.#draft.keeps.push(kept);
    this.#run(
      `CREATE TABLE ${kept} AS SELECT ${
        hasKey ? `${key.join(", ")}, ${columns}` : "*"
      } FROM ${rowsOf(old, name)} WHERE num_nonnulls(${columns}) > 0`,
    );
  }

  #freeName(name: string): string {
    return keptName(plainName(lastName(name)), this.#taken);
  }

  #note(object: SchemaObject): void {
    this.#present.set(object.key, object);
    for (const key of object.needs) this.#depend(object.key, { key });
  }

  #depend(key: string, on: Pick<SchemaObject, "key">): void {
    const keys = this.#dependents.get(on.key) ?? new Set();
    this.#dependents.set(on.key, keys.add(key));
  }

  /** The present objects that need this one, the latest first. */
  #dependentsOf({ key }: SchemaObject): SchemaObject[] {
    return [...this.#dependents.get(key) ?? []].reverse()
      .flatMap((each) => this.#present.get(each) ?? []);
  }

  #run(statement: string): void {
    this.#draft.statements.push(statement);
  }
}

/** Takes a name in the schema "conveyor" that needs no quotes. */
export function keptName(name: string, taken: Set<string>): string {
  const start = `kept_${name.toLowerCase().replace(/\W/g, "_").slice(0, 48)}`;
  let count = 1;
  while (taken.has(`${start}_${count}`)) count++;
  taken.add(`${start}_${count}`);
  return `${start}_${count}`;
}
