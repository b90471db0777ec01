/** Some clients register a FileDescriptorProto in Base64, and some registries return it unchanged. */
import protobuf from "protobufjs";
import { quote } from "../../../../base/errors.ts";
import { InvalidSchema } from "../misfit.ts";

/** The parts of `descriptor.proto` that decide how a message is read and written. */
const descriptor = `syntax = "proto2";
message File {
  optional string package = 2; repeated Message messages = 4; repeated Enum enums = 5;
  repeated Field extensions = 7; optional FileOptions options = 8; optional string syntax = 12;
}
message FileOptions { optional Features features = 50; }
message Features { optional int32 presence = 1; optional int32 encoding = 5; }
message Message {
  optional string name = 1; repeated Field fields = 2; repeated Message messages = 3;
  repeated Enum enums = 4; repeated Field extensions = 6; optional MessageOptions options = 7;
}
message MessageOptions { optional bool isMapEntry = 7; }
message Field {
  optional string name = 1; optional int32 number = 3; optional int32 label = 4;
  optional int32 type = 5; optional string typeName = 6; optional int32 oneof = 9 [default = -1];
  optional FieldOptions options = 8; optional string extendee = 2; optional string jsonName = 10;
}
message FieldOptions { optional bool isPacked = 2; optional Features features = 21; }
message Enum { optional string name = 1; repeated Value values = 2; }
message Value { optional string name = 1; optional int32 number = 2; }`;

interface Scope {
  readonly messages: readonly Message[];
  readonly extensions: readonly Field[];
  readonly enums: readonly (Named & { readonly values: readonly Numbered[] })[];
}
interface Named {
  readonly name: string;
}
interface Numbered extends Named {
  readonly number: number;
}
interface Message extends Scope, Named {
  readonly fields: readonly Field[];
  readonly options: { readonly isMapEntry: boolean } | null;
}
interface Field extends Numbered {
  readonly label: number;
  readonly type: number;
  readonly typeName: string;
  readonly oneof: number;
  readonly extendee: string;
  readonly jsonName: string;
  readonly options: { readonly isPacked: boolean } & Options | null;
}
interface Options {
  readonly features: Readonly<Record<"presence" | "encoding", number>> | null;
}
interface File extends Scope {
  readonly package: string;
  readonly syntax: string;
  readonly options: Options | null;
}

/** By their numbers in the descriptor. The other types have a name. */
const scalars =
  "- double float int64 uint64 int32 fixed64 fixed32 bool string - - bytes uint32 - sfixed32 sfixed64 sint32 sint64"
    .split(" ");

const groupType = 10;
const presences = ["", "EXPLICIT", "IMPLICIT", "LEGACY_REQUIRED"];
const delimited = 2;

export function groupFault(field: string): InvalidSchema {
  return new InvalidSchema(
    `the field ${quote(field)} is a group, which is not supported`,
  );
}

/** Returns the `.proto` text for a schema in either form. */
export function protoText(text: string): string {
  if (!/^[A-Za-z\d+/]+=*$/.test(text)) return text;
  const file = protobuf.parse(descriptor).root.lookupType("File")
    .decode(Uint8Array.fromBase64(text)) as unknown as File;
  const head = file.syntax === "editions"
    ? 'edition = "2023";'
    : `syntax = "proto${file.syntax === "proto3" ? 3 : 2}";`;
  const options = featuresOf(file.options).map((each) => `option ${each};`);
  return [
    head,
    file.package && `package ${file.package};`,
    ...options,
    scopeText(file, !/proto3|editions/.test(file.syntax)),
  ].join("\n");
}

function featuresOf(options: Options | null): readonly string[] {
  const { presence = 0, encoding } = options?.features ?? {};
  return [
    presence > 0 && `features.field_presence = ${presences[presence]}`,
    encoding === delimited && "features.message_encoding = DELIMITED",
  ].filter((each) => each !== false);
}

function scopeText(
  { messages, enums, extensions }: Scope,
  isProto2: boolean,
): string {
  const ofExtensions = extensions.filter(({ type }) => type !== groupType)
    .map((each) => `extend ${each.extendee} { ${fieldText(each, isProto2)} }`);
  const ofEnums = enums.map(({ name, values }) =>
    `enum ${name} { option allow_alias = true; ${
      values.map((each) => `${each.name} = ${each.number};`).join(" ")
    } }`
  );
  const ofMessages = messages.map((message) => {
    const groups = Map.groupBy(message.fields, ({ oneof }) => oneof);
    const fields = Array.from(groups, ([oneof, members]) => {
      const text = members.map((each) => fieldText(each, isProto2)).join(" ");
      return oneof < 0 ? text : `oneof __${oneof} { ${text} }`;
    });
    const option = message.options?.isMapEntry
      ? "option map_entry = true;"
      : "";
    return `message ${message.name} { ${option} ${fields.join(" ")} ${
      scopeText(message, isProto2)
    } }`;
  });
  return [...ofEnums, ...ofMessages, ...ofExtensions].join("\n");
}

function fieldText(field: Field, isProto2: boolean): string {
  const { name, number, type, typeName, oneof, options } = field;
  if (type === groupType) throw groupFault(name);
  const plain = !isProto2 || oneof >= 0 ? "" : "optional";
  const label = [plain, plain, "required", "repeated"][field.label];
  const settings = [
    ...options?.isPacked ? ["packed = true"] : [],
    ...field.jsonName ? [`json_name = ${JSON.stringify(field.jsonName)}`] : [],
    ...featuresOf(options),
  ].join(", ");
  return `${label} ${typeName || scalars[type]} ${name} = ${number}${
    settings && ` [${settings}]`
  };`;
}
