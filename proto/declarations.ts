/**
 * The messages, enums and services that descriptors declare. A process uses few of them, so each
 * reads its descriptor on first use.
 */
import type { Descriptor } from "./descriptors.ts";

/** The number of a repeated field in `FieldDescriptorProto.Label`. */
const repeated = 3;

/** Scalars by their number in `FieldDescriptorProto.Type`. */
const scalars: Readonly<Record<number, string>> = {
  1: "double",
  2: "float",
  3: "int64",
  4: "uint64",
  5: "int32",
  6: "fixed64",
  7: "fixed32",
  8: "bool",
  9: "string",
  12: "bytes",
  13: "uint32",
  15: "sfixed32",
  16: "sfixed64",
  17: "sint32",
  18: "sint64",
};

/** A `.proto` file. */
export interface Origin {
  readonly filename: string;
  /** Finds a declaration of any file, by its full name. */
  readonly lookup: (name: string) => Declaration | undefined;
}

export abstract class Declaration {
  readonly name: string;
  /** With its package: `conveyor.common.Record`. */
  readonly fullName: string;
  readonly origin: Origin;
  protected readonly descriptor: Descriptor;

  constructor(descriptor: Descriptor, scope: string, origin: Origin) {
    this.name = descriptor.name;
    this.fullName = `${scope}.${this.name}`;
    this.origin = origin;
    this.descriptor = descriptor;
  }

  /** A descriptor refers to a message or an enum by a dot and its full name. */
  protected referred(reference: string): Type | Enum {
    return this.origin.lookup(reference.slice(1)) as Type | Enum;
  }
}

export interface Field {
  /** In camelCase. */
  readonly name: string;
  readonly id: number;
  readonly parent: Type;
  /** The name of a scalar, or the full name of `resolvedType`. A map has the type of its values. */
  readonly type: string;
  /** Undefined for a scalar. */
  readonly resolvedType: Type | Enum | undefined;
  /** Set for a map. */
  readonly keyType: string | undefined;
  /** False for a map. */
  readonly repeated: boolean;
  /** The name of its oneof. Each `optional` field has its own. */
  readonly oneof: string | undefined;
}

/** The type of a message. */
export class Type extends Declaration {
  #fields: readonly Field[] | undefined;
  #nested: readonly Declaration[] | undefined;

  /** In the order of the `.proto`. */
  get fields(): readonly Field[] {
    return this.#fields ??= this.descriptor.messages(2).map((each) =>
      this.#fieldOf(each)
    );
  }

  /** The names of the fields of each oneof. */
  get oneofs(): readonly (readonly string[])[] {
    const members = this.fields.filter(({ oneof }) => oneof);
    return Array.from(
      Map.groupBy(members, ({ oneof }) => oneof).values(),
      (fields) => fields.map(({ name }) => name),
    );
  }

  get nested(): readonly Declaration[] {
    const { descriptor, fullName, origin } = this;
    return this.#nested ??= [
      ...descriptor.messages(3).filter((each) => !isMapEntry(each)).map((
        each,
      ) => new Type(each, fullName, origin)),
      ...descriptor.messages(4).map((each) => new Enum(each, fullName, origin)),
    ];
  }

  field(name: string): Field | undefined {
    return this.fields.find((field) => field.name === name);
  }

  #fieldOf(field: Descriptor): Field {
    const entry = this.descriptor.messages(3).find((each) =>
      field.text(6) === `.${this.fullName}.${each.name}` && isMapEntry(each)
    );
    const [key, value = field] = entry?.messages(2) ?? [];
    const scalar = scalars[value.number(5)!], oneof = field.number(9);
    const resolvedType = scalar ? undefined : this.referred(value.text(6));
    return {
      name: camelCase(field.name),
      id: field.number(3)!,
      parent: this,
      type: scalar ?? resolvedType!.fullName,
      resolvedType,
      keyType: key && scalars[key.number(5)!],
      repeated: !entry && field.number(4) === repeated,
      oneof: oneof === undefined
        ? undefined
        : camelCase(this.descriptor.messages(8)[oneof]!.name),
    };
  }
}

export class Enum extends Declaration {
  #values: Readonly<Record<string, number>> | undefined;

  /** The numbers by their names. */
  get values(): Readonly<Record<string, number>> {
    return this.#values ??= Object.fromEntries(
      this.descriptor.messages(2).map((
        each,
      ) => [each.name, each.number(2) ?? 0]),
    );
  }
}

export interface Rpc {
  readonly name: string;
  readonly request: Type;
  readonly response: Type;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
}

export class RpcService extends Declaration {
  get methods(): readonly Rpc[] {
    return this.descriptor.messages(2).map((method) => ({
      name: method.name,
      request: this.referred(method.text(2)) as Type,
      response: this.referred(method.text(3)) as Type,
      requestStream: method.number(5) === 1,
      responseStream: method.number(6) === 1,
    }));
  }
}

/** The declarations at the top of a file. */
export function declarationsOf(
  file: Descriptor,
  lookup: Origin["lookup"],
): readonly Declaration[] {
  const scope = file.text(2), origin = { filename: file.name, lookup };
  return [
    ...file.messages(4).map((each) => new Type(each, scope, origin)),
    ...file.messages(5).map((each) => new Enum(each, scope, origin)),
    ...file.messages(6).map((each) => new RpcService(each, scope, origin)),
  ];
}

/** protoc makes a message for the entries of each map. */
function isMapEntry(type: Descriptor): boolean {
  return type.messages(7)[0]?.number(7) === 1;
}

/** The name of a field in TypeScript. Its first character stays as it is. */
export function camelCase(name: string): string {
  return name.replace(
    /_([a-z])/g,
    (found, letter, at) => at === 0 ? found : letter.toUpperCase(),
  );
}
