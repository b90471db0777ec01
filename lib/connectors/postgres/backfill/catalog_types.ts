/** Names the types of columns, and describes user-defined types so that a target can create them. */
import type {
  SourceColumn,
  SourceType,
} from "../../../core/records/table_change.ts";
import { type Queries, textParameter } from "../database.ts";
import type { EnumColumn } from "./enum_values.ts";

export interface TypeUse {
  readonly type: number;
  readonly modifier: number;
}

interface UserType {
  readonly id: number;
  /** Null for an array or a multirange, which comes with another type. */
  readonly definition: SourceType | null;
  /** The types that it is made of. */
  readonly uses: readonly number[];
  readonly isArray: boolean;
  /** The type under a domain. */
  readonly base: string | null;
  /** The id and the text of each label of an enum. */
  readonly labels: readonly (readonly [number, string])[];
}

/** Objects with lower ids come with the server. */
const firstUserId = 16_384;

export class CatalogTypes {
  readonly #names: ReadonlyMap<string, string>;
  readonly #types: ReadonlyMap<number, UserType>;

  constructor(
    names: ReadonlyMap<string, string> = new Map(),
    types: ReadonlyMap<number, UserType> = new Map(),
  ) {
    this.#names = names;
    this.#types = types;
  }

  /** The session must have no schema on its search path but pg_catalog. */
  static async read(
    sql: Queries,
    used: readonly TypeUse[],
  ): Promise<CatalogTypes> {
    const distinct = new Map(
      used.map((
        { type, modifier },
      ) => [`${type}/${modifier}`, { type, modifier }]),
    );
    const json = textParameter(sql, JSON.stringify([...distinct.values()]));
    // The stream can have changes from before a type was dropped.
    const names = await sql<{ use: string; name: string }[]>`
      select type || '/' || modifier as use,
        case when oid is null then 'text' else format_type(type, modifier) end as name
      from json_to_recordset(${json}::json) u (type oid, modifier int)
      left join pg_type on oid = type`;
    const hasOwn = used.some(({ type }) => type >= firstUserId);
    const types = !hasOwn ? [] : await sql<UserType[]>`
      with recursive parts(whole, part) as not materialized (
        select oid, typelem from pg_type where typcategory = 'A' and typtype = 'b'
        union all select oid, typbasetype from pg_type where typtype = 'd'
        union all select t.oid, atttypid from pg_type t join pg_attribute on attrelid = typrelid
          where attnum > 0 and not attisdropped
        union all select rngtypid, rngsubtype from pg_range
        union all select rngmultitypid, rngtypid from pg_range
      ), used(id) as (
        select type from json_to_recordset(${json}::json) u (type oid)
        union select part from used join parts on whole = id where id >= ${firstUserId}::oid
      )
      select id::bigint::float8 as id, typcategory = 'A' and typtype = 'b' as "isArray",
        to_json(array(select part::bigint from parts where whole = id)) as uses,
        case typtype when 'd' then format_type(typbasetype, typtypmod) end as base,
        to_json(array(
          select json_build_array(oid::bigint, enumlabel) from pg_enum where enumtypid = id
        )) as labels,
        jsonb_build_object('schema', nspname, 'name', typname) || case
          when typcategory = 'A' and typtype = 'b' then null
          when extname is not null then jsonb_build_object('kind', 'extension', 'extension', extname)
          when typtype = 'e' then jsonb_build_object('kind', 'enum', 'labels', array(
            select enumlabel from pg_enum where enumtypid = id order by enumsortorder))
          when typtype = 'd' then jsonb_build_object(
            'kind', 'domain', 'base', format_type(typbasetype, typtypmod))
          when typtype = 'c' then jsonb_build_object('kind', 'composite', 'fields', array(
            select jsonb_build_array(attname, format_type(atttypid, atttypmod)) from pg_attribute
            where attrelid = typrelid and attnum > 0 and not attisdropped order by attnum))
          when typtype = 'r' then jsonb_build_object('kind', 'range', 'subtype', (
            select format_type(rngsubtype, null) from pg_range where rngtypid = id))
        end as definition
      from used join pg_type t on t.oid = id join pg_namespace n on n.oid = typnamespace
      left join pg_depend on classid = 'pg_type'::regclass and objid = id and deptype = 'e'
      left join pg_extension x on x.oid = refobjid
      where id >= ${firstUserId}::oid`;
    return new CatalogTypes(
      new Map(names.map(({ use, name }) => [use, name])),
      new Map(types.map((type) => [type.id, type])),
    );
  }

  has({ type, modifier }: TypeUse): boolean {
    return this.#names.has(`${type}/${modifier}`);
  }

  column({ name, type, modifier }: TypeUse & { name: string }): SourceColumn {
    const typeName = this.#names.get(`${type}/${modifier}`)!;
    return this.#types.has(type)
      ? [name, typeName, this.#baseOf(type) ?? "text"]
      : [name, typeName];
  }

  /**
   * The definitions of the types of these columns. A type follows the types that it depends on. `used` has
   * further labels, by the id of their enum.
   */
  definitions(
    columns: readonly TypeUse[],
    used?: ReadonlyMap<number, ReadonlySet<string>>,
  ): SourceType[] {
    return this.#reached(columns).flatMap(({ id, definition }) =>
      definition?.kind === "enum"
        ? {
          ...definition,
          labels: [...new Set([...definition.labels, ...used?.get(id) ?? []])],
        }
        : definition ?? []
    );
  }

  hasEnum(columns: readonly TypeUse[]): boolean {
    return this.definitions(columns).some(({ kind }) => kind === "enum");
  }

  /** The id and the text of each label of the enums in this column. */
  labels(column: TypeUse): UserType["labels"] {
    return this.#reached([column]).flatMap(({ labels }) => labels);
  }

  /** Undefined unless each value of the column is a label, or an array of labels. */
  enumOf(
    { type, index }: TypeUse & { readonly index: number },
  ): EnumColumn | undefined {
    const [inner, ...outer] = this.#reached([{ type, modifier: -1 }]);
    const arrays = outer.filter(({ isArray }) => isArray).length;
    if (
      inner?.definition?.kind !== "enum" || arrays > 1 ||
      outer.some(({ isArray, base }) => !isArray && !base)
    ) return undefined;
    return { index, type: inner.id, isArray: arrays > 0 };
  }

  #reached(columns: readonly TypeUse[]): UserType[] {
    const reached = new Set<UserType>();
    const visit = (id: number): void => {
      const type = this.#types.get(id);
      if (!type || reached.has(type)) return;
      type.uses.forEach(visit);
      reached.add(type);
    };
    for (const { type } of columns) visit(type);
    return [...reached];
  }

  /** Undefined for a built-in type. */
  #baseOf(id: number): string | undefined {
    const type = this.#types.get(id);
    if (!type) return undefined;
    if (type.isArray) return `${this.#baseOf(type.uses[0]!) ?? "text"}[]`;
    return type.base ? this.#baseOf(type.uses[0]!) ?? type.base : "text";
  }
}
