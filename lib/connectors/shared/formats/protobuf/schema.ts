/**
 * Makes message types from `.proto` texts. The library only parses the texts: its own codecs are
 * generated code, and must not come from a schema that others have registered.
 */
import protobuf from "protobufjs";
import { messageOf, quote } from "../../../../base/errors.ts";
import { referencesOf, type Schema } from "../message_codec.ts";
import { InvalidSchema } from "../misfit.ts";
import { groupFault, protoText } from "./descriptor_text.ts";
import { describingTypes, knownFiles } from "./known_files.ts";
import { anyMessage, camelCase, fieldMask } from "./known_types.ts";

export interface ProtoMessage {
  readonly kind: "message";
  readonly name: string;
  /** By name and by number, in the order of the numbers. */
  readonly fields: Map<string, ProtoField>;
  readonly numbered: Map<number, ProtoField>;
  /** By the other name that a field has in Protobuf's JSON mapping, such as `orderId`. */
  readonly jsonNamed: Map<string, ProtoField>;
  /** Set for `Any`: finds the type that a value names. */
  readonly typeNamed?: (name: string) => ProtoMessage | undefined;
  /** True for `Any` and `FieldMask` if a source gives them as the JSON mapping does. */
  readonly isUnpacked?: boolean;
  /** A map is a repeated field of such messages, with the fields `key` and `value`. */
  readonly isMapEntry: boolean;
  /** The paths of Confluent's framing count these types, and no enums. */
  readonly nested: ProtoMessage[];
}

export interface ProtoEnum {
  readonly kind: "enum";
  readonly name: string;
  readonly numbers: ReadonlyMap<string, number>;
  readonly names: ReadonlyMap<number, string>;
}

export type ProtoType = ProtoMessage | ProtoEnum | Scalar;

export interface Scalar {
  readonly kind: keyof typeof scalarWires;
}

export interface ProtoField {
  readonly name: string;
  readonly number: number;
  readonly type: ProtoType;
  /** An `implicit` field cannot tell a missing value from zero. */
  readonly rule: "implicit" | "optional" | "required" | "repeated" | "packed";
  readonly oneof: string | undefined;
  /** Its name is such as `[shop.note]`, and the JSON has it only if it is set. */
  readonly isExtension?: boolean;
}

const scalarWires = {
  ...{ int32: 0, int64: 0, uint32: 0, uint64: 0, sint32: 0, sint64: 0 },
  ...{ bool: 0, double: 1, fixed64: 1, sfixed64: 1, string: 2, bytes: 2 },
  ...{ float: 5, fixed32: 5, sfixed32: 5 },
};

export function wireOf({ kind }: ProtoType): number {
  return kind === "message" ? 2 : kind === "enum" ? 0 : scalarWires[kind];
}

export function isList({ rule }: ProtoField): boolean {
  return rule === "repeated" || rule === "packed";
}

/** The message types at the top of the schema's own file, in order. Throws InvalidSchema. */
export function protoMessages(schema: Schema): readonly ProtoMessage[] {
  const types = new Types(schema.mapping?.unpack === true);
  for (const file of builtIn ??= builtInFiles()) types.add(file);
  for (const [, { text }] of referencesOf(schema)) types.add(packageOf(text));
  const own = types.add(packageOf(schema.text));
  types.fillAll(own);
  return own;
}

let builtIn: readonly protobuf.NamespaceBase[] | undefined;

function builtInFiles(): readonly protobuf.NamespaceBase[] {
  const describing = new protobuf.Root().define("google.protobuf")
    .addJSON(describingTypes as Record<string, protobuf.AnyNestedObject>);
  return [describing, ...knownFiles.map(packageOf)];
}

function packageOf(text: string): protobuf.NamespaceBase {
  const { root, package: name } = parsedFile(text);
  return name ? root.define(name) : root;
}

export function parsedFile(text: string): protobuf.IParserResult {
  try {
    return protobuf.parse(protoText(text), { keepCase: true });
  } catch (error) {
    throw new InvalidSchema(messageOf(error));
  }
}

class Types {
  readonly #named = new Map<string, ProtoMessage | ProtoEnum>();
  readonly #sources = new Map<ProtoMessage, [protobuf.Type, string]>();
  readonly #extensions: [protobuf.Field, string][] = [];
  readonly #filled = new Set<ProtoMessage>();
  readonly #unpacks: boolean;

  constructor(unpacks: boolean) {
    this.#unpacks = unpacks;
  }

  add(file: protobuf.NamespaceBase): ProtoMessage[] {
    return this.#addAll(file);
  }

  /** Imported types that no field uses may need files that the registry does not list. So they stay empty. */
  fillAll(first: readonly ProtoMessage[]): void {
    const reached = new Set(first);
    for (const message of reached) {
      if (this.#filled.has(message)) continue;
      this.#fill(message);
      for (const each of message.nested) reached.add(each);
      for (const { type } of message.fields.values()) {
        if (type.kind === "message") reached.add(type);
      }
    }
    for (const message of reached) this.#filled.add(message);
  }

  #fill(message: ProtoMessage): void {
    const source = this.#sources.get(message);
    // The library lists an extension of the same file under its full name too.
    const own = (source?.[0].fieldsArray ?? [])
      .filter(({ name }) => !name.startsWith("."))
      .map((field) => [field, source![1]] as const);
    const extensions = this.#extensions.filter(([field]) =>
      this.#find(field.extend!, scopeOf(field)) === message
    );
    const fields = [...own, ...extensions].sort(([a], [b]) => a.id - b.id);
    for (const [field, edition] of fields) {
      let type = this.#typeOf(field.type, scopeOf(field));
      const isGroup = type.kind === "message" && !field.map &&
        (Reflect.get(this.#sources.get(type)![0], "group") === true ||
          featureOf(field, "message_encoding") === "DELIMITED");
      if (isGroup) throw groupFault(field.name);
      if (field instanceof protobuf.MapField) {
        const entry = newMessage(`${message.name}.${field.name}`, true);
        const key = this.#typeOf(field.keyType, "");
        const plain = { rule: "implicit", oneof: undefined } as const;
        addField(entry, { name: "key", number: 1, type: key, ...plain });
        addField(entry, { name: "value", number: 2, type, ...plain });
        type = entry;
      }
      const isExtension = field.extend !== undefined;
      const name = isExtension
        ? `[${field.fullName.slice(1)}]`
        : field.protoName ?? field.name;
      addField(message, {
        name,
        isExtension,
        number: field.id,
        type,
        rule: ruleOf(field, type, edition),
        oneof: field.partOf?.name,
      });
      const jsonName = field.options?.json_name ?? camelCase(name);
      if (!isExtension) {
        message.jsonNamed.set(jsonName, message.fields.get(name)!);
      }
    }
    if (message.isMapEntry && !hasKeyAndValue(message)) {
      throw new InvalidSchema(`${quote(message.name)} is no entry of a map`);
    }
  }

  #addAll(parent: protobuf.NamespaceBase, outer?: string): ProtoMessage[] {
    return parent.nestedArray.flatMap((each) => {
      const name = each.fullName.slice(1);
      if (each instanceof protobuf.Field && each.extend !== undefined) {
        this.#extensions.push([each, "proto2"]);
      }
      if (each instanceof protobuf.Enum) {
        const values = Object.entries(each.values);
        this.#named.set(name, {
          kind: "enum",
          name,
          numbers: new Map(values),
          // Of aliases, the first name counts.
          names: new Map(values.map(([a, b]) => [b, a] as const).reverse()),
        });
      }
      if (!(each instanceof protobuf.Type)) return [];
      const edition = outer ?? each.toJSON().edition ?? "proto3";
      const message: ProtoMessage = {
        ...newMessage(name, each.options?.map_entry === true),
        ...name === anyMessage && { typeNamed: this.#messageNamed },
        ...this.#unpacks && [anyMessage, fieldMask].includes(name) &&
          { isUnpacked: true },
      };
      message.nested.push(...this.#addAll(each, edition));
      this.#named.set(name, message);
      this.#sources.set(message, [each, edition]);
      return [message];
    });
  }

  readonly #messageNamed = (name: string): ProtoMessage | undefined => {
    const found = this.#named.get(name);
    if (found?.kind !== "message") return undefined;
    try {
      if (!this.#filled.has(found)) this.fillAll([found]);
      return found;
    } catch (error) {
      if (!(error instanceof InvalidSchema)) throw error;
    }
  };

  #typeOf(name: string, scope: string): ProtoType {
    if (Object.hasOwn(scalarWires, name)) return { kind: name } as Scalar;
    const found = this.#find(name, scope);
    if (found) return found;
    throw new InvalidSchema(`the type ${quote(name)} is not defined`);
  }

  /** Searches from the innermost scope outwards. */
  #find(name: string, scope: string): ProtoType | undefined {
    const parts = name.startsWith(".") ? [] : scope.split(".");
    for (let count = parts.length; count >= 0; count--) {
      const found = this.#named.get(
        [...parts.slice(0, count), name.replace(/^\./, "")].join("."),
      );
      if (found) return found;
    }
  }
}

function scopeOf({ parent }: protobuf.Field): string {
  return parent!.fullName.slice(1);
}

function newMessage(name: string, isMapEntry: boolean): ProtoMessage {
  const [fields, numbered, jsonNamed] = [new Map(), new Map(), new Map()];
  return {
    kind: "message",
    name,
    fields,
    numbered,
    jsonNamed,
    isMapEntry,
    nested: [],
  };
}

function addField(message: ProtoMessage, field: ProtoField): void {
  message.fields.set(field.name, field);
  message.numbered.set(field.number, field);
}

function hasKeyAndValue({ numbered, fields }: ProtoMessage): boolean {
  return fields.size === 2 && numbered.get(1)?.name === "key" &&
    numbered.get(2)?.name === "value" &&
    numbered.get(1)!.type.kind !== "message";
}

function ruleOf(
  field: protobuf.Field,
  type: ProtoType,
  edition: string,
): ProtoField["rule"] {
  if (field.repeated || field.map) {
    const isPacked = field.options?.packed ?? edition !== "proto2";
    return isPacked && wireOf(type) !== 2 ? "packed" : "repeated";
  }
  const presence = featureOf(field, "field_presence");
  if (field.toJSON().rule === "required" || presence === "LEGACY_REQUIRED") {
    return "required";
  }
  if (field.partOf || type.kind === "message") return "optional";
  return (presence ?? edition).match(
      /IMPLICIT|proto3/,
    )
    ? "implicit"
    : "optional";
}

/** Since edition 2023, a field or its file can choose such features. */
function featureOf(
  at: protobuf.ReflectionObject | null,
  name: string,
): string | undefined {
  return at
    ? at.options?.features?.[name] ?? featureOf(at.parent, name)
    : undefined;
}
