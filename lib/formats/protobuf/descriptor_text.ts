/** Some clients register a FileDescriptorProto in Base64, and some registries return it unchanged. */
import protobuf from "protobufjs";
import { quote } from "../../base/errors.ts";
import { InvalidSchema } from "../misfit.ts";

/** The parts of `descriptor.proto` that decide how a message is read and written. */
const descriptor = `syntax = "proto2";
message File {
  optional string package = 2; repeated Message messages = 4; repeated Enum enums = 5;
  optional string syntax = 12;
}
message Message {
  optional string name = 1; repeated Field fields = 2; repeated Message messages = 3;
  repeated Enum enums = 4; optional MessageOptions options = 7;
}
message MessageOptions { optional bool isMapEntry = 7; }
message Field {
  optional string name = 1; optional int32 number = 3; optional int32 label = 4;
  optional int32 type = 5; optional string typeName = 6; optional int32 oneof = 9 [default = -1];
  optional FieldOptions options = 8;
}
message FieldOptions { optional bool isPacked = 2; }
message Enum { optional string name = 1; repeated Value values = 2; }
message Value { optional string name = 1; optional int32 number = 2; }`;

interface Scope {
  readonly messages: readonly Message[];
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
  readonly options: { readonly isPacked: boolean } | null;
}

/** By their numbers in the descriptor. The other types have a name. */
const scalars =
  "- double float int64 uint64 int32 fixed64 fixed32 bool string - - bytes uint32 - sfixed32 sfixed64 sint32 sint64"
    .split(" ");

const groupType = 10;

export function groupFault(field: string): InvalidSchema {
  return new InvalidSchema(
    `the field ${quote(field)} is a group, which is not supported`,
  );
}

/** Returns the `.proto` text for a schema in either form. */
export function protoText(text: string): string {
  if (!/^[A-Za-z\d+/]+=*$/.test(text)) return text;
  const file = protobuf.parse(descriptor).root.lookupType("File")
    .decode(Uint8Array.fromBase64(text)) as unknown as
      & Scope
      & Record<"package" | "syntax", string>;
  const isProto3 = file.syntax === "proto3";
  return `syntax = "proto${isProto3 ? 3 : 2}";\n` +
    (file.package && `package ${file.package};\n`) + scopeText(file, isProto3);
}

function scopeText({ messages, enums }: Scope, isProto3: boolean): string {
  const ofEnums = enums.map(({ name, values }) =>
    `enum ${name} { option allow_alias = true; ${
      values.map((each) => `${each.name} = ${each.number};`).join(" ")
    } }`
  );
  const ofMessages = messages.map((message) => {
    const groups = Map.groupBy(message.fields, ({ oneof }) => oneof);
    const fields = Array.from(groups, ([oneof, members]) => {
      const text = members.map((each) => fieldText(each, isProto3)).join(" ");
      return oneof < 0 ? text : `oneof __${oneof} { ${text} }`;
    });
    const option = message.options?.isMapEntry
      ? "option map_entry = true;"
      : "";
    return `message ${message.name} { ${option} ${fields.join(" ")} ${
      scopeText(message, isProto3)
    } }`;
  });
  return [...ofEnums, ...ofMessages].join("\n");
}

function fieldText(field: Field, isProto3: boolean): string {
  const { name, number, type, typeName, oneof, options } = field;
  if (type === groupType) throw groupFault(name);
  const plain = isProto3 || oneof >= 0 ? "" : "optional";
  const label = [plain, plain, "required", "repeated"][field.label];
  return `${label} ${typeName || scalars[type]} ${name} = ${number}${
    options?.isPacked ? " [packed = true]" : ""
  };`;
}
