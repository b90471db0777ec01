/** Dumps the schemas of both databases, and compares them. */
import { isLeftOut } from "../../shared/cutover/leave_out.ts";
import type { MoveSettings, Obstacle } from "../../shared/cutover/move.ts";
import { mayBeReplica } from "../mirror/ledger.ts";
import { readCatalog } from "./catalog.ts";
import { DatabaseObjects } from "./database_objects.ts";
import type { ExtensionMember } from "./extension_uses.ts";
import {
  extensionMembers,
  extensionWarnings,
  mayCreateExtension,
  withTargetSchemas,
} from "./extensions.ts";
import { obstaclesOf } from "./obstacles.ts";
import { dumpSchema, requireDumper } from "./pg_dump.ts";
import { compareRoles, publicWarnings, settingWarnings } from "./roles.ts";
import { schemaObjects } from "./schema/objects.ts";
import { databaseOwner } from "./schema/types.ts";
import {
  type SchemaPair,
  schemaPair,
  type Side,
  sumOf,
} from "./schema_pair.ts";
import { Selection } from "./selection.ts";
import type { SourceRelation, SourceSide } from "./source_side.ts";
import type { TargetSide } from "./target_side.ts";

export interface Compared {
  readonly pair: SchemaPair;
  readonly sides: readonly [source: Side, target: Side];
  readonly selection: Selection;
  readonly sourceSum: string;
  readonly warnings: readonly string[];
  readonly obstacles: readonly Obstacle[];
}

export class Dumps {
  readonly #source: SourceSide;
  readonly #target: TargetSide;
  readonly #settings: MoveSettings;
  /** For each extension that was tried, whether the target's user may create it. */
  readonly #tried = new Map<string, boolean>();
  readonly #closing = new AbortController();
  #checked: Promise<void> | undefined;

  constructor(source: SourceSide, target: TargetSide, settings: MoveSettings) {
    this.#source = source;
    this.#target = target;
    this.#settings = settings;
  }

  /** It changes with each migration, but not with owners, grants or the pipeline's publication. */
  async sourceSum(): Promise<string> {
    return this.#sumOf(await this.#dump(this.#source));
  }

  /** `fresh` has the definitions of the objects that were created since the last comparison. */
  async compare(
    tables: readonly Pick<SourceRelation, "schema" | "name">[],
    copies: readonly SourceRelation[],
    fresh: ReadonlyMap<string, string>,
  ): Promise<Compared> {
    const from = this.#source, to = this.#target, { mirror } = to;
    const [claims, created, taken, isReplica] = await to.answer(
      Promise.all([
        to.claims(),
        to.created(),
        to.takenNames(),
        mayBeReplica(to.sql),
      ]),
    );
    // The source comes last, so that its dump has each migration that the target has.
    const target = await this.#dump(to), source = await this.#dump(from);
    const selection = await this.#select(source, target, [
      ...tables,
      ...copies,
    ]);
    const pair = schemaPair({
      ...{ source, target, created, taken, fresh, isReplica, selection },
      isOwnPublication: this.#isOwnPublication,
      copied: new Set(copies.map(tableKey)),
      mirrored: [
        ...claims.filter((claim) => claim.mirror === mirror).map(({ key }) =>
          key
        ),
        ...await to.answer(to.setAside()),
      ],
      ties: await to.answer(to.ties()),
    });
    const owner = pair.found.get(databaseOwner)?.text;
    const { wanted } = pair, { hasOwners, leaveOut } = this.#settings;
    const { roles, keepsPublic, leftOut } = selection;
    const access = hasOwners
      ? compareRoles({ source, target, roles, wanted, keepsPublic, leaveOut })
      : { obstacles: [], steps: [], warnings: settingWarnings(selection) };
    const extensions = source.entries.filter(({ kind, tag }) =>
      kind === "EXTENSION" &&
      (!leftOut.has(`extension ${tag}`) || target.extensions.get(tag)?.owner)
    ).map(({ tag }) => tag);
    return {
      pair: { ...pair, steps: [...access.steps, ...pair.steps] },
      sides: [source, target],
      selection,
      sourceSum: this.#sumOf(source),
      obstacles: [
        ...access.obstacles,
        ...obstaclesOf(wanted, { ...target, owner, mirror, claims }),
        ...selection.obstacles,
      ],
      warnings: [
        ...selection.warnings,
        ...access.warnings,
        ...hasOwners ? publicWarnings(selection) : [],
        ...extensionWarnings(extensions, source, target),
      ],
    };
  }

  close(): void {
    this.#closing.abort();
  }

  async #dump(side: SourceSide | TargetSide): Promise<Side> {
    const { signal } = this.#closing;
    const catalogOf = (each: typeof side) => each.answer(readCatalog(each.sql));
    await (this.#checked ??= Promise.all(
      [this.#source, this.#target].map(catalogOf),
    )
      .then((both) =>
        requireDumper(Math.max(...both.map(({ major }) => major)), signal)
      ));
    const catalog = await catalogOf(side);
    const entries = await dumpSchema(side.options, catalog, signal);
    return { ...catalog, entries };
  }

  async #select(
    source: Side,
    target: Side,
    tables: readonly Pick<SourceRelation, "schema" | "name">[],
  ): Promise<Selection> {
    const to = this.#target, tried = this.#tried, refused = new Set<string>();
    for (const { kind, tag } of source.entries) {
      if (kind !== "EXTENSION" || target.extensions.get(tag)?.owner) continue;
      if (isLeftOut(this.#settings.leaveOut, `extension ${tag}`)) continue;
      if (!tried.has(tag)) {
        tried.set(tag, await to.answer(mayCreateExtension(to.sql, tag)));
      }
      if (!tried.get(tag)) refused.add(`extension ${tag}`);
    }
    const objectsOf = (side: Side) =>
      new DatabaseObjects(
        side,
        schemaObjects(side.entries, {
          database: "",
          namesNotNull: Math.min(source.major, target.major) >= 18,
          isOwnPublication: this.#isOwnPublication,
          countsRole: () => true,
        }),
      );
    return new Selection({
      ...this.#settings,
      source: objectsOf(source),
      target: objectsOf(target),
      tables: new Set(tables.map(tableKey)),
      refused,
      members: await this.#members(source),
    });
  }

  async #members({ entries }: Side): Promise<ExtensionMember[]> {
    if (!entries.some(({ kind }) => kind === "EXTENSION")) return [];
    const from = this.#source;
    const to = this.#target;
    const members = await from.answer(extensionMembers(from.sql));
    return await to.answer(withTargetSchemas(to.sql, members));
  }

  #sumOf({ entries }: Side): string {
    const objects = schemaObjects(entries, {
      database: "",
      namesNotNull: false,
      isOwnPublication: this.#isOwnPublication,
      countsRole: undefined,
    });
    return sumOf(objects.map(({ key, text }) => key + text).sort().join());
  }

  /** Those of other pipelines do not move either, because each belongs to a slot. */
  readonly #isOwnPublication = (name: string): boolean => {
    const { publication, slot } = this.#source.options;
    return name.startsWith("conveyor_") || name === (publication ?? slot);
  };
}

/** The key that a table has among the objects of a schema. */
export function tableKey(
  { schema, name }: Pick<SourceRelation, "schema" | "name">,
): string {
  return `table ${schema}.${name}`;
}
