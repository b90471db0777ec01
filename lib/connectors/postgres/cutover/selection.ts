/**
 * Decides which objects of the source are the application's: all in the schemas of the pipeline's tables, all
 * that its roles own, and what those objects need. The rest is a provider's, and stays behind.
 */
import { isLeftOut, leaveOutFlags } from "../../shared/cutover/leave_out.ts";
import type { MoveSettings, Obstacle } from "../../shared/cutover/move.ts";
import {
  type DatabaseObjects,
  labelOf,
  publicSchema,
} from "./database_objects.ts";
import {
  type ExtensionMember,
  extensionObstacle,
  ExtensionUses,
} from "./extension_uses.ts";
import { withMembers } from "./roles.ts";
import { lastName, namePattern, plainName } from "./schema/sql_text.ts";
import { databaseOwner, type SchemaObject } from "./schema/types.ts";

export interface Choices extends MoveSettings {
  readonly source: DatabaseObjects;
  readonly target: DatabaseObjects;
  /** The keys of the tables that the pipeline names. */
  readonly tables: ReadonlySet<string>;
  /** The keys of the extensions that the target lacks, and that its user cannot create. */
  readonly refused: ReadonlySet<string>;
  readonly members: readonly ExtensionMember[];
}

const settingOfRole = new RegExp(`^ALTER ROLE (${namePattern})`);

export class Selection {
  /** The objects of the source that stay behind, by their keys. */
  readonly leftOut = new Map<string, SchemaObject>();
  /** The roles that the target must have. */
  readonly roles: ReadonlySet<string>;
  /** True if the schema "public" keeps its owner and grants, because a provider has it on one side. */
  readonly keepsPublic: boolean;
  readonly obstacles: Obstacle[] = [];
  readonly warnings: string[] = [];
  /** The roles with a right on a table of the pipeline. */
  readonly #holders: ReadonlySet<string>;
  readonly #schemas: ReadonlySet<string>;
  readonly #uses: ExtensionUses;

  constructor(readonly choices: Choices) {
    const { source, target, tables } = choices;
    const objects = [...source.all.values()];
    const parts = objects.filter(({ host }) => tables.has(host!));
    const owners = parts.map(({ key }) => source.ownerOf(key));
    this.#holders = this.#rolesOf(parts);
    this.#schemas = new Set(["public", ...parts.map(({ schema }) => schema)]);
    this.keepsPublic = !target.catalog.isSuperuser &&
      [source, target].some(({ catalog: { publicOwner } }) =>
        ![target.catalog.user, ...owners].includes(publicOwner)
      );
    for (const object of objects) {
      if (this.#staysBehind(object.key)) this.leftOut.set(object.key, object);
    }
    const moves = (key: string) => !this.leftOut.has(key);
    this.#uses = new ExtensionUses(choices.members, objects, moves);
    this.#takeNeeds(objects);
    this.#requireExtensions(objects.filter(({ key }) => moves(key)));
    this.roles = this.#rolesOf(objects.filter((it) => this.#asksForRoles(it)));
    for (const object of objects) {
      if (this.#isOfOtherRole(object)) this.leftOut.set(object.key, object);
    }
    this.#list(objects);
  }

  /** The relations and the whole schemas that stay behind: "public.logs", "auth". */
  get relations(): string[] {
    const { leftOut } = this, { all } = this.choices.source;
    const used = new Set(
      all.values().filter(({ key }) => !leftOut.has(key)).map(({ schema }) =>
        schema
      ),
    );
    return leftOut.values()
      .filter(({ kind }) =>
        /^(SCHEMA|TABLE|SEQUENCE|MATERIALIZED VIEW)$/.test(kind)
      )
      .map(labelOf).filter((name) => !used.has(name)).toArray();
  }

  /** True if the user has named the object, or something that it is a part of. */
  isWaived(key: string): boolean {
    const { source, leaveOut } = this.choices;
    return [...source.lineOf(key), `schema ${source.all.get(key)?.schema}`]
      .some((each) => source.all.has(each) && isLeftOut(leaveOut, each));
  }

  /** False for an object of the target that is its provider's, or that the source leaves out. */
  isCompared(key: string): boolean {
    const { source, target } = this.choices, line = target.lineOf(key);
    if (source.all.has(key)) return !this.leftOut.has(key);
    if (line.includes(publicSchema)) return !this.keepsPublic;
    const owner = target.ownerOf(key);
    return !line.some((each) => this.leftOut.has(each)) &&
      (owner
        ? this.#canActAs(owner)
        : !this.#isFixedGrant(target.all.get(key)));
  }

  /** True if grants to this role move. */
  readonly hasRole = (role: string): boolean =>
    this.roles.has(role) ||
    this.choices.target.catalog.roles.has(role) && this.#isAllowed(role);

  #staysBehind(part: string): boolean {
    const { source, target, refused } = this.choices;
    const key = source.wholeOf(part), object = source.all.get(key);
    if (this.isWaived(part)) return true;
    if (key === publicSchema) return this.keepsPublic;
    if (!object) return false;
    const { kind, create, needs } = object, owner = source.ownerOf(key);
    const schema = kind === "SCHEMA" ? labelOf(object) : object.schema;
    if (!create || refused.has(key) || this.#isFixedGrant(object)) return true;
    if (kind === "DEFAULT ACL") {
      return !this.#holders.has(owner!) && !this.#canActAs(owner!) ||
        !this.#isAllowed(owner!) || this.#staysBehind(`schema ${schema}`) &&
          schema !== "public";
    }
    if (owner) return !this.#isOurs(owner) && !this.#schemas.has(schema);
    // A provider can have put the same extension into another schema.
    const isElsewhere = kind === "EXTENSION" && !target.catalog.isSuperuser &&
      (target.all.get(key) ?? object).text !== object.text;
    return isElsewhere ||
      needs.some((each) =>
        each !== publicSchema && this.#staysBehind(each) ||
        kind === "EVENT TRIGGER" && source.ownerOf(each) &&
          !this.#isOurs(source.ownerOf(each))
      );
  }

  /** Takes what builds on the application's objects, and what they need. A table has rows, so it is only named. */
  #takeNeeds(objects: readonly SchemaObject[]): void {
    const { source, target, refused } = this.choices, { leftOut } = this;
    const partsOf = Map.groupBy(objects, ({ key }) => source.wholeOf(key));
    const byName = Map.groupBy(
      leftOut.values().filter(({ key }) => partsOf.has(key)),
      ({ name }) => name.replace(/"|\(.*/gs, ""),
    );
    const taken = objects.filter(({ key }) => !leftOut.has(key));
    const take = (key: string) => {
      for (const part of partsOf.get(key) ?? [source.all.get(key)!]) {
        if (!this.isWaived(part.key) && leftOut.delete(part.key)) {
          taken.push(part);
        }
      }
    };
    const isOwn = (key: string) =>
      !key.startsWith("schema ") && !leftOut.has(key) &&
      this.#holders.has(source.ownerOf(key)!);
    leftOut.values().filter(({ kind, needs }) =>
      !/^(PUBLICATION|ACL|OWNER)/.test(kind) && needs.some(isOwn)
    ).toArray().forEach(({ key }) => take(key));
    for (const object of taken) {
      const { key, kind, create, needs } = object;
      for (const { extension } of this.#uses.missedBy(object)) {
        const canCreate = !refused.has(extension) && !target.all.has(extension);
        if (canCreate && this.#isUsed(key, taken)) take(extension);
      }
      // No dump knows what the body of a function needs, or what needs a table that it has skipped.
      const names = kind === "COMMENT" ? "" : create.replaceAll('"', "");
      const named = (names.match(/\b\w+\.\w+/g) ?? [])
        .flatMap((name) => byName.get(name) ?? []).map((it) => it.key);
      const wholes = [...needs, ...named].filter((each) =>
        leftOut.has(each) && !each.startsWith("owner of ")
      ).map((each) => this.isWaived(each) ? each : source.wholeOf(each));
      for (const need of new Set(wholes)) {
        if (need === publicSchema) continue;
        const isThere = target.all.has(need), isTable = /^table /.test(need);
        const reason = `It needs the ${need}, which is left out`;
        if (!isTable && !this.isWaived(need)) {
          const owner = target.ownerOf(need);
          if (!owner || this.#canActAs(owner)) take(need);
        } else if (!isThere && !/^(FUNCTION|PROCEDURE)$/.test(kind)) {
          this.obstacles.push({
            object: key,
            reason: `${reason}. Move that too, or add ${leaveOutFlags([key])}`,
          });
        } else if (!isThere || isTable) {
          this.warnings.push(`The ${key} may not work. ${reason}`);
        }
      }
    }
  }

  /** The server creates a routine without a look at its body, so only the application's call would fail. */
  #requireExtensions(moved: readonly SchemaObject[]): void {
    const { source, target } = this.choices;
    for (const routine of moved) {
      for (const member of this.#uses.missedBy(routine)) {
        const { extension } = member;
        if (this.isWaived(extension) || !this.#isUsed(routine.key, moved)) {
          this.warnings.push(
            `The ${routine.key} may not work. It needs the ${extension}, which is left out`,
          );
        } else if (!this.obstacles.some((it) => it.object === extension)) {
          this.obstacles.push(
            extensionObstacle(routine.key, member, source, target),
          );
        }
      }
    }
  }

  /** False for a routine of another role that moves only because it lies in a schema of the application. */
  #isUsed(routine: string, moved: readonly SchemaObject[]): boolean {
    const { source } = this.choices;
    const isOurs = (key: string) => this.#isOurs(source.ownerOf(key));
    const call = `${lastName(source.all.get(routine)!.name.split("(")[0]!)}(`;
    return isOurs(routine) ||
      moved.some(({ key, create }) => create.includes(call) && isOurs(key));
  }

  /** Providers give their roles rights on "public" and on the server's objects. Such a right asks for no role. */
  #asksForRoles({ key, kind }: SchemaObject): boolean {
    const { source } = this.choices, owner = source.ownerOf(key);
    return !this.leftOut.has(key) && key !== databaseOwner &&
      source.wholeOf(key) !== publicSchema &&
      (kind === "DEFAULT ACL"
        ? this.#holders.has(owner!)
        : this.#isOurs(owner));
  }

  #isOfOtherRole({ kind, text }: SchemaObject): boolean {
    if (kind === "OWNER") {
      return !this.roles.has(text) &&
        !(this.hasRole(text) && this.#canActAs(text));
    }
    const role = settingOfRole.exec(text)?.[1];
    return role !== undefined && !this.hasRole(plainName(role));
  }

  /** A part of something that stays behind is not named. */
  #list(objects: readonly SchemaObject[]): void {
    const { source, hasOwners, leaveOut } = this.choices, { leftOut } = this;
    const keys = leftOut.values().filter(({ key, kind, schema }) =>
      ![...source.lineOf(key).slice(1), `schema ${schema}`]
        .some((each) => leftOut.has(each)) &&
      (hasOwners || !/ACL|OWNER/.test(kind)) && key !== databaseOwner
    ).map(({ key }) => key);
    const roles = new Set(objects.flatMap(({ roles = [] }) => roles)).values()
      .filter((role) => hasOwners && !this.hasRole(role));
    const names = [...keys, ...roles.map((role) => `role ${role}`)];
    const groups = Map.groupBy(
      names,
      (name) =>
        isLeftOut(leaveOut, name)
          ? "Left out by --leave-out"
          : this.choices.refused.has(name)
          ? "Left out, because the target's user cannot create them. A query that uses them will fail"
          : "Left out, because they seem to be a provider's",
    );
    for (const [start, names] of groups) {
      this.warnings.push(`${start}: ${names.join(", ")}`);
    }
  }

  /** A superuser takes everything. */
  #isOurs(role: string | undefined): boolean {
    const { source, target } = this.choices;
    return role !== undefined && this.#isAllowed(role) &&
      (this.#holders.has(role) || target.catalog.isSuperuser ||
        this.#canActAs(role) || !!source.catalog.roles.get(role)?.isUsable);
  }

  /** Only a superuser can grant rights on the objects of the server, or of an extension. */
  #isFixedGrant(object: SchemaObject | undefined): boolean {
    return object?.kind === "ACL" && !this.choices.target.catalog.isSuperuser;
  }

  #canActAs(role: string): boolean {
    return Boolean(this.choices.target.catalog.roles.get(role)?.isUsable);
  }

  #isAllowed(role: string): boolean {
    return !isLeftOut(this.choices.leaveOut, `role ${role}`);
  }

  #rolesOf(objects: readonly SchemaObject[]): Set<string> {
    return withMembers(
      objects.flatMap(({ roles = [] }) => roles),
      this.choices.source.catalog,
      (role) => this.#isAllowed(role),
    );
  }
}
