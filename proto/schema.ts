/**
 * The types and services of the contract in protobufjs, for codecs and clients. They are built from
 * the descriptors, which is faster than parsing the `.proto` files. It also needs no import of a
 * text file, which JSR refuses.
 */
import {
  type IEnum,
  type IField,
  type IMapField,
  type IMethod,
  type IService,
  type IType,
  type ReflectionObject,
  Root,
  Service,
  Type,
} from "protobufjs";
import { type Codec, codecOf } from "./codec.ts";
import { type Descriptor, fileDescriptors } from "./descriptors.ts";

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

/** All types and services of the contract, each with the name of its file. */
export const schema: Root = schemaOf(fileDescriptors);

/** The codec of the message with this full name. */
export function codecNamed<T>(name: string): Codec<T> {
  return codecOf(schema.lookupType(name));
}

/** Builds a schema from descriptors of files. Each file comes after those that it imports. */
export function schemaOf(files: readonly Descriptor[]): Root {
  const root = new Root();
  for (const file of files) {
    const own = {
      ...byName(file.messages(4), typeOf),
      ...byName(file.messages(5), enumOf),
      ...byName(file.messages(6), serviceOf),
    };
    const parent = root.define(file.text(2), own);
    for (const name of Object.keys(own)) {
      complete(parent.get(name)!, file.text(1));
    }
  }
  return root;
}

/** Sets the file of an object and of all inside it, and resolves the types that they refer to. */
function complete(object: ReflectionObject, filename: string): void {
  object.filename = filename;
  object.resolve();
  for (const inner of partsOf(object)) complete(inner, filename);
}

function partsOf(object: ReflectionObject): readonly ReflectionObject[] {
  if (object instanceof Service) return object.methodsArray;
  if (object instanceof Type) {
    return [
      ...object.fieldsArray,
      ...object.oneofsArray,
      ...object.nestedArray,
    ];
  }
  return [];
}

function byName<T>(
  descriptors: readonly Descriptor[],
  convert: (descriptor: Descriptor) => T,
): Record<string, T> {
  return Object.fromEntries(
    descriptors.map((each) => [each.text(1), convert(each)]),
  );
}

function typeOf(type: Descriptor): IType {
  const fields = type.messages(2);
  const nested = type.messages(3);
  const entries = new Map(
    nested.filter(isMapEntry).map((entry) => [entry.text(1), entry]),
  );
  const oneofs = type.messages(8).map((oneof, index) => [
    camelCase(oneof.text(1)),
    {
      oneof: fields.filter((field) => field.number(9) === index)
        .map((field) => camelCase(field.text(1))),
    },
  ]);
  return {
    fields: Object.fromEntries(
      fields.map((field) => [
        camelCase(field.text(1)),
        fieldOf(field, entries),
      ]),
    ),
    oneofs: Object.fromEntries(oneofs),
    nested: {
      ...byName(nested.filter((each) => !isMapEntry(each)), typeOf),
      ...byName(type.messages(4), enumOf),
    },
  };
}

/** protoc makes a message for the entries of each map. */
function isMapEntry(type: Descriptor): boolean {
  return type.messages(7)[0]?.number(7) === 1;
}

function fieldOf(
  field: Descriptor,
  entries: ReadonlyMap<string, Descriptor>,
): IField | IMapField {
  const id = field.number(3)!;
  const entry = entries.get(field.text(6).split(".").at(-1)!);
  if (entry) {
    const [key, value] = entry.messages(2);
    return { id, keyType: typeName(key!), type: typeName(value!) };
  }
  return {
    id,
    type: typeName(field),
    ...field.number(4) === repeated ? { rule: "repeated" } : {},
    ...field.number(17) === 1 ? { options: { proto3_optional: true } } : {},
  };
}

/** The name of a scalar, or the full name of a message or an enum after a dot. */
function typeName(field: Descriptor): string {
  return field.text(6) || scalars[field.number(5)!]!;
}

function enumOf(type: Descriptor): IEnum {
  return {
    values: byName(type.messages(2), (value) => value.number(2) ?? 0),
  };
}

function serviceOf(service: Descriptor): IService {
  return { methods: byName(service.messages(2), methodOf) };
}

function methodOf(method: Descriptor): IMethod {
  return {
    requestType: method.text(2),
    responseType: method.text(3),
    requestStream: method.number(5) === 1,
    responseStream: method.number(6) === 1,
  };
}

/** The name of a field in TypeScript. Its first character stays as it is. */
function camelCase(name: string): string {
  return name.replace(
    /_([a-z])/g,
    (found, letter, at) => at === 0 ? found : letter.toUpperCase(),
  );
}
