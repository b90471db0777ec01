/** Dumps the schemas of both databases, and compares them. */
import type { Obstacle } from "../../../move.ts";
import { mayBeReplica } from "../mirror/ledger.ts";
import { obstaclesOf } from "./obstacles.ts";
import { dumpSchema, requireDumper } from "./pg_dump.ts";
import { schemaObjects } from "./schema/objects.ts";
import { databaseOwner } from "./schema/types.ts";
import {
  type SchemaPair,
  schemaPair,
  type Side,
  sumOf,
} from "./schema_pair.ts";
import {
  serverFacts,
  type SourceRelation,
  type SourceSide,
} from "./source_side.ts";
import type { TargetSide } from "./target_side.ts";

export interface Compared {
  readonly pair: SchemaPair;
  readonly sides: readonly [source: Side, target: Side];
  readonly sourceSum: string;
  readonly obstacles: readonly Obstacle[];
}

export class Dumps {
  readonly #source: SourceSide;
  readonly #target: TargetSide;
  readonly #hasOwners: boolean;
  readonly #closing = new AbortController();
  #checked: Promise<void> | undefined;

  constructor(source: SourceSide, target: TargetSide, hasOwners: boolean) {
    this.#source = source;
    this.#target = target;
    this.#hasOwners = hasOwners;
  }

  /** It changes with each migration, but not with owners, grants or the pipeline's publication. */
  async sourceSum(): Promise<string> {
    return this.#sumOf(await this.#dump(this.#source));
  }

  /** `fresh` has the definitions of the objects that were created since the last comparison. */
  async compare(
    copies: readonly SourceRelation[],
    fresh: ReadonlyMap<string, string>,
  ): Promise<Compared> {
    const from = this.#source, to = this.#target, { mirror } = to;
    const [claims, created, taken, roles, isReplica] = await to.answer(
      Promise.all([
        to.claims(),
        to.created(),
        to.takenNames(),
        to.roles(),
        mayBeReplica(to.sql),
      ]),
    );
    // The source comes last, so that its dump has each migration that the target has.
    const target = await this.#dump(to), source = await this.#dump(from);
    const pair = schemaPair({
      ...{ source, target, created, taken, fresh, isReplica },
      isOwnPublication: this.#isOwnPublication,
      roles: this.#hasOwners
        ? { source: await from.answer(from.roles()), target: roles }
        : undefined,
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
    const rights = {
      user: target.user,
      owner,
      mirror,
      roles,
      claims,
    };
    return {
      pair,
      sides: [source, target],
      sourceSum: this.#sumOf(source),
      obstacles: obstaclesOf(pair.wanted, rights),
    };
  }

  close(): void {
    this.#closing.abort();
  }

  async #dump(side: SourceSide | TargetSide): Promise<Side> {
    const { signal } = this.#closing;
    const factsOf = (each: typeof side) => each.answer(serverFacts(each.sql));
    await (this.#checked ??= Promise.all(
      [this.#source, this.#target].map(factsOf),
    )
      .then((both) =>
        requireDumper(Math.max(...both.map(({ major }) => major)), signal)
      ));
    return {
      ...await factsOf(side),
      entries: await dumpSchema(side.options, signal),
    };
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
