/** Describes requests and answers as data. One layout writes and reads all versions. */
import type { FieldReader, FieldWriter } from "./fields.ts";

export interface Layout<T> {
  write(out: FieldWriter, value: T): void;
  read(input: FieldReader): T;
}

export type ValueOf<L> = L extends Layout<infer T> ? T : never;

/** A field that is `fixed` needs no value. */
type Struct<Fields> = {
  readonly [
    Name in keyof Fields as ValueOf<Fields[Name]> extends void ? never : Name
  ]: ValueOf<Fields[Name]>;
};

export const int8: Layout<number> = {
  write: (out, value) => out.int8(value),
  read: (input) => input.byte() << 24 >> 24,
};
export const int16: Layout<number> = {
  write: (out, value) => out.int16(value),
  read: (input) => input.int16(),
};
export const int32: Layout<number> = {
  write: (out, value) => out.int32(value),
  read: (input) => input.int32(),
};
export const int64: Layout<bigint> = {
  write: (out, value) =>
    out.int32(Number(value >> 32n)).int32(Number(value & 0xffff_ffffn)),
  read: (input) => input.bigint(),
};
export const flag: Layout<boolean> = {
  write: (out, value) => out.int8(Number(value)),
  read: (input) => input.byte() !== 0,
};
export const uuid: Layout<string> = {
  write: (out, value) => out.uuid(value),
  read: (input) => input.uuid(),
};
export const text: Layout<string> = {
  write: (out, value) => out.text(value),
  read: (input) => input.text(),
};
export const bytes: Layout<Uint8Array> = {
  write: (out, value) => out.size(value.length).out.raw(value),
  read: (input) => input.take(Math.max(0, input.size())).slice(),
};

/** Null is read as an empty list. */
export function list<T>(item: Layout<T>): Layout<readonly T[]> {
  return {
    write(out, values: readonly T[] | null) {
      out.size(values?.length ?? -1);
      for (const value of values ?? []) item.write(out, value);
    },
    read(input) {
      const values: T[] = [];
      for (let left = input.size(); left > 0; left--) {
        values.push(item.read(input));
      }
      return values;
    },
  };
}

/** A text or a list for which a request can have null. */
export function nullable<T extends string | readonly unknown[]>(
  layout: Layout<T>,
): Layout<T | null> {
  return layout;
}

export function struct<Fields extends Record<string, Layout<unknown>>>(
  fields: Fields,
): Layout<Struct<Fields>> {
  const entries = Object.entries(fields).map(([name, of]) => ({ name, of }));
  return {
    write(out, value: Record<string, unknown>) {
      for (const { name, of } of entries) of.write(out, value[name]);
      out.tags();
    },
    read(input) {
      const value: Record<string, unknown> = {};
      for (const { name, of } of entries) value[name] = of.read(input);
      input.tags();
      return value as Struct<Fields>;
    },
  };
}

export function structs<Fields extends Record<string, Layout<unknown>>>(
  fields: Fields,
): Layout<readonly Struct<Fields>[]> {
  return list(struct(fields));
}

/** A field that always gets the same value. */
export function fixed<T>(layout: Layout<T>, value: T): Layout<void> {
  return {
    write: (out) => layout.write(out, value),
    read: (input) => void layout.read(input),
  };
}

/** A field that only some versions have. The others read it as `absent`, which a field that is used needs. */
export function within<T>(
  [first, last = Infinity]: readonly [first: number, last?: number],
  layout: Layout<T>,
  absent?: T,
): Layout<T> {
  const has = ({ api }: FieldReader | FieldWriter) =>
    api.version >= first && api.version <= last;
  return {
    write: (out, value) => has(out) && layout.write(out, value),
    read: (input) => has(input) ? layout.read(input) : absent!,
  };
}
