/**
 * The one description of the columns of a target's table. Each reader names the facts that it needs, and puts the
 * result into its own query. So it needs no further round trip, and pays for no other fact. Some facts are slow, and
 * `defaultSql` can wait for a lock on the table.
 *
 *   const facts = ["name", "isNotNull"] as const;
 *   `select ${describeColumns("c.oid", facts)} as columns from pg_class c`
 *   columns: [{ name: "id", isNotNull: true }, …], each a `ColumnWith<typeof facts>`
 */

interface ColumnFacts {
  readonly name: string;
  /** The name as the server prints it. */
  readonly sql: string;
  readonly number: number;
  readonly comment: string | null;
  /** Quoted for SQL, or `NULL`. */
  readonly commentSql: string;
  /** The type with and without its length or precision, quoted for SQL by the server. */
  readonly type: string;
  readonly bareType: string;
  readonly isNotNull: boolean;
  /** True if a new row needs a value for it. */
  readonly isRequired: boolean;
  readonly isGenerated: boolean;
  readonly isIdentity: boolean;
  readonly isAlwaysIdentity: boolean;
  readonly defaultSql: string | null;
  /** True if the default calls a function such as `nextval` or `random`. */
  readonly hasVolatileDefault: boolean;
  /** True if its identity or its default takes the numbers of a sequence. */
  readonly hasSequence: boolean;
  readonly sequence: ColumnSequence | null;
  /** True if its collation takes different texts as equal. */
  readonly isLoose: boolean;
  /** True if a unique key has only this column. */
  readonly isKey: boolean;
  readonly maySelect: boolean;
  readonly mayInsert: boolean;
  readonly isInView: boolean;
  /** True if a view, a trigger or the like keeps the server from changing its type. */
  readonly isUsed: boolean;
  /** Describes an object that needs the type of the column. A plain index or key takes any type. */
  readonly user: string | null;
}

interface TypeFacts {
  /** The same as `type`, but for a domain or an array of a domain the type behind it. */
  readonly valueType: string;
  /** The same as `bareType`, but for a domain the type behind it. */
  readonly castType: string;
  readonly isEnum: boolean;
  readonly isArray: boolean;
  /** These two also hold for domains and arrays of such types. */
  readonly isText: boolean;
  readonly isTime: boolean;
  /** The function that prints the type or its elements. A domain has that of its base type. */
  readonly output: string;
  /** The letter of `pg_type.typcategory`. */
  readonly category: string;
  readonly hasEmptyLabel: boolean;
  /** True if the server may supply a value, as it may for a domain and in a view. */
  readonly hasDefault: boolean;
}

/** These look through any number of domains. */
interface DomainFacts {
  /** The type without its domains and sizes. A cast to a size would cut a value without an error. */
  readonly plainType: string;
  /** The type without its domains. */
  readonly baseType: string;
  /** Empty unless the type is an enum. */
  readonly labels: readonly string[];
  readonly isDomain: boolean;
}

/** The sequence from which a column gets its default. Its numbers are texts, because they have 64 bits. */
export interface ColumnSequence {
  /** Quoted for SQL. */
  readonly name: string;
  /** As a signed number, which the lock needs. */
  readonly oid: number;
  readonly step: string;
  readonly min: string;
  readonly max: string;
  readonly maySelect: boolean;
  readonly mayUse: boolean;
  readonly mayUpdate: boolean;
}

type Facts = ColumnFacts & TypeFacts & DomainFacts;

export type ColumnWith<Names extends readonly (keyof Facts)[]> = Pick<
  Facts,
  Names[number]
>;

/** A `ColumnSequence` or NULL, for a row of `pg_attribute`. A default that computes with `nextval` has other numbers. */
const sequenceSql = `(
  select json_build_object(
    'name', seqrelid::regclass::text, 'oid', seqrelid::int,
    'step', seqincrement::text, 'min', seqmin::text, 'max', seqmax::text,
    'maySelect', has_sequence_privilege(seqrelid, 'select'),
    'mayUse', has_sequence_privilege(seqrelid, 'usage'),
    'mayUpdate', has_sequence_privilege(seqrelid, 'update'))
  from pg_sequence
  where (atthasdef or attidentity <> '') and atttypid = any('{int2,int4,int8,numeric}'::regtype[]) and seqrelid = (
    select objid from pg_depend
    where classid = 'pg_class'::regclass and refclassid = classid and deptype = 'i'
      and refobjid = attrelid and refobjsubid = attnum
    union all select refobjid from pg_attrdef d join pg_depend on classid = 'pg_attrdef'::regclass and objid = d.oid
    where adrelid = attrelid and adnum = attnum and refclassid = 'pg_class'::regclass and refobjid <> attrelid
      and pg_get_expr(adbin, adrelid) ~ '^nextval[(][^()]*[)]$'
    limit 1))`;

const dependentsSql = `pg_depend
  where refclassid = 'pg_class'::regclass and refobjid = attrelid and refobjsubid = attnum`;

const columnFacts: Record<keyof ColumnFacts, string> = {
  name: "attname",
  sql: "quote_ident(attname)",
  number: "attnum",
  comment: "col_description(attrelid, attnum)",
  commentSql: "quote_nullable(col_description(attrelid, attnum))",
  type: "format_type(atttypid, atttypmod)",
  bareType: "format_type(atttypid, -1)",
  isNotNull: "attnotnull",
  isRequired: "attnotnull and not atthasdef and attidentity = ''",
  isGenerated: "attgenerated <> ''",
  isIdentity: "attidentity <> ''",
  isAlwaysIdentity: "attidentity = 'a'",
  defaultSql: `(
    select pg_get_expr(adbin, adrelid) from pg_attrdef where adrelid = attrelid and adnum = attnum)`,
  hasVolatileDefault: `exists(
    select from pg_attrdef, regexp_matches(adbin::text, ':funcid ([0-9]+)', 'g') called, pg_proc p
    where adrelid = attrelid and adnum = attnum and p.oid = called[1]::oid and provolatile = 'v')`,
  hasSequence: `attidentity <> '' or atthasdef and exists(
    select from pg_attrdef d join pg_depend on classid = 'pg_attrdef'::regclass and objid = d.oid
    join pg_sequence on seqrelid = refobjid where adrelid = attrelid and adnum = attnum)`,
  sequence: sequenceSql,
  isLoose:
    "attcollation in (select oid from pg_collation where not collisdeterministic)",
  isKey: `exists(
    select from pg_index where indrelid = attrelid and indisunique and indimmediate
      and indpred is null and indnkeyatts = 1 and indkey[0] = attnum)`,
  maySelect: "has_column_privilege(attrelid, attnum, 'select')",
  mayInsert: "has_column_privilege(attrelid, attnum, 'insert')",
  isInView:
    `exists(select from ${dependentsSql} and classid = 'pg_rewrite'::regclass)`,
  isUsed: `exists(
    select from ${dependentsSql}
      and objid is distinct from (select oid from pg_attrdef where adrelid = attrelid and adnum = attnum)
      and (objsubid > 0 or classid::regclass::text !~ '_(class|constraint|statistic_ext)$'))`,
  user: `(
    select min(pg_describe_object(classid, objid, objsubid)) from ${dependentsSql}
      and (classid, objid) not in (
        select tableoid, oid from pg_constraint where conrelid = attrelid and contype in ('p', 'u', 'n')
        union all select 'pg_class'::regclass, indexrelid from pg_index
        where indrelid = attrelid and indexprs is null and indpred is null
          and not exists(select from pg_opclass o where o.oid = any(indclass) and not opcdefault)))`,
};

/** `t` is the type of the column, and `e` that of its elements. */
const typeJoin = `join pg_type t on t.oid = atttypid
  left join pg_type base on base.oid = t.typbasetype
  left join pg_type e on e.oid = coalesce(base.typelem, t.typelem) and t.typcategory = 'A'`;

const typeFacts: Record<keyof TypeFacts, string> = {
  valueType:
    `case when e.typtype = 'd' then format_type(e.typbasetype, e.typtypmod) || '[]'
    when t.typtype = 'd' then format_type(t.typbasetype, t.typtypmod)
    else format_type(atttypid, atttypmod) end`,
  castType: "format_type(coalesce(nullif(t.typbasetype, 0), atttypid), -1)",
  isEnum: "t.typtype = 'e'",
  isArray: "t.typcategory = 'A'",
  isText: "coalesce(e.typcategory, t.typcategory) = 'S'",
  isTime: "coalesce(e.typcategory, t.typcategory) = 'D'",
  output: "coalesce(e.typoutput, t.typoutput)::text",
  category: "t.typcategory",
  hasEmptyLabel:
    "exists(select from pg_enum where enumtypid in (t.oid, t.typbasetype) and enumlabel = '')",
  hasDefault: `atthasdef or attidentity <> '' or t.typtype = 'd'
    or (select relkind = 'v' from pg_class where oid = attrelid)`,
};

const domainJoin = `cross join lateral (
  with recursive bases(plain, size, depth) as (
    select atttypid, atttypmod, 0
    union all select typbasetype, typtypmod, depth + 1 from bases, pg_type t
    where t.oid = plain and typtype = 'd'
  ) select plain, size from bases order by depth desc limit 1
) innermost`;

const domainFacts: Record<keyof DomainFacts, string> = {
  plainType: "format_type(plain, -1)",
  baseType: "format_type(plain, size)",
  labels: "array(select enumlabel from pg_enum where enumtypid = plain)",
  isDomain: "plain <> atttypid",
};

const factSql: Record<keyof Facts, string> = {
  ...columnFacts,
  ...typeFacts,
  ...domainFacts,
};

/** SQL for a JSON array of the columns, in their order. `table` is SQL for the id of the table. */
export function describeColumns(
  table: string,
  facts: readonly (keyof Facts)[],
): string {
  const members = facts.map((fact) => `'${fact}', ${factSql[fact]}`);
  return `to_json(array(
    select json_build_object(${members.join(", ")})
    from pg_attribute
      ${facts.some((fact) => fact in typeFacts) ? typeJoin : ""}
      ${facts.some((fact) => fact in domainFacts) ? domainJoin : ""}
    where attrelid = ${table} and attnum > 0 and not attisdropped order by attnum))`;
}
