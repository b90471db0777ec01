/** Looks at the target as the application will, inside the transaction of the switch or of its rehearsal. */
import { drawsSql, type SequenceValue } from "../../counters.ts";
import { literal } from "../../mirror/sql_names.ts";
import { identifier } from "../../../shared/sql/clauses.ts";
import type {
  Fitness,
  MoveSettings,
  Obstacle,
} from "../../../shared/cutover/move.ts";
import type { TargetSide, Transaction } from "../target_side.ts";
import { failures } from "../trials.ts";
import { additionWarnings } from "./additions.ts";
import { nameFindings } from "./names.ts";
import { accessOf, ownerWarning } from "./rights.ts";
import {
  type Draw,
  missingSequences,
  type Named,
  namedDraws,
  unsetSequences,
} from "./sequences.ts";
import { readSight, serverPathSql } from "./sight.ts";
import { type Filled, judged, type Scene, type Sight } from "./types.ts";

/** Objects that one transaction gives the application, because each keeps its locks. More take further transactions. */
const cutoverGiftsMax = 100;

/** What a move knows about its application. */
export interface Known {
  readonly filled: readonly Filled[];
  /** Only from PostgreSQL. Its logins are the default roles. */
  readonly source?: Sight;
}

/** Gives the roles what the switch may give, and returns what an operator must mend. */
export type Look = (
  sql: Transaction,
  sequences: readonly SequenceValue[],
) => Promise<readonly Obstacle[]>;

interface Ledger {
  readonly path: string;
  /** Of the database. */
  readonly owner: string;
  readonly isOwnerUsual: boolean;
  readonly isOwnerShut: boolean;
  readonly user: string;
  readonly adopted: readonly string[];
  readonly added: Scene["added"];
  readonly others: readonly string[];
}

/** A provider's administrator may create roles. The tables of other mirrors, and those set aside, are not the application's. */
const ledgerSql = `
  with claims as (
    select target, mirror, state ->> 'isAdopted' = 'true' as adopted, state -> 'added' as added
    from conveyor.mirror_tables left join conveyor.table_states using (id)
    union all select name, '', false, null from conveyor.set_aside where kind = 'table'
  ), keys as (
    select c.oid as id, format('table %s.%s', nspname, relname) as key, mirror = $1 as own, adopted, added
    from claims join pg_class c on c.oid = to_regclass(target) join pg_namespace n on n.oid = relnamespace
  )
  select (${serverPathSql}), current_user as user, rolname as owner,
    rolcanlogin and not rolsuper and not rolcreaterole as "isOwnerUsual",
    exists(select from keys where own and not has_table_privilege(datdba, id, 'insert')) as "isOwnerShut",
    to_json(array(select key from keys where own and adopted)) as adopted,
    (select coalesce(json_object_agg(key, added), '{}') from keys where own and added is not null) as added,
    to_json(array(select key from keys where not own)) as others
  from pg_database join pg_roles r on r.oid = datdba where datname = current_database()`;

/** A column that only owns its sequence gets no numbers. */
const drawnSql = `
  with own as (
    select c.oid, relkind, nspname as schema, relname as name from pg_class c join pg_namespace n on n.oid = relnamespace
    where relkind = 'S' or (nspname, relname) in (select * from json_to_recordset($1::text::json) as given (schema name, name name))
  )
  select schema, name, attname as column, (own.oid, attname) in (select attrelid, attname from (${drawsSql}) draws)
    and (atthasdef or typdefaultbin is not null) as "isDrawn"
  from own left join (pg_attribute join pg_type t on t.oid = atttypid and typcategory = 'N')
    on attrelid = own.oid and attnum > 0 and relkind <> 'S'
  where relkind = 'S' or attname is not null`;

export class Application {
  /** The result of the last look. */
  fitness: Fitness = { roles: [], gifts: [], warnings: [] };

  constructor(readonly target: TargetSide, readonly settings: MoveSettings) {}

  /** Reads `--sequence`. `drawn` has each column that gets its numbers from a sequence, as "public.users.id". */
  async draws(
    filled: readonly Filled[],
  ): Promise<{ draws: Draw[]; drawn: Set<string>; obstacles: Obstacle[] }> {
    const { target, settings: { sequences = [] } } = this;
    const all = await target.answer(
      target.sql.unsafe<(Named & { isDrawn: boolean })[]>(drawnSql, [
        JSON.stringify(filled),
      ]),
    );
    const { draws, obstacles } = namedDraws(sequences, all);
    const drawn = [
      ...all.filter(({ isDrawn }) => isDrawn),
      ...draws.map(({ table, column }) => ({ ...table, column })),
    ].map(({ schema, name, column }) => `${schema}.${name}.${column}`);
    return { draws, drawn: new Set(drawn), obstacles };
  }

  /** A rehearsal tries only the first gifts, and the catalog tells about the rest. */
  async lookFor({ filled, source }: Known, isSeal: boolean): Promise<Look> {
    if (isSeal) await this.#giveAhead();
    const { target, settings: { appRoles = [], hasOwners, leaveOut } } = this;
    const [ledger] = await target.answer(
      target.sql.unsafe<Ledger[]>(ledgerSql, [target.mirror]),
    );
    const { path, owner, isOwnerUsual, isOwnerShut, user, adopted } = ledger!;
    const others = new Set(ledger!.others), isNamed = appRoles.length > 0;
    const usual = source?.logins.map(({ name }) => name) ??
      (hasOwners && isOwnerUsual ? [owner] : []);
    const roles = isNamed ? appRoles : usual.length > 0 ? usual : [user];
    const ownerWarnings = !isNamed && usual.length === 0 && isOwnerShut
      ? [ownerWarning(owner)]
      : [];
    return async (sql, sequences) => {
      const sight = await readSight(sql, roles, path);
      const things = sight.things.filter(({ key }) => !others.has(key));
      const scene: Scene = {
        ...{ source, isNamed, hasOwners, leaveOut },
        mirror: literal(target.mirror),
        target: { ...sight, things },
        filled: new Map(
          filled.map((it) => [`table ${it.schema}.${it.name}`, it]),
        ),
        adopted: new Set(adopted),
        added: ledger!.added,
        set: new Set(sequences.map(({ name }) => name)),
      };
      const logins = roles.flatMap((role) =>
        sight.logins.filter(({ name }) => name === role)
      );
      // A move from PostgreSQL brings the source's owners.
      const heir = source ? undefined : logins.find(({ isHeir }) => isHeir);
      const access = judged(scene).map((login) => accessOf(scene, login, heir));
      const gifts = access.flatMap((it) => it.gifts);
      const findings = [nameFindings(scene), ...access];
      this.fitness = {
        roles: logins.map(({ name }) => name),
        gifts,
        warnings: [
          ...ownerWarnings,
          ...findings.flatMap(({ warnings }) => warnings),
          ...additionWarnings(scene),
        ],
      };
      return [
        ...appRoles.filter((it) => !this.fitness.roles.includes(it)).map(
          (name) => ({
            object: `role ${name}`,
            reason:
              "--app-role names it, and the target lacks it. Give it a password",
            statement: `CREATE ROLE ${identifier(name)} LOGIN;`,
          }),
        ),
        ...missingSequences(scene),
        ...unsetSequences(scene),
        ...findings.flatMap(({ obstacles }) => obstacles),
        ...await give(sql, isSeal ? gifts : gifts.slice(0, cutoverGiftsMax)),
      ];
    };
  }

  /** The mirror keeps its rights, so grants and new owners need not wait for the seal. The seal names a statement that fails. */
  async #giveAhead(): Promise<void> {
    // The seal can still have to create a routine.
    const gifts = this.fitness.gifts
      .filter(({ object }) => !object.includes(" on routine "));
    while (gifts.length > cutoverGiftsMax) {
      const some = gifts.splice(0, cutoverGiftsMax);
      await this.target.answer(this.target.change((sql) => give(sql, some)));
    }
  }
}

function give(sql: Transaction, gifts: Fitness["gifts"]): Promise<Obstacle[]> {
  return failures(sql, gifts.map((it) => ({ ...it, script: it.statement })));
}
