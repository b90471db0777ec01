/**
 * The tables on which some kinds of migration run: a table `$t` with the key `id`, and `$n_notes`, which
 * refers to it. The kinds are written as Rails, Django, Prisma and Alembic write them.
 */
import type { Random } from "../../../../lib/base/random.ts";
import { columnKinds } from "./column_kinds.ts";
import { tableKinds } from "./table_kinds.ts";
import { typeKinds } from "./type_kinds.ts";

/** In each text, `$t` is the table, `$n` starts the other names of the scene, and `$some` picks a few rows. */
export interface Kind {
  /** Runs before the table is created. */
  readonly types?: string;
  /** `value` is SQL with the number `n` of the row. */
  readonly column?: readonly [name: string, definition: string, value: string];
  /** Runs when the table has its rows, before the mirror starts. */
  readonly setup?: string;
  /** Each is a transaction. */
  readonly steps: readonly string[];
  /** The name of `$t` after the steps. */
  readonly newName?: string;
}

export type Kinds = Readonly<Record<string, Kind>>;

const sharingKinds: Kinds = { ...columnKinds, ...typeKinds };
export const kinds: Kinds = { ...sharingKinds, ...tableKinds };

/**
 * `trial.churn` changes, deletes or brings back a row of each table of a scene, whatever columns these
 * have by now. It skips a change that a constraint refuses.
 */
export const churnSql = `
  create schema trial;
  create unlogged table trial.removed (id oid, fields jsonb);
  create function trial.churn(scene text, seed int) returns void language plpgsql as $$
  declare t regclass; one text; free text;
  begin
    for t in select oid from pg_class where relname ~ ('^' || scene || '(_|$)')
      and relnamespace = 'public'::regnamespace and relkind in ('r', 'p') and not relispartition
    loop begin
      one := format('(tableoid, ctid) = (select tableoid, ctid from %s order by md5(ctid::text || %s) limit 1)', t, seed);
      select string_agg(quote_ident(attname), ',') filter (where seed % 3 = 1 or attidentity = '' and not exists(
          select from pg_index where indrelid = t and indisunique and attnum = any(indkey)))
        into free from pg_attribute where attrelid = t and attnum > 0 and not attisdropped and attgenerated = '';
      if seed % 3 = 0 then
        execute format('with gone as (delete from %s where %s returning *)
          insert into trial.removed select $1, to_jsonb(gone) from gone', t, one) using t;
      elsif seed % 3 = 1 then
        execute format('with back as (delete from trial.removed where ctid = (
            select ctid from trial.removed where id = $1 order by md5(ctid::text || %s) limit 1) returning fields)
          insert into %s (%s) overriding system value
          select %3$s from (select (jsonb_populate_record(null::%2$s, fields)).* from back) r', seed, t, free) using t;
      elsif free is not null then
        execute format('update %s set (%s) = (select %2$s from %1$s order by md5(%3$s || ctid::text) limit 1) where %4$s',
          t, free, seed, one);
      end if;
    exception when data_exception or integrity_constraint_violation or undefined_table or undefined_column then
    end; end loop;
  end $$`;

export class Scene {
  #table: string;

  constructor(readonly name: string, readonly kindNames: readonly string[]) {
    this.#table = name;
  }

  get setupSql(): string {
    const all = this.kindNames.map((name) => kinds[name]!);
    const columns = all.flatMap(({ column }) => column ? [column] : []);
    const list = (part: (column: readonly string[]) => string): string =>
      columns.map((column) => `, ${part(column)}`).join("");
    return this.#filled([
      ...all.flatMap(({ types }) => types ?? []),
      `create table $t (id serial primary key, name text not null${
        list(([name, definition]) => `${name} ${definition}`)
      })`,
      `insert into $t select n, 'Name ' || n${list(([, , value]) => value!)}
        from generate_series(1, 60) n`,
      `create table $n_notes (
        id int primary key, owner int constraint $n_owner references $t on delete cascade, body text)`,
      "insert into $n_notes select n, n, 'note ' || n from generate_series(1, 40) n",
      ...all.flatMap(({ setup }) => setup ?? []),
    ].join(";\n"));
  }

  /** The transactions of a migration. The later ones of this scene must run after them. */
  migrate(kindName: string): string[] {
    const { steps, newName } = kinds[kindName]!;
    const filled = steps.map((step) => this.#filled(step));
    if (newName) this.#table = this.#filled(newName);
    return filled;
  }

  /** A transaction with an update, a delete or an insert for each table. */
  churn(seed: number): string {
    return `select trial.churn('${this.name}', ${seed})`;
  }

  #filled(text: string): string {
    return text
      .replaceAll("$some", "where ctid in (select ctid from $t limit 3)")
      .replaceAll("$t", this.#table).replaceAll("$n", this.name);
  }
}

const columnKindsInScene = 4;

/** Each scene has several kinds for its columns, and one for its tables. No kind repeats before all were drawn. */
export function drawScenes(random: Random, count: number): Scene[] {
  const shuffled = (names: readonly string[]): string[] =>
    names.map((name) => [random(), name] as const)
      .sort(([a], [b]) => a - b).map(([, name]) => name);
  const deckOf = (from: Kinds): (count: number) => string[] => {
    let left: string[] = [];
    return (count) => {
      if (left.length < count) left = shuffled(Object.keys(from));
      return left.splice(0, count);
    };
  };
  const columns = deckOf(sharingKinds), tables = deckOf(tableKinds);
  return Array.from({ length: count }, (_, at) =>
    new Scene(
      `s${100 + at}`,
      shuffled([...columns(columnKindsInScene), ...tables(1)]),
    ));
}
