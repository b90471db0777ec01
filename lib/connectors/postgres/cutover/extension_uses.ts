/** Finds the extensions that a routine would miss at the target. */
import { leaveOutFlags } from "../../shared/cutover/leave_out.ts";
import type { Obstacle } from "../../shared/cutover/move.ts";
import { type DatabaseObjects, labelOf } from "./database_objects.ts";
import { type RoutineUse, routineUses } from "./schema/routine_uses.ts";
import { quotedName } from "./schema/sql_text.ts";
import type { SchemaObject } from "./schema/types.ts";

/** An object that an extension has at the source. */
export interface ExtensionMember extends RoutineUse {
  /** The key of the extension. */
  readonly extension: string;
  readonly schema: string;
  /** The schemas in which the target has such an object with this name. */
  readonly atTarget: readonly string[];
}

export class ExtensionUses {
  readonly #members: ReadonlyMap<string, ExtensionMember[]>;
  /** The objects of the source's dump, by their names without schemas and arguments. */
  readonly #dumped: ReadonlyMap<string, SchemaObject[]>;

  /** `moves` says whether the object with this key goes to the target. */
  constructor(
    members: readonly ExtensionMember[],
    objects: readonly SchemaObject[],
    readonly moves: (key: string) => boolean,
  ) {
    this.#members = Map.groupBy(members, ({ name }) => name);
    this.#dumped = Map.groupBy(
      objects.filter(({ host }) => !host),
      (it) => labelOf(it).slice(it.schema.length + 1).replace(/\(.*/s, ""),
    );
  }

  /** One member for each such extension. A name counts only if nothing at the target will have it. */
  missedBy({ kind, create }: SchemaObject): ExtensionMember[] {
    if (this.#members.size === 0 || !/^(FUNCTION|PROCEDURE)$/.test(kind)) {
      return [];
    }
    const missed = routineUses(create).flatMap((use) => this.#missed(use));
    return [...new Map(missed.map((it) => [it.extension, it])).values()];
  }

  #missed({ kind, schema, name }: RoutineUse): ExtensionMember[] {
    const isMeant = (other: string) => schema === undefined || other === schema;
    const members = (this.#members.get(name) ?? [])
      .filter((it) => it.kind === kind && isMeant(it.schema));
    const isThere =
      members.some((it) =>
        this.moves(it.extension) || it.atTarget.some(isMeant)
      ) ||
      this.#dumped.get(name)?.some((it) =>
        isMeant(it.schema) && this.moves(it.key)
      );
    return isThere ? [] : members;
  }
}

/** For an extension that the target's user cannot create, or that the target has in another form. */
export function extensionObstacle(
  routine: string,
  { extension, kind, schema, name }: ExtensionMember,
  source: DatabaseObjects,
  target: DatabaseObjects,
): Obstacle {
  const use = `The ${routine} uses its ${kind} ${schema}.${name}`;
  const waiver = `To go on without it, add ${leaveOutFlags([extension])}`;
  if (target.all.has(extension)) {
    const reason =
      `${use}, which the target lacks. Give the extension the source's schema and version. ${waiver}`;
    return { object: extension, reason };
  }
  const { create, needs } = source.all.get(extension)!;
  const schemas = needs
    .filter((key) => /^schema (?!public$)/.test(key) && !target.all.has(key))
    .map((key) =>
      `CREATE SCHEMA IF NOT EXISTS ${source.all.get(key)!.name} AUTHORIZATION ${
        quotedName(target.catalog.user)
      };`
    );
  const usage = schemas.length > 0
    ? ", and give the application USAGE on its schema"
    : "";
  return {
    object: extension,
    reason:
      `${use}, and the target's user cannot create the extension. An administrator must install it${usage}. ${waiver}`,
    statement: [...schemas, `${create} CASCADE;`].join("\n"),
  };
}
